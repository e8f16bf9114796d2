// SPDX-License-Identifier: BSD-3-Clause
// The chunks of this node, how far it is behind each of its peers, and files in the overlay.
import {load, load_if_there} from "./api.js";
import {make, redraw, search_form, tile} from "./elements.js";
import {link_to_folder} from "./folder.js";
import {refresh_now} from "./live.js";
import {colour_of, count_text, size_text} from "./text.js";
import {add_file, find_file, link_to_file, teller} from "./transfer.js";
const d3 = window.d3;

export const topics = ["chunks"];

const middle_lag = 100, high_lag = 10_000; // the legend names them, too
const pinned_max = 100; // links; more take long to draw and nobody reads them

const at = name => document.getElementById(`chunks-${name}`);
const add = at("add"), choice = at("choice"), added = at("added"), list = at("list");
const tell = teller(at("told"));
let now; // what the node has answered

export const show = () => "Chunks";

// Of one stream, or of several together.
function lag_text(streams) {
  const lag = d3.sum(streams, each => each.lag);
  return lag ? count_text(lag) : streams.every(each => each.synced) ? "fully synced" : "not begun yet";
}

function kind_of({lag, synced}) {
  return lag >= high_lag ? "high" : lag >= middle_lag ? "middle" : lag ? "low" : synced ? "synced" : "waiting";
}

function stream_text(stream) {
  const text = lag_text([stream]);
  return `${stream.actor}, bin ${stream.bin}: ${stream.lag ? `lag ${text} of ${count_text(stream.newest)}` : text}`;
}

// The state of this node, its colour, and why no peer sends chunks. Only without peers that is a problem.
function state_of({chunks, synced, streams, peers}) {
  if (!synced)
    return ["syncing", "doubt"];
  if (streams.length)
    return ["fully synced", "ok"];
  if (!peers.length)
    return ["not syncing", "", "No peer sends chunks to this node."];
  return chunks ? ["nothing to get", "", "No peer has chunks for this node now."]
    : ["no chunks yet", "", "This node has no chunks yet: add a file."];
}

function draw_state({chunks, used, quota, pinned}, [state, colour, why]) {
  at("alone").hidden = !why;
  at("alone").textContent = why ? `${why} Light nodes get none from others.` : "";
  redraw(at("tiles"), [state, chunks, used, quota, pinned.length], () => [
    tile("state", state, colour), tile("chunks", count_text(chunks)), tile("used", size_text(used)),
    tile("capacity", size_text(quota)), tile("pinned files", count_text(pinned.length))]);
}

// The elements stay when numbers change. Otherwise nobody could read a tooltip while chunks come.
function draw_bins(streams) {
  const sorted = [...streams].sort((a, b) => a.bin - b.bin || a.actor.localeCompare(b.actor));
  const bins = [...new Set(sorted.map(each => each.bin))].map(bin => ({bin, streams: sorted.filter(each => each.bin === bin)}));
  d3.select(at("bins")).selectAll("tr").data(bins, each => each.bin).join(enter => {
    const row = enter.append("tr");
    row.append("td").attr("class", "number").text(each => each.bin);
    row.append("td").attr("class", "number");
    row.append("td");
    return row;
  }).order().each(function (each) {
    const [, lag, squares] = this.children;
    lag.textContent = lag_text(each.streams);
    d3.select(squares).selectAll("span").data(each.streams, stream => stream.peer).join("span").order().attr("role", "img")
      .attr("class", stream => `lag ${kind_of(stream)}`).attr("title", stream_text).attr("aria-label", stream_text);
  });
}

function draw_list() {
  if (!list.open || !now)
    return;
  const rows = now.peers.map(each => ({...each, streams: now.streams.filter(stream => stream.peer === each.peer)}));
  redraw(list.querySelector("tbody"), rows, () => rows.map(({actor, synced, streams}) => make("tr", {},
    make("td", {class: "number"}, make("span", {class: `swatch ${colour_of(actor)}`}), actor),
    make("td", {class: "number"}, count_text(streams.length)),
    make("td", {class: "number"}, streams.length > 0 && lag_text(streams)),
    make("td", {}, synced ? "fully synced" : "not yet"))));
}

const link_to = (address, name = address) => link_to_file(`chunks/${address}`, name, make("code", {}, address), tell);

function draw_pinned(pinned, files) {
  const folders = files.filter(each => each.folder).map(each => each.address);
  redraw(at("pinned"), [pinned, now.incomplete, folders], () => pinned.length > 0 && [make("h3", {}, "Pinned"),
    make("ul", {class: "plain"}, pinned.slice(0, pinned_max).map(each => make("li", {},
      folders.includes(each) ? link_to_folder([each], make("code", {}, `${each}/`)) : link_to(each),
      now.incomplete.includes(each) && " (not complete yet)"))),
    pinned.length > pinned_max && make("p", {class: "soft"}, `The first ${pinned_max} of ${count_text(pinned.length)}`)]);
}

export async function refresh() {
  now = await load_if_there("chunks");
  at("off").hidden = Boolean(now);
  at("on").hidden = at("files").hidden = !now;
  if (!now)
    return;
  draw_state(now, state_of(now));
  at("lag").hidden = !now.streams.length;
  draw_bins(now.streams);
  draw_list();
  draw_pinned(now.pinned, now.pinned.length ? (await load("chunks/files")).files : []);
}

list.addEventListener("toggle", draw_list);

add.addEventListener("click", () => choice.click());
choice.addEventListener("change", async () => {
  const [file] = choice.files;
  add.disabled = true;
  added.replaceChildren();
  tell(`Adding ${file.name} (${size_text(file.size)})..`);
  try {
    const {address} = await add_file(`chunks/${encodeURIComponent(file.name)}?pin=${at("pin").checked}`, file);
    tell(`${file.name} was added. This is its address:`);
    added.replaceChildren(link_to(address, file.name));
  } catch (error) {
    tell(`${file.name} was not added: ${error.message}`, true);
  }
  add.disabled = false;
  choice.value = ""; // so that the same file can be chosen again
  refresh_now();
});
search_form(at("find"), at("found"), async address => {
  if (address.startsWith("zDv"))
    return ["This file is not in the overlay: get it under ", make("a", {href: "#/files"}, "Files"), "."];
  const size = await find_file(`chunks/${encodeURIComponent(address)}`);
  return [`A file with ${size_text(size)}: `, link_to(address)];
});
