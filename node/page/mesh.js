// SPDX-License-Identifier: BSD-3-Clause
// The mesh of a topic: the peers with which this node exchanges all its messages. The user chooses the topic.
// The scores of the peers, which decide who may be in a mesh, stand below the diagram.
import {load} from "./api.js";
import {make, redraw} from "./elements.js";
import {several} from "./text.js";

const choice = document.getElementById("topic-choice"), about = document.getElementById("topic-text");
let told = {node: "", topics: []};

const chosen = () => told.topics.find(each => each.name === choice.value);
const members = () => (chosen()?.peers ?? []).filter(each => each.in_mesh);

function describe() {
  const topic = chosen();
  about.textContent = !topic ? ""
    : `${several(topic.subscribers, "peer")} of ${told.node} subscribed, ${members().length} in its mesh`;
}

function draw_scores(scores) {
  const list = document.getElementById("peer-scores"), low = scores.filter(each => each.score < 0).length;
  list.hidden = !scores.length;
  list.querySelector("summary").textContent = `Scores of ${several(scores.length, "peer")}${low ? `, ${low} below zero` : ""}`;
  const parts_text = parts => Object.entries(parts).filter(([, points]) => points)
    .map(([name, points]) => `${name.replaceAll("_", " ")} ${points.toFixed(3)}`).join(", ");
  redraw(list.querySelector("tbody"), scores, () => scores.map(each => make("tr", {},
    make("td", {}, each.actor), make("td", {}, each.score.toFixed(3)),
    make("td", {class: each.score < 0 ? "bad" : "ok"}, each.connected ? each.state : `${each.state}, away`),
    make("td", {}, parts_text(each.parts)))));
}

export async function refresh() {
  told = await load("pubsub").catch(error => {
    if (error.status !== 404) // a node may run without topics
      throw error;
    return {node: "", topics: []};
  });
  const before = choice.value, names = told.topics.map(each => each.name);
  redraw(choice, names, () => [make("option", {value: ""}, "no topic"), ...names.map(name => make("option", {value: name}, name))]);
  choice.value = names.includes(before) ? before : "";
  choice.disabled = !names.length;
  describe();
  draw_scores(told.scores ?? []);
}

/** Pairs of nodes. */
export const mesh_links = () => members().map(each => [told.node, each.actor]);

export function on_choice(draw) {
  choice.addEventListener("change", () => {
    describe();
    draw();
  });
}
