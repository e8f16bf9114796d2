// SPDX-License-Identifier: BSD-3-Clause
// The path of a broadcast: which node has passed it on to which. Drawn from the steps in which nodes deliver it.
import {colour_of, duration_text, several} from "./text.js";
const d3 = window.d3;

const row_height = 20, column_width = 170, names_width = 110, margin = 12;

const place = document.getElementById("trace-path"), about = document.getElementById("path-text");
const svg = d3.select("#path-diagram"), edges = svg.append("g"), points = svg.append("g");

/** The nodes as a tree. Those whose sender is not known hang from the origin. */
function tree_of(steps) {
  const origin = steps[0].attributes.origin, left = new Set(steps), nodes = new Set(steps.map(each => each.node));
  const below = node => {
    const children = [...left].filter(each =>
      (nodes.has(each.attributes.from) ? each.attributes.from : origin) === node && each.node !== origin);
    children.forEach(each => left.delete(each)); // each once, whatever the steps claim
    return children.map(each => ({node: each.node, step: each, children: below(each.node)}));
  };
  return d3.hierarchy({node: origin, children: below(origin)});
}

export function draw(spans) {
  const deliveries = spans.filter(each => each.name === "deliver" && each.attributes.origin && each.attributes.route !== "direct");
  // A trace may have several broadcasts. The first delivery of each node is drawn.
  const steps = [...new Map(deliveries.reverse().map(each => [each.node, each])).values()].sort((a, b) => a.begun_us - b.begun_us);
  place.hidden = !steps.length;
  if (!steps.length)
    return;
  const root = d3.tree().nodeSize([row_height, column_width])(tree_of(steps)), all = root.descendants();
  const top = d3.min(all, each => each.x) - margin, height = d3.max(all, each => each.x) - top + margin;
  const width = root.height * column_width + names_width + margin;
  svg.attr("viewBox", [-margin, top, width, height]).attr("width", width).attr("height", height);
  edges.selectAll("path").data(root.links()).join("path").attr("class", each => `hop ${each.target.data.step.attributes.route}`)
    .attr("d", d3.linkHorizontal().source(({source}) => ({x: source.x, y: source.y + (source.depth ? names_width : 60)}))
      .x(each => each.y).y(each => each.x));
  points.selectAll("circle").data(all).join("circle").attr("r", 4.5).attr("class", each => colour_of(each.data.node))
    .attr("cx", each => each.y).attr("cy", each => each.x);
  points.selectAll("text").data(all).join("text").attr("class", "label").attr("x", each => each.y + 8).attr("y", each => each.x + 4)
    .text(each => each.data.step ? `${each.data.node} ${duration_text(each.data.step.begun_us)}` : each.data.node);
  const by_tree = steps.filter(each => each.attributes.route === "tree").length;
  about.textContent = `It reached ${several(steps.length, "node")} in up to ${several(root.height, "hop")}: `
    + `${by_tree} over the tree, ${steps.length - by_tree} by gossip (dashed).`;
}
