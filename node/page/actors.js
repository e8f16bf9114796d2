// SPDX-License-Identifier: BSD-3-Clause
// The supervision tree: which actors run, how often each was restarted, and how many messages wait in its mailbox.
import {load} from "./api.js";
import {make, redraw, tile} from "./elements.js";
import {colour_of, count_text, several} from "./text.js";
const d3 = window.d3;

export const topics = ["actors"];

const blocked_ms = 1000; // an actor that has been busy for so long without a pause
const many_waiting = 100; // such a mailbox is a problem: the actor is slower than those that write to it
// Supervisors with more children, such as one for each peer, are closed until the user opens them. So is all of a larger
// network but for the way to each problem.
const many_children = 12, few_nodes = 3;
const problems_max = 8;

const tree = document.getElementById("actors-tree"), search = document.getElementById("actors-search");
const opened = new Map(); // name: true or false, as the user wants it
let actors = [];
let selected = "";
let reveal = false; // scroll to the selected actor when it is drawn

export function show(rest) {
  selected = rest.join("/");
  for (let at = selected.lastIndexOf("/"); at > 0; at = selected.lastIndexOf("/", at - 1))
    opened.set(selected.slice(0, at), true);
  reveal = selected !== "";
  draw();
  return selected || "Actors";
}

export async function refresh() {
  ({actors} = await load("actors"));
  draw();
}

const is_blocked = each => each.busy_ms >= blocked_ms;
const is_problem = each => !each.running || each.restarts > 0 || each.waiting >= many_waiting || is_blocked(each);
const busy_text = each => is_blocked(each) ? `busy for ${Math.round(each.busy_ms / 1000)} s` : "";
const state_of = each => !each.running ? "bad" : is_problem(each) ? "doubt" : "";

// Each actor with its children. A supervisor that the node does not list itself appears, too.
function grown() {
  const root = {name: "", children: [], problems: 0}, all = new Map([["", root]]);
  const at = name => {
    if (!all.has(name)) {
      const parent = at(name.slice(0, Math.max(name.lastIndexOf("/"), 0)));
      const made = {name, label: name.slice(name.lastIndexOf("/") + 1), level: (parent.level ?? 0) + 1, parent, children: [],
                    problems: 0, count: 0, restarts: 0, waiting: 0, running: true};
      parent.children.push(made);
      all.set(name, made);
    }
    return all.get(name);
  };
  for (const each of actors) {
    const place = Object.assign(at(each.name), each);
    for (let up = place.parent; up; up = up.parent) {
      up.count++;
      up.problems += is_problem(each);
    }
  }
  return root;
}

function is_open(each, nodes) {
  return opened.get(each.name)
    ?? (each.problems > 0 || (nodes <= few_nodes && each.children.length <= many_children));
}

function visible_rows(root) {
  const text = search.value.trim().toLowerCase(), rows = [];
  const matches = each => each.name.toLowerCase().includes(text) || each.children.some(matches);
  const visit = each => {
    if (text && !matches(each))
      return;
    rows.push(each);
    each.open = text !== "" || is_open(each, root.children.length);
    if (each.open)
      each.children.forEach(visit);
  };
  root.children.forEach(visit);
  return rows;
}

function toggle(each, open) {
  opened.set(each.name, open);
  draw();
}

function state_text(each) {
  const below = !each.open && each.problems > 0 ? several(each.problems, "problem") + " below" : "";
  return [each.running ? "" : "stopped", busy_text(each), each.why ?? "", below].filter(Boolean).join(": ");
}

function draw_tree() {
  const rows = visible_rows(grown());
  const inside = tree.contains(document.activeElement);
  const focus = rows.find(each => each.name === selected) ?? rows[0];
  d3.select(tree).selectAll(".row").data(rows, each => each.name).join(enter => {
    const row = enter.append("div").attr("class", "row").attr("role", "row").attr("data-actor", each => each.name);
    const name = row.append("span").attr("class", "name").attr("role", "gridcell");
    name.append("span").attr("class", "twisty").attr("aria-hidden", "true");
    name.append("span").attr("class", "swatch");
    name.append("span").attr("class", "text");
    for (const part of ["waiting", "restarts", "state"])
      row.append("span").attr("class", part).attr("role", "gridcell");
    return row.on("click", each => {
      select(each.name);
      if (each.children.length)
        toggle(each, !each.open);
    });
  }).order()
    .attr("class", each => `row ${state_of(each)}`)
    .classed("selected", each => each.name === selected)
    .attr("aria-level", each => each.level)
    .attr("aria-expanded", each => each.children.length ? String(each.open) : null)
    .attr("tabindex", each => each === focus ? 0 : -1)
    .call(row => {
      row.select(".name").style("padding-left", each => `${(each.level - 1) * 18}px`);
      row.select(".twisty").text(each => !each.children.length ? "" : each.open ? "▾" : "▸");
      row.select(".swatch").attr("class", each => `swatch ${colour_of(each.name.split("/")[0])}`)
        .style("display", each => each.level === 1 ? null : "none");
      row.select(".text").text(each => each.open || !each.count ? each.label : `${each.label} (${count_text(each.count)})`);
      row.select(".waiting").text(each => each.waiting ? `${count_text(each.waiting)} waiting` : "")
        .classed("doubt", each => each.waiting >= many_waiting);
      row.select(".restarts").text(each => each.restarts ? several(each.restarts, "restart") : "");
      row.select(".state").text(state_text);
    });
  if (inside && !tree.contains(document.activeElement))
    tree.querySelector("[tabindex='0']")?.focus();
  const chosen = reveal && [...tree.children].find(each => each.dataset.actor === selected);
  if (chosen) {
    chosen.scrollIntoView({block: "center"});
    reveal = false;
  }
  return rows.length;
}

function problem_text(each) {
  return [!each.running && "stopped", each.restarts && several(each.restarts, "restart"),
          each.waiting >= many_waiting && `${several(each.waiting, "message")} waiting`, busy_text(each), each.why].filter(Boolean).join(", ");
}

function draw() {
  const stopped = actors.filter(each => !each.running).length, restarts = d3.sum(actors, each => each.restarts);
  const waiting = d3.sum(actors, each => each.waiting);
  redraw(document.getElementById("actors-tiles"), [actors.length, stopped, restarts, waiting], () => [
    tile("running", count_text(actors.length - stopped)),
    tile("stopped", count_text(stopped), stopped ? "bad" : ""),
    tile("restarts", count_text(restarts), restarts ? "doubt" : ""),
    tile("messages waiting", count_text(waiting), actors.some(each => each.waiting >= many_waiting) ? "doubt" : ""),
  ]);
  const worst = each => (each.running ? 0 : 1e9) + each.waiting + 1000 * each.restarts;
  const problems = actors.filter(is_problem).sort((a, b) => worst(b) - worst(a));
  redraw(document.getElementById("actors-problems"), problems, () => problems.length
    ? [make("ul", {class: "plain"}, problems.slice(0, problems_max).map(each => make("li", {class: state_of(each)},
        make("a", {href: `#/actors/${each.name}`}, each.name), ` ${problem_text(each)}`))),
       problems.length > problems_max && make("p", {class: "soft"}, `and ${count_text(problems.length - problems_max)} more`)]
    : actors.length && make("p", {class: "ok"}, "All actors run, none was restarted, and no mailbox is full."));
  const rows = draw_tree();
  document.getElementById("actors-empty").hidden = rows > 0;
}

function select(name) {
  selected = name;
  history.replaceState(null, "", `#/actors/${name}`);
}

tree.addEventListener("keydown", event => {
  const rows = [...tree.children], row = event.target.closest(".row"), at = rows.indexOf(row);
  if (at < 0 || event.ctrlKey || event.altKey || event.metaKey)
    return;
  const each = d3.select(row).datum();
  let to;
  if (event.key === "ArrowRight" && each.children.length && !each.open)
    toggle(each, true);
  else if (event.key === "ArrowLeft" && each.children.length && each.open)
    toggle(each, false);
  else if (event.key === "ArrowLeft")
    to = rows.findIndex(other => other.dataset.actor === each.parent.name);
  else
    to = {ArrowRight: at + 1, ArrowDown: at + 1, ArrowUp: at - 1, Home: 0, End: rows.length - 1}[event.key];
  if (to === undefined && !event.key.startsWith("Arrow"))
    return;
  event.preventDefault();
  if (rows[to]) {
    select(rows[to].dataset.actor);
    draw_tree();
    rows[to].focus();
  }
});

search.addEventListener("input", draw);
for (const [id, open] of [["actors-open", true], ["actors-close", false]])
  document.getElementById(id).addEventListener("click", () => {
    for (const {name} of actors)
      for (let at = name.length; at > 0; at = name.lastIndexOf("/", at - 1))
        opened.set(name.slice(0, at), open);
    draw();
  });
