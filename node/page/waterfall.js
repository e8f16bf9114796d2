// SPDX-License-Identifier: BSD-3-Clause
// The steps of a trace as rows below their cause, with a bar for the time that each took. Only the rows in sight exist as
// elements, so that traces with 10,000 steps are drawn at once.
import {colour_of, duration_text, short_actor} from "./text.js";
const d3 = window.d3;

const row_height = 26; // px, as in diagrams.css
const indent = 14, indents_max = 9; // a long chain of messages would otherwise leave no room for its names
const spare_rows = 8; // drawn above and below those in sight
const overview_min = 25; // fewer steps need no overview
const zoom_factor = 2, zoomed_us_min = 2;

const grid = document.getElementById("trace-rows"), axis = grid.querySelector(".axis"), space = grid.querySelector(".space");
const overview = document.getElementById("trace-overview"), canvas = overview.querySelector("canvas");
const whole_button = document.getElementById("trace-whole");

let all = []; // every step with its parent, depth, and `end`: the index of the next step that it did not cause
let rows = []; // the steps that are not hidden below a closed one
let by_id = new Map();
let whole = [0, 1], shown = [0, 1]; // times in us: of the trace, and of the part in sight
let selected;
let on_select = () => {};

function nest(spans) {
  by_id = new Map(spans.map(span => [span.id, {span, children: [], open: true}]));
  const items = [...by_id.values()];
  for (const item of items) {
    item.parent = by_id.get(item.span.parent);
    item.parent?.children.push(item);
  }
  all = [];
  // Steps whose cause is not known here begin a tree of their own. The second list is for spans that cause each other.
  for (const start of [...items.filter(item => !item.parent), ...items]) {
    const stack = start.seen ? [] : [start];
    while (stack.length) {
      const item = stack.pop();
      if (item.seen)
        continue;
      item.seen = true;
      item.depth = item === start ? 0 : item.parent.depth + 1;
      item.at = all.length;
      all.push(item);
      for (let i = item.children.length; i-- > 0;)
        stack.push(item.children[i]);
    }
  }
  const open = []; // the steps above the current one
  for (const item of [...all, {depth: 0, at: all.length}]) {
    while (open.length && open.at(-1).depth >= item.depth)
      open.pop().end = item.at;
    open.push(item);
  }
}

function list_rows() {
  rows = [];
  for (let i = 0; i < all.length; i = all[i].open ? i + 1 : all[i].end) {
    all[i].row = rows.length;
    rows.push(all[i]);
  }
  space.style.height = `${rows.length * row_height}px`;
}

const share = us => 100 * (us - shown[0]) / (shown[1] - shown[0]);
const queued = span => span.begun_us - span.queue_us;

function draw_row(row) {
  row.attr("class", ({span}) => `step ${colour_of(span.node)} ${span.failed ? "failed" : ""}`)
    .classed("selected", item => item === selected)
    .classed("linked", ({span}) => selected && (selected.span.links.includes(span.id) || span.links.includes(selected.span.id)))
    .attr("id", ({span}) => `step-${span.id}`).attr("data-span", ({span}) => span.id)
    .attr("aria-level", item => item.depth + 1).attr("aria-selected", item => item === selected)
    .attr("aria-expanded", item => item.children.length ? String(item.open) : null)
    .style("top", item => `${item.row * row_height}px`);
  row.select(".name").style("padding-left", item => `${Math.min(item.depth, indents_max) * indent}px`);
  row.select(".twisty").text(item => !item.children.length ? "" : item.open ? "▾" : "▸");
  row.select(".text").text(({span}) => span.name);
  row.select(".soft").text(({span}) => `${short_actor(span.actor)} ${span.node}`);
  row.select(".wait").style("left", ({span}) => `${share(queued(span))}%`)
    .style("width", ({span}) => `${share(span.begun_us) - share(queued(span))}%`);
  row.select(".work").style("left", ({span}) => `${share(span.begun_us)}%`)
    .style("width", ({span}) => `${share(span.begun_us + span.us) - share(span.begun_us)}%`);
  // The text stands behind the bar, before it if there is no room, or else inside.
  row.select(".note").each(function({span}) {
    const begin = Math.max(share(queued(span)), 0), end = Math.max(share(span.begun_us + span.us), 0);
    const inside = end > 70 && begin < 30;
    this.style.left = inside ? `${Math.max(share(span.begun_us), 0)}%` : end > 70 ? "" : `${end}%`;
    this.style.right = inside ? `${Math.max(100 - end, 0)}%` : end > 70 ? `${100 - begin}%` : "";
    this.classList.toggle("inside", inside);
    this.textContent = span.failed ? `✕ ${span.why || "failed"}` : duration_text(span.us);
  });
}

function draw_rows() {
  const height = row_height;
  const from = Math.max(Math.floor(grid.scrollTop / height) - spare_rows, 0);
  const until = Math.ceil((grid.scrollTop + grid.clientHeight) / height) + spare_rows;
  d3.select(space).selectAll(".step").data(rows.slice(from, until), item => item.span.id).join(enter => {
    const row = enter.append("div").attr("role", "row");
    const name = row.append("span").attr("class", "name").attr("role", "gridcell");
    name.append("span").attr("class", "twisty").attr("aria-hidden", "true").on("click", item => {
      d3.event.stopPropagation();
      toggle(item, !item.open);
    });
    name.append("span").attr("class", "text");
    name.append("span").attr("class", "soft");
    const time = row.append("span").attr("class", "time").attr("role", "gridcell");
    for (const part of ["wait", "work", "note"])
      time.append("span").attr("class", part);
    return row.on("click", item => select(item.span.id)).on("dblclick", ({span}) => zoom_to(queued(span), span.begun_us + span.us));
  }).call(draw_row);
  grid.setAttribute("aria-activedescendant", selected ? `step-${selected.span.id}` : "");
}

function draw_axis() {
  const ticks = d3.scaleLinear(shown, [0, 1]).ticks(grid.clientWidth > 700 ? 6 : 2);
  const lines = (place, text) => d3.select(place).selectAll(".tick").data(ticks).join("span").attr("class", "tick")
    .classed("last", us => share(us) > 92).style("--at", us => share(us) / 100).text(text);
  lines(axis, us => us === 0 ? "0" : duration_text(us));
  lines(space, "");
}

function draw_overview() {
  overview.hidden = all.length < overview_min;
  const {width, height} = canvas.getBoundingClientRect(), dense = devicePixelRatio;
  if (!width)
    return;
  canvas.width = width * dense;
  canvas.height = height * dense;
  const style = getComputedStyle(document.documentElement), pen = canvas.getContext("2d");
  const colour = d3.range(11).map(i => style.getPropertyValue(i ? `--s${i}` : "--bad"));
  const x = d3.scaleLinear(whole, [0, canvas.width]), thick = Math.max(canvas.height / all.length, dense);
  for (const failed of [false, true]) // failures are drawn last, so that they are not hidden
    for (const {span, at} of all)
      if (span.failed === failed) {
        pen.fillStyle = colour[failed ? 0 : colour_of(span.node).slice(1)];
        pen.fillRect(x(span.begun_us), at / all.length * canvas.height, Math.max(x(span.begun_us + span.us) - x(span.begun_us), dense),
                     failed ? Math.max(thick, 3 * dense) : thick);
      }
  const svg = d3.select(overview).select("svg");
  const brush = d3.brushX().extent([[0, 0], [width, height]]).on("end", () => {
    if (!d3.event.sourceEvent)
      return;
    const [from, until] = d3.event.selection?.map(d3.scaleLinear([0, width], whole)) ?? whole;
    zoom_to(from, until);
  });
  const zoomed = shown[0] > whole[0] || shown[1] < whole[1];
  svg.call(brush).call(brush.move, zoomed ? shown.map(d3.scaleLinear(whole, [0, width])) : null);
}

function zoom_to(from, until) {
  const middle = (from + until) / 2, half = Math.max(until - from, zoomed_us_min) / 2;
  shown = [Math.max(middle - half, whole[0]), Math.min(middle + half, whole[1])];
  whole_button.hidden = shown[0] === whole[0] && shown[1] === whole[1];
  draw_axis();
  draw_rows();
  draw_overview();
}

function zoom(factor) {
  const {begun_us, us} = selected?.span ?? {begun_us: (shown[0] + shown[1]) / 2, us: 0};
  const middle = Math.min(Math.max(begun_us + us / 2, shown[0]), shown[1]), half = (shown[1] - shown[0]) / factor / 2;
  zoom_to(middle - half, middle + half);
}

function toggle(item, open) {
  item.open = open;
  list_rows();
  draw_rows();
}

/** Selects a step and scrolls to it, also if it is below a closed one. */
export function select(id) {
  selected = by_id.get(id);
  for (let up = selected?.parent; up && up.at < selected.at; up = up.parent)
    up.open = true;
  list_rows();
  if (selected) {
    const height = row_height, top = selected.row * height, room = grid.clientHeight - axis.offsetHeight - height;
    if (top < grid.scrollTop)
      grid.scrollTop = top;
    else if (top > grid.scrollTop + room)
      grid.scrollTop = top - room + 2 * height;
  }
  draw_rows();
  on_select(selected?.span);
}

/** Draws these spans, and calls `with_function` with each one that is selected. */
export function open(spans, with_function) {
  on_select = with_function;
  nest(spans);
  const last = spans.reduce((end, span) => Math.max(end, span.begun_us + span.us), 1);
  whole = [spans.reduce((begin, span) => Math.min(begin, queued(span)), 0), last * 1.01]; // so that the last step is in sight
  selected = undefined;
  grid.scrollTop = 0;
  list_rows();
  zoom_to(...whole);
}

grid.addEventListener("scroll", () => requestAnimationFrame(draw_rows), {passive: true});
grid.addEventListener("keydown", event => {
  if (event.ctrlKey || event.altKey || event.metaKey || !rows.length)
    return;
  const at = selected?.row ?? -1, page = Math.floor(grid.clientHeight / row_height) - 2;
  const to = {ArrowDown: at + 1, ArrowUp: at - 1, PageDown: at + page, PageUp: at - page, Home: 0, End: rows.length - 1}[event.key];
  if (to !== undefined)
    select(rows[Math.max(0, Math.min(to, rows.length - 1))].span.id);
  else if (event.key === "ArrowRight" && selected)
    toggle(selected, true);
  else if (event.key === "ArrowLeft" && selected)
    selected.open && selected.children.length ? toggle(selected, false) : selected.parent && select(selected.parent.span.id);
  else if (event.key === "+" || event.key === "-")
    zoom(event.key === "+" ? zoom_factor : 1 / zoom_factor);
  else
    return;
  event.preventDefault();
});
whole_button.addEventListener("click", () => zoom_to(...whole));
new ResizeObserver(() => {
  if (!grid.clientWidth || !all.length)
    return;
  list_rows();
  draw_axis();
  draw_rows();
  draw_overview();
}).observe(grid);
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", draw_overview);
