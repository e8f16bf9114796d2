// SPDX-License-Identifier: BSD-3-Clause
// The verdict of a challenge, and the chain of custody of each of its findings.
import {make, tile} from "./elements.js";
import {colour_of, count_text, several} from "./text.js";

const bits_max = 16; // a chunk that shares so many with a node stays there
const outcomes = { // the worst one first
  guilty: {colour: "bad", meaning: "An insurer has broken its duty. Anybody can check that in the saved verdict, with troupe verify."},
  silent: {colour: "doubt", meaning: "An insurer did not answer. That proves nothing to others."},
  expired: {colour: "doubt", meaning: "The policy has ended."},
  held: {colour: "ok", meaning: "The insurers have delivered each chunk that they were asked for."},
};

const at = name => document.getElementById(`verdict-${name}`);
const save = /** @type {HTMLAnchorElement} */ (at("save")), choice = /** @type {HTMLSelectElement} */ (at("choice"));
const date_text = seconds => new Date(1000 * seconds).toLocaleString("en-CA", {dateStyle: "short", timeStyle: "short", hourCycle: "h23"});

// The first bits of the chunk. Of a node's address, the verdict tells those that are the same, and so also the next one.
function bit_row(chunk, shared) {
  const bits = [...parseInt(chunk.slice(0, bits_max / 4), 16).toString(2).padStart(bits_max, "0")];
  return make("span", {class: "bits", "aria-hidden": "true"}, bits.map((bit, place) =>
    make("span", {class: place < shared && "same"}, place < shared ? bit : place === shared && String(1 - Number(bit)))));
}

function draw_chain({chunk, chunks, chain, verdict, peer, why}) {
  const arrow = text => make("div", {class: "step"}, text);
  at("chunk").replaceChildren(chunks > 1 ? `One of ${count_text(chunks)} chunks with this end: ` : "Chunk ", make("code", {}, chunk));
  at("chain").replaceChildren(
    make("li", {}, make("div", {class: "station"}, make("strong", {}, "the chunk"), bit_row(chunk, bits_max),
      make("span", {class: "soft"}, "its first bits"))),
    ...chain.map((hop, place) => make("li", {}, arrow(`${place ? "receipt" : "policy"}, signed by ${hop.actor}`),
      make("div", {class: `station holder ${colour_of(hop.actor)}`, title: hop.peer},
        make("strong", {}, make("span", {class: "swatch"}), hop.actor), bit_row(chunk, hop.bin),
        make("span", {class: "soft"}, `shares ${several(hop.bin, "bit")}${hop.bin < bits_max ? "" : " or more"}`)))),
    make("li", {}, arrow(verdict === "silent" ? "no answer" : "its signed answer"),
      make("div", {class: `station outcome ${outcomes[verdict].colour}`}, make("strong", {}, verdict),
        make("span", {}, make("code", {}, peer), ` ${why}`))));
}

export function hide_verdict() {
  at("section").hidden = true;
  URL.revokeObjectURL(save.href);
}

/**
 * @param {any} told the result of a challenge
 * @param {boolean} is_sample
 */
export function show_verdict(told, is_sample) {
  const names = Object.keys(outcomes), {colour, meaning} = outcomes[told.verdict];
  at("title").replaceChildren(is_sample ? "Verdict on a sample: " : "Verdict: ", make("span", {class: colour}, told.verdict));
  at("summary").replaceChildren(make("p", {}, meaning),
    make("p", {class: "soft"}, "File ", make("code", {}, told.address)),
    make("p", {class: "soft"}, `Insured until ${date_text(told.until)}; challenged at ${date_text(told.time)}`),
    make("dl", {class: "tiles"}, names.filter(name => told[name]).map(name => tile(`chunks: ${name}`, count_text(told[name]), outcomes[name].colour))));

  const file = new Uint8Array(told.file.length / 2).map((_, place) => parseInt(told.file.slice(2 * place, 2 * place + 2), 16));
  save.href = URL.createObjectURL(new Blob([file], {type: "application/octet-stream"}));
  save.download = `${told.address.slice(0, 8)}.verdict`;

  const findings = [...told.findings].sort((a, b) => names.indexOf(a.verdict) - names.indexOf(b.verdict) || b.chain.length - a.chain.length);
  choice.replaceChildren(...findings.map(each => make("option", {}, `${each.verdict}: ${each.chain.at(-1).actor}, ${several(each.chunks, "chunk")}`)));
  choice.onchange = () => draw_chain(findings[choice.selectedIndex]);
  at("findings").hidden = !findings.length;
  if (findings.length)
    draw_chain(findings[0]);
  at("section").hidden = false;
  at("title").focus();
}
