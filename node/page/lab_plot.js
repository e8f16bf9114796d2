// SPDX-License-Identifier: BSD-3-Clause
// The plot of `troupe lab explain`: the share of failing branches against the time at which they begin.
const width = 1000, height = 250, left = 48, right = 24, top = 22, bottom = 24;

export function draw_plot({points, jumps, failed_at_s}, faults) {
  const svg = d3.select("#lab-plot").attr("viewBox", `0 0 ${width} ${height}`);
  const x = d3.scaleLinear([0, failed_at_s || 1], [left, width - right]).clamp(true), y = d3.scaleLinear([0, 1], [height - bottom, top]);
  const add = (name, rows) => svg.append("g").selectAll(name).data(rows).join(name);
  svg.selectAll("*").remove();
  add("rect", faults).attr("x", fault => x(fault.from_s)).attr("width", fault => Math.max(x(fault.until_s) - x(fault.from_s), 2))
    .attr("y", top).attr("height", y(0) - top).append("title").text(fault => `${fault.kind} ${fault.subject}`);
  svg.append("g").attr("transform", `translate(0 ${y(0)})`).call(d3.axisBottom(x).tickFormat(s => `${s} s`));
  svg.append("g").attr("transform", `translate(${left})`).call(d3.axisLeft(y).ticks(4, "%").tickSizeInner(left + right - width));
  svg.append("path").attr("class", "level").attr("d", d3.line().x(point => x(point.at_s)).y(point => y(point.level))(points));
  add("circle", points).attr("r", 3.5).attr("cx", point => x(point.at_s)).attr("cy", point => y(point.failed / (point.runs || 1)))
    .append("title").text(point => `event ${point.event}: ${point.failed} of ${point.runs}`);
  // Jumps at almost the same time share a label.
  const near = jump => jumps.flatMap((other, index) => Math.abs(x(other.at_s) - x(jump.at_s)) < 20 ? [index + 1] : []);
  add("text", jumps.filter((jump, index) => near(jump)[0] === index + 1)).attr("class", "strong middle")
    .attr("x", jump => x(jump.at_s)).attr("y", top - 9).text(jump => near(jump).join(", "));
}
