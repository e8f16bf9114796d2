// SPDX-License-Identifier: BSD-3-Clause
// The files of this node. The user adds some by choosing or dropping them, gets others by their address, and deletes them.
// downloads.js shows what comes from peers, and folder.js what is in a folder.
import {load, load_if_there, private_key} from "./api.js";
import * as downloads from "./downloads.js";
import {button, make, redraw, search_form} from "./elements.js";
import * as folder from "./folder.js";
import {chosen_folder} from "./folder_pack.js";
import {add_folder, forget_outcome, offer_stores} from "./folder_upload.js";
import {run_job} from "./job.js";
import {refresh_now} from "./live.js";
import {share_text, size_text} from "./text.js";
import {add_file, find_file, link_to_file, teller} from "./transfer.js";

export const topics = ["blocks", "chunks"];

const view = document.getElementById("files-view"), list = document.getElementById("files-list");
const space = document.getElementById("files-space"), told = document.getElementById("files-told");
const add = document.getElementById("files-add"), choice = document.getElementById("files-choice");
const get = document.getElementById("files-get");
const folder_add = document.getElementById("folder-add"), folder_choice = document.getElementById("folder-choice");
let blocks, overlay; // what the node has answered about each store; nothing if it runs without it
let is_adding = false;

export function show(path) {
  document.getElementById("files-stored").hidden = path.some(Boolean);
  folder.show(path);
  return "Files";
}

const tell = teller(told);
const link_to = ({cid, name}) => link_to_file(`blocks/${cid}`, name || cid, name || "no name", tell);
const link_to_stored = (address, name) => folder.link_to_folder([address], name || `folder ..${address.slice(-6)}`);

async function remove(path, shown) {
  const question = path.startsWith("chunks/") ? "from the network? Other nodes drop their copies, unless somebody else keeps it."
    : "from this node? Others that have it keep it.";
  if (!confirm(`Delete ${shown} ${question}`))
    return;
  tell(`Deleting ${shown}..`);
  try {
    await run_job(`${path}?wait=true`, null, null, () => {}, "DELETE");
    tell(`${shown} was deleted.`);
  } catch (error) {
    tell(`${shown} was not deleted: ${error.message}`, true);
  }
  refresh_now();
}

const table = (heads, rows) => make("div", {class: "scroll"}, make("table", {},
  make("thead", {}, make("tr", {}, [...heads, "Address", ""].map(name => make("th", {}, name)))), make("tbody", {}, rows)));

const row = (store, address, name, link, ...cells) => make("tr", {}, make("td", {class: "name"}, link), cells,
  make("td", {}, make("code", {class: "address"}, address)),
  make("td", {}, button("Delete", `${name} ${address}`, () => remove(`${store}/${address}`, name || address))));

function block_row(file) {
  const {cid, name, entries, missing} = file;
  const [stored, whole] = file.folder && missing ? [entries - missing, entries] : [file.stored, file.parts];
  const link = file.folder ? link_to_stored(cid, name) : link_to(file);
  const size = file.folder ? `${missing ? "at least " : ""}${size_text(file.total)}` : size_text(file.size); // listings may be missing
  return row("blocks", cid, name, link, make("td", {class: "number"}, size),
    make("td", {class: `number ${stored < whole ? "doubt" : ""}`}, share_text(stored, whole)));
}

function draw_overlay(files) {
  const folders = files.filter(each => each.folder).map(({address, pinned}) => ({address, pinned}));
  redraw(document.getElementById("files-overlay"), folders, () => folders.length > 0 && [make("h3", {}, "Folders in the overlay"),
    table(["Name", "Pinned"], folders.map(({address, pinned}) =>
      row("chunks", address, "", link_to_stored(address),
        make("td", {}, pinned ? "yes" : "no"))))]);
}

function draw(all) {
  const coming = new Set(all.downloads.map(each => each.cid));
  const files = all.files.filter(each => !coming.has(each.cid)).sort((a, b) => a.name.localeCompare(b.name));
  space.textContent = `${size_text(all.used)} of ${size_text(all.quota)} used`;
  downloads.draw(all.downloads, link_to);
  redraw(list, [files, coming.size], () => files.length ? table(["Name", "Size", "Stored"], files.map(block_row))
    : !coming.size && make("p", {class: "soft"}, "No file in the block store yet. Drop one here, or type ", make("code", {}, "troupe put FILE"), "."));
}

function enable_buttons() {
  add.disabled = is_adding || !blocks;
  folder_add.disabled = is_adding || !(blocks || overlay);
}

export async function refresh(changed) {
  if (changed.has("blocks"))
    blocks = await load_if_there("blocks");
  if (changed.has("chunks"))
    overlay = await load_if_there("chunks/files");
  get.hidden = !(blocks || overlay);
  enable_buttons();
  offer_stores(Boolean(blocks), Boolean(overlay));
  draw_overlay(overlay?.files ?? []);
  if (blocks)
    draw(blocks);
  else
    space.textContent = overlay ? "This node has only files in the overlay." : "This node runs without files.";
}

/** Each of them is a File, or has the `name` and the `content` of a folder. */
async function upload(all) {
  is_adding = true;
  enable_buttons();
  forget_outcome();
  for (const each of all)
    try {
      tell(each.content ? `Adding ${each.name}..` : `Adding ${each.name} (${size_text(each.size)})..`);
      await (each.content ? add_folder(each.name, each.content) : add_file(`blocks/${encodeURIComponent(each.name)}`, each));
      tell(`${each.name} was added.`);
    } catch (error) {
      tell(`${each.name} was not added: ${error.message}`, true);
      break;
    }
  is_adding = false;
  enable_buttons();
  refresh_now();
}

function dropped(item) {
  const entry = item.webkitGetAsEntry();
  return entry?.isDirectory ? {name: entry.name, content: entry} : item.getAsFile();
}

add.addEventListener("click", () => choice.click());
choice.addEventListener("change", async () => {
  await upload([...choice.files]);
  choice.value = ""; // so that the same file can be chosen again
});
folder_add.addEventListener("click", () => folder_choice.click());
folder_choice.addEventListener("change", async () => {
  const {files} = folder_choice;
  if (files.length)
    await upload([{name: files[0].webkitRelativePath.split("/")[0], content: chosen_folder(files)}]);
  else
    tell("The browser found no file in this folder.", true);
  folder_choice.value = "";
});
document.getElementById("files-browse").addEventListener("click",
  () => get.reportValidity() && folder.browse(get.querySelector("input").value.trim().replace(private_key, "")));
search_form(get, document.getElementById("files-found"), async address => {
  if (private_key.test(address))
    return ["This file is private. Its key stays out of the node, so read it with ", make("code", {}, "troupe get"), "."];
  if (/^feed:|\//.test(address)) {
    folder.browse(address);
    return "";
  }
  if (/^[\da-f]{64}$/i.test(address))
    return ["This is in the overlay: find it under ", make("a", {href: "#/chunks"}, "Chunks"), ", or ",
      folder.link_to_folder([address], "browse it"), "."];
  location.hash = "#/files"; // an open folder hides the list
  const path = `blocks/${encodeURIComponent(address)}`;
  await load(path, "POST"); // this does not wait for a peer that has the file
  const size = await find_file(path);
  // So far, only the listing of a folder has come.
  const is_folder = (await load_if_there(`files/${encodeURIComponent(address)}?format=json&limit=0`))?.kind === "folder";
  if (is_folder)
    await load(`${path}/pin`, "POST");
  refresh_now();
  return is_folder ? "A folder: this node gets all of it, and keeps it until you delete it."
    : `A file with ${size_text(size)}: it is in the list below.`;
});
// Anywhere on the page, as the browser would open a file that misses the list.
for (const name of ["dragover", "dragleave", "drop"])
  document.addEventListener(name, event => {
    if (view.hidden || !event.dataTransfer.types.includes("Files"))
      return;
    event.preventDefault();
    view.classList.toggle("dropping", name === "dragover");
    if (name === "drop" && !folder_add.disabled)
      upload([...event.dataTransfer.items].map(dropped).filter(Boolean));
  });
