// SPDX-License-Identifier: BSD-3-Clause
// Shows the workers of a cluster, the nodes that each of them runs, and why nodes have moved.
import {load} from "./api.js";
import {button, make, redraw, tile} from "./elements.js";
import {several} from "./text.js";

const every_ms = 500;
const place = id => document.getElementById(id);

function complain(text) {
  place("trouble").hidden = !text;
  place("trouble").textContent = text;
}

const order = (what, worker) => () =>
  load(`cluster/${what}/${encodeURIComponent(worker)}`, "POST").then(() => complain(""), error => complain(error.message));

function worker_box(one, nodes) {
  const own = nodes.filter(node => node.worker === one.name);
  return make("div", {class: `worker ${one.state}`},
    make("h3", {}, one.name),
    make("p", {class: "soft"}, `${one.state}${one.host ? ` on ${one.host}` : ""}${one.why ? `: ${one.why}` : ""}`),
    make("ul", {class: "marks", "aria-label": `Nodes of ${one.name}`},
      own.map(node => make("li", {class: node.state, title: node.why || node.address}, node.name))),
    one.state !== "lost" && make("div", {class: "tools"},
      one.state === "drained" ? button("Resume", one.name, order("resume", one.name))
        : button("Drain", one.name, order("drain", one.name)),
      button("Kill", one.name, order("kill", one.name))));
}

function draw(now) {
  const running = now.nodes.filter(node => node.state === "running").length;
  const connected = now.workers.filter(one => one.state !== "lost").length;
  redraw(place("tiles"), [running, connected, now.connections_refused], () => [
    tile("Nodes that run", `${running} of ${now.nodes.length}`, running < now.nodes.length ? "bad" : "ok"),
    tile("Workers", `${connected} of ${now.workers.length}`),
    tile("Refused connections", String(now.connections_refused))]);
  redraw(place("workers"), now, () => now.workers.length
    ? now.workers.map(one => worker_box(one, now.nodes))
    : make("p", {}, "No worker has joined yet. Start one with: troupe cluster worker"));
  redraw(place("nodes"), now.nodes, () => now.nodes.map(node => make("tr", {},
    make("td", {}, node.name),
    make("td", {class: node.state === "running" ? "ok" : "doubt"}, node.why ? `${node.state}: ${node.why}` : node.state),
    make("td", {}, node.worker), make("td", {}, node.moved_why), make("td", {}, String(node.moves)),
    make("td", {}, make("code", {}, node.address)))));
  document.title = `${several(running, "node")} - troupe cluster`;
}

async function refresh() {
  const state = place("connection");
  try {
    draw(await load("cluster"));
    state.dataset.state = "live";
    state.textContent = "live";
  } catch {
    state.dataset.state = "lost";
    state.textContent = "The controller does not answer. The nodes go on without it.";
  }
  setTimeout(refresh, every_ms);
}
refresh();
