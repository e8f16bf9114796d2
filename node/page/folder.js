// SPDX-License-Identifier: BSD-3-Clause
// Shows what is at #/files/ADDRESS/PATH: the entries of a folder, or one file. Strangers may have made it, so files are
// only saved, never opened.
import {arrow_keys, make} from "./elements.js";
import {count_text, size_text} from "./text.js";
import {link_to_file, request_ok, teller} from "./transfer.js";

const page_size = 200; // rows; an answer can have 400,000 entries

const at = name => document.getElementById(`folder-${name}`);
const search = /** @type {HTMLInputElement} */ (at("search"));
const tell = teller(at("told"));
let loading = new AbortController();
let shown; // the node's answer, and the `path` that was asked for
let first = 0; // the first row, among the entries that match the search

/** @param {string[]} path an address, and the names below it */
const encoded = path => path.map(name => encodeURIComponent(name).replaceAll("%3A", ":")).join("/");

export const link_to_folder = (path, text) => make("a", {href: `#/files/${encoded(path)}`}, make("bdi", {}, text));

/** @param {string} typed ADDRESS[/PATH] */
export function browse(typed) {
  const before = location.hash;
  location.hash = `#/files/${encoded(typed.split("/"))}`;
  if (location.hash === before) // a feed may have news, or a peer may be back
    show(typed.split("/"));
}

function row({kind, name, size}) {
  const path = shown.entries ? [...shown.path, name] : shown.path, text = name || path.at(-1);
  // By its root, so that the user gets the listed file even if the feed has changed since.
  const link = kind === "folder" ? link_to_folder(path, `${name}/`)
    : link_to_file(`files/${encoded([shown.root, ...path.slice(1)])}`, text, make("bdi", {}, text), tell);
  return make("tr", {}, make("td", {class: "name"}, link), make("td", {}, kind),
    make("td", {class: "number"}, kind !== "folder" && size_text(size)));
}

function draw(from) {
  const all = shown.entries ?? [shown], wanted = search.value.toLowerCase();
  const found = all.filter(each => each.name.toLowerCase().includes(wanted));
  const rows = found.slice(from, from + page_size);
  first = from;
  at("rows").replaceChildren(...rows.map(row));
  at("count").textContent = rows.length ? `${count_text(from + 1)} to ${count_text(from + rows.length)} of ${count_text(found.length)}`
    : all.length ? "No name matches." : "This folder is empty.";
  at("previous").hidden = at("next").hidden = found.length <= page_size;
  at("previous").toggleAttribute("disabled", from === 0);
  at("next").toggleAttribute("disabled", from + page_size >= found.length);
}

/** @param {string[]} names an address and a path; none closes the folder */
export async function show(names) {
  const path = names.filter(Boolean);
  loading.abort();
  const {signal} = loading = new AbortController();
  at("section").hidden = !path.length;
  at("content").hidden = true;
  if (!path.length)
    return;
  at("path").replaceChildren(...path.flatMap((name, i) => {
    const text = i === 0 && name.length > 20 ? `${name.slice(0, 12)}..${name.slice(-6)}` : name;
    return i + 1 < path.length ? [link_to_folder(path.slice(0, i + 1), text), " / "] : make("bdi", {}, text);
  }));
  at("path").focus(); // the link that had the focus is gone
  tell("Looking..");
  try {
    if (path.includes(".") || path.includes("..")) // the browser would make another route of it
      throw new Error('a path cannot contain "." or ".."');
    shown = {...await (await request_ok(`files/${encoded(path)}?format=json`, {signal})).json(), path};
    shown.entries?.sort((a, b) => Number(b.kind === "folder") - Number(a.kind === "folder"));
    search.value = "";
    draw(0);
    at("address").textContent = shown.address ?? "";
    at("tools").hidden = !shown.entries;
    at("content").hidden = false;
    tell(shown.next ? `These are the first ${shown.entries?.length} entries. "troupe ls" lists all.` : "");
  } catch (error) {
    if (!signal.aborted)
      tell(error.message, true);
  }
}

search.addEventListener("input", () => draw(0));
at("previous").addEventListener("click", () => draw(first - page_size));
at("next").addEventListener("click", () => draw(first + page_size));
arrow_keys(at("rows"));
