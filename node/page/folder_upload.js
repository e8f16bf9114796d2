// SPDX-License-Identifier: BSD-3-Clause
// Adds a folder to one of the two stores, and shows how far that is.
import {make} from "./elements.js";
import {link_to_folder} from "./folder.js";
import {make_pack} from "./folder_pack.js";
import {count_text, share_text, size_text} from "./text.js";
import {add_pack} from "./transfer.js";

const problems_max = 100; // that are shown
const queries = { // by store
  blocks: "",
  overlay: "?overlay=true",
  parity: "?overlay=true&parity=32", // as much as `troupe put --parity`
};

const store = /** @type {HTMLSelectElement} */ (document.getElementById("folder-store"));
const sending = document.getElementById("folder-sending"), outcome = document.getElementById("folder-outcome");
const bar = sending.querySelector("progress"), caption = sending.querySelector("span");

/**
 * @param {boolean} has_blocks
 * @param {boolean} has_overlay
 */
export function offer_stores(has_blocks, has_overlay) {
  for (const option of store.options)
    option.disabled = !(option.value === "blocks" ? has_blocks : has_overlay);
  if (store.selectedOptions[0]?.disabled !== false)
    store.selectedIndex = [...store.options].findIndex(option => !option.disabled);
}

export const forget_outcome = () => outcome.replaceChildren();

function show_sent(sent, size) {
  bar.value = sent / size;
  caption.textContent = sent < size ? `${share_text(sent, size)} of ${size_text(size)} sent` : "the node stores it";
}

/**
 * Throws why the folder was not added.
 * @param {string} name
 * @param {import("./folder_pack.js").Folder | FileSystemEntry} folder
 */
export async function add_folder(name, folder) {
  const query = queries[store.value], stop = new AbortController();
  sending.querySelector("button").onclick = () => stop.abort(new Error("you cancelled it"));
  bar.removeAttribute("value");
  caption.textContent = "";
  sending.hidden = false;
  try {
    const {pack, problems, hidden} = await make_pack(folder, entries => {
      stop.signal.throwIfAborted();
      caption.textContent = `checking entry ${count_text(entries)}`;
    });
    if (!pack) {
      outcome.append(make("ul", {class: "plain bad"}, problems.slice(0, problems_max).map(each => make("li", {}, each)),
        problems.length > problems_max && make("li", {}, `and ${count_text(problems.length - problems_max)} more`)));
      throw new Error("what is listed below cannot be stored, so nothing was sent");
    }
    show_sent(0, pack.size);
    const {address} = await add_pack(`files${query}`, pack, stop.signal, sent => show_sent(sent, pack.size));
    outcome.append(make("p", {}, link_to_folder([address], name), " has the address ", make("code", {class: "address"}, address)),
      make("p", {class: "soft"}, `Browsers may leave out links${folder instanceof Map ? " and empty folders" : ""}, `,
        "and do not tell which files are programs."));
    if (query)
      outcome.append(make("p", {}, "This node has the folder. Keep it running until ", make("a", {href: "#/chunks"}, "Chunks"),
        " shows that other nodes have their copies."));
    if (hidden.length) {
      const more = hidden.length > problems_max ? ` and ${count_text(hidden.length - problems_max)} more` : "";
      outcome.append(make("p", {}, `Hidden entries are left out: ${hidden.slice(0, problems_max).join(", ")}${more}. `,
        make("code", {}, "troupe put --hidden"), " stores them."));
    }
  } finally {
    sending.hidden = true;
  }
}
