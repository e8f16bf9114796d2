// SPDX-License-Identifier: BSD-3-Clause
// The nodes and their connections, and what is known about the selected node. Recent messages travel along the
// connections (replay.js).
import {is_recorded, load} from "./api.js";
import {facts, make, redraw} from "./elements.js";
import {arrange, move, place_of} from "./layout.js";
import * as mesh from "./mesh.js";
import * as replay from "./replay.js";
import {colour_of, count_text, path_of, several} from "./text.js";
const d3 = window.d3;

export const topics = ["network", "actors", "pubsub", "trace"];

const move_ms = 700, fade_ms = 900;
const label_width = 58; // a diagram with less room for each node shows the names of few

const svg = d3.select("#network-diagram");
const all_links = svg.append("path").attr("class", "links");
const mesh_links = svg.append("path").attr("class", "links mesh");
const own_links = svg.append("path").attr("class", "links own");
const moving = svg.append("g").attr("aria-hidden", "true");
const points = svg.append("g");

let network = {nodes: [], links: []}, actors = [];
let selected = ""; // as in the address; the details show the first node if there is none
let size = {width: 800, height: 540, margin: 42};
const places = new Map(); // where each node is drawn now

export function show([node = ""]) {
  selected = node;
  draw();
  return selected || "Network";
}

export async function refresh(changed) {
  if (changed.has("network"))
    network = await load("network");
  if (changed.has("actors"))
    ({actors} = await load("actors"));
  if (changed.has("pubsub"))
    await mesh.refresh();
  draw();
  if (changed.has("trace"))
    await replay.play_latest(moving, node => places.get(node)).catch(error => {
      if (error.status !== 404) // a node may run without traces
        throw error;
    });
}

const shown_node = () => selected || (network.nodes.find(each => each.local) ?? network.nodes[0])?.node;
const peers_of = name => network.links.filter(link => link.includes(name)).map(([a, b]) => a === name ? b : a).sort();

function go_to(name) {
  location.hash = `/network/${name}`;
}

function paint() {
  const line = ([a, b]) => {
    const from = places.get(a), to = places.get(b);
    return `M${from.x.toFixed(1)} ${from.y.toFixed(1)}L${to.x.toFixed(1)} ${to.y.toFixed(1)}`;
  };
  const links = network.links.filter(([a, b]) => places.has(a) && places.has(b));
  all_links.attr("d", links.map(line).join(""));
  own_links.attr("d", links.filter(link => link.includes(shown_node())).map(line).join(""));
  mesh_links.attr("d", mesh.mesh_links().filter(link => link.every(node => places.has(node))).map(line).join(""));
  points.selectAll("g.node").attr("transform", ({node}) => `translate(${places.get(node).x} ${places.get(node).y})`);
}

// Moves the nodes from where they are to where they belong.
function glide(ms) {
  const ways = network.nodes.map(({node}) => {
    const to = place_of(node, size);
    return {node, from: places.get(node) ?? to, to};
  });
  svg.interrupt("glide");
  const step = done => {
    for (const {node, from, to} of ways)
      places.set(node, {x: from.x + done * (to.x - from.x), y: from.y + done * (to.y - from.y)});
    paint();
  };
  if (ms)
    svg.transition("glide").duration(ms).tween("places", () => step);
  else
    step(1);
}

function draw_nodes() {
  const drag = d3.drag().on("drag", ({node}) => {
    const at = {x: d3.event.x, y: d3.event.y};
    move(node, at, size);
    places.set(node, at);
    paint();
  }).subject(({node}) => places.get(node));
  points.selectAll("g.node:not(.gone)").data(network.nodes, each => each.node).join(
    enter => {
      const node = enter.append("g").attr("role", "option").attr("data-node", each => each.node)
        .on("click", each => go_to(each.node)).call(drag);
      node.append("circle").attr("class", "halo").attr("r", 16);
      node.append("circle").attr("class", "dot").attr("r", 9);
      node.append("text").attr("class", "label strong middle").attr("y", 24).text(each => each.node);
      return node.style("opacity", 0).call(each => each.transition().duration(fade_ms).style("opacity", 1));
    },
    update => update,
    exit => exit.classed("gone", true).attr("role", null).transition().duration(fade_ms).style("opacity", 0).remove())
    .attr("class", each => `node ${colour_of(each.node)} ${each.connected || each.local ? "" : "apart"}`)
    .classed("selected", each => each.node === shown_node())
    .attr("aria-selected", each => each.node === shown_node())
    .attr("aria-label", each => `${each.node}, ${several(peers_of(each.node).length, "connection")}`)
    .attr("tabindex", each => each.node === shown_node() ? 0 : -1);
  svg.classed("crowded", network.nodes.length * label_width > 2.2 * size.width);
}

function draw() {
  const known = new Set(network.nodes.map(each => each.node));
  const links = network.links.filter(([a, b]) => known.has(a) && known.has(b));
  const moved = arrange([...known], links);
  const first = places.size === 0;
  draw_nodes();
  glide(moved && !first ? move_ms : 0);
  document.getElementById("network-title").textContent =
    `${several(network.nodes.length, "node")}, ${several(links.length, "connection")}`;
  draw_details();
  draw_list();
}

function draw_actors(own) {
  const restarts = d3.sum(own, each => each.restarts), waiting = d3.sum(own, each => each.waiting);
  const bad = own.filter(each => each.restarts || !each.running);
  return [
    make("h3", {}, own.length ? several(own.length, "actor") : "Actors"),
    own.length
      ? make("p", {}, `${several(restarts, "restart")}, ${several(waiting, "message")} waiting. `,
        make("a", {href: `#/actors/${shown_node()}`}, "Show them"))
      : make("p", {class: "soft"}, is_recorded() ? "The result has none." : "They run in another process. Its own page shows them."),
    bad.length > 0 && make("ul", {class: "plain"}, bad.map(each => make("li", {class: each.running ? "doubt" : "bad"},
      `${path_of(each.name)}: ${each.running ? several(each.restarts, "restart") : "stopped"}`))),
  ];
}

function draw_details() {
  const name = shown_node(), node = network.nodes.find(each => each.node === name);
  const peers = peers_of(name), own = actors.filter(each => each.name.split("/")[0] === name);
  redraw(document.getElementById("node-details"), [name, node, peers, own], () => {
    if (!node)
      return make("p", {class: "soft"}, name ? `${name} is not here, or no longer.` : "No node yet.");
    return [
      make("h2", {}, make("span", {class: `swatch ${colour_of(name)}`}), name),
      make("p", {class: "soft"}, node.state ?? (node.local ? "Runs in this process." : node.connected ? "Is connected." : "Is not connected.")),
      facts([["Address", node.address], ["Program", node.agent], ["Peer id", node.peer && make("code", {}, node.peer)]]),
      make("h3", {}, peers.length ? several(peers.length, "peer") : "No peers"),
      make("ul", {class: "marks"}, peers.map(peer => make("li", {}, make("a", {href: `#/network/${peer}`}, peer)))),
      ...draw_actors(own),
    ];
  });
}

function draw_list() {
  const list = document.getElementById("network-list");
  if (list.open)
    redraw(list.querySelector("tbody"), network, () => network.nodes.map(each => make("tr", {},
      make("td", {}, make("a", {href: `#/network/${each.node}`}, each.node)), make("td", {}, each.address ?? ""),
      make("td", {}, each.agent ?? ""), make("td", {class: "number"}, count_text(peers_of(each.node).length)))));
}

mesh.on_choice(paint);
document.getElementById("network-list").addEventListener("toggle", draw_list);

// An arrow key selects the nearest node in its direction.
svg.on("keydown", () => {
  const [right, down] = {ArrowRight: [1, 0], ArrowLeft: [-1, 0], ArrowDown: [0, 1], ArrowUp: [0, -1]}[d3.event.key] ?? [0, 0];
  const from = places.get(shown_node());
  if (!from || !(right || down))
    return;
  d3.event.preventDefault();
  const near = network.nodes.map(({node}) => {
    const x = places.get(node).x - from.x, y = places.get(node).y - from.y;
    const ahead = x * right + y * down, aside = Math.abs(x * down) + Math.abs(y * right);
    return {node, far: ahead > 1 && aside <= 2 * ahead ? ahead + 2 * aside : Infinity};
  });
  const next = near.reduce((a, b) => b.far < a.far ? b : a);
  if (next.far === Infinity)
    return;
  go_to(next.node);
  points.selectAll("g.node").filter(each => each.node === next.node).node().focus();
});

new ResizeObserver(([{contentRect}]) => {
  if (!contentRect.width)
    return;
  size = {width: contentRect.width, height: contentRect.height, margin: 42};
  svg.attr("viewBox", `0 0 ${size.width} ${size.height}`);
  draw_nodes();
  glide(0);
}).observe(svg.node());
