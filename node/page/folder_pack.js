// SPDX-License-Identifier: BSD-3-Clause
// Makes a pack (docs/protocols/folders.md) of a folder that the user has chosen or dropped. The pack only refers to the
// files: the browser reads them while it sends.

/** @typedef {Map<string, Folder | File | FileSystemEntry>} Folder */

// The limits of messages/codec/folder_listing.hpp.
const name_max = 255, levels_max = 64, entries_max = 1_000_000;
// Each read and each slice costs a round trip to another process of the browser.
const opened_together = 64, small_size = 65_536;

const encoder = new TextEncoder();

/** @param {Iterable<File>} files of an input with `webkitdirectory` */
export function chosen_folder(files) {
  const outermost = new Map();
  for (const file of files) {
    let folder = outermost;
    for (const name of file.webkitRelativePath.split("/").slice(1, -1))
      folder = folder.get(name) ?? folder.set(name, new Map()).get(name);
    folder.set(file.name, file);
  }
  return outermost;
}

/** @param {FileSystemDirectoryEntry} dropped */
async function read_folder(dropped) {
  const reader = dropped.createReader(), folder = new Map();
  for (;;) {
    const some = await new Promise((resolve, reject) => reader.readEntries(resolve, reject));
    if (!some.length)
      return folder;
    for (const entry of some)
      folder.set(entry.name, entry);
  }
}

/** Returns a Folder or a File. */
async function open_entry(entry) {
  if (entry instanceof Map)
    return entry;
  if (entry.isDirectory)
    return read_folder(entry);
  return entry.isFile ? new Promise((resolve, reject) => entry.file(resolve, reject)) : entry;
}

/** @param {(Folder | File)[]} opened */
function can_read(opened) {
  const files = /** @type {File[]} */ (opened.filter(each => each instanceof File));
  const starts = new Blob(files.map(each => each.size > small_size ? each.slice(0, 1) : each));
  const empty = files.filter(each => !each.size); // a file that is gone seems empty, unless it is read alone
  return Promise.all([starts, ...empty].map(each => each.arrayBuffer())).then(() => true, () => false);
}

/** Returns nothing in the place of each entry that cannot be read. */
async function open_entries(entries) {
  const opened = await Promise.all(entries.map(each => open_entry(each).catch(() => {})));
  if (!opened.some(each => each instanceof File) || await can_read(opened))
    return opened;
  return Promise.all(opened.map(async each => await can_read([each]) ? each : undefined));
}

/** @param {Folder} folder */
function sorted_names(folder) {
  // Strings compare by UTF-16, which gives another order than UTF-8.
  return [...folder.keys()].map(name => ({name, bytes: String.fromCharCode(...encoder.encode(name))}))
    .sort((a, b) => a.bytes < b.bytes ? -1 : 1);
}

const is_hidden = ({name}) => name.startsWith(".") && name !== ".well-known";

function problem_of({name, bytes}, content, level) {
  if (/\p{Cc}/u.test(name))
    return "has a control character in its name";
  if (!name || /\p{Cs}/u.test(name))
    return "has a name that is not UTF-8";
  if (bytes.length > name_max)
    return `has a name of more than ${name_max} bytes`;
  if (content instanceof Map && level === levels_max)
    return `is more than ${levels_max} levels deep`;
  return content ? "" : "cannot be read";
}

/**
 * Returns the pack and the hidden entries that it leaves out, or else a sentence about each entry that cannot be stored.
 * @param {Folder | FileSystemEntry} outermost
 * @param {(entries: number) => void} progress may throw to end this
 * @returns {Promise<{pack?: Blob, problems: string[], hidden?: string[]}>}
 */
export async function make_pack(outermost, progress) {
  const pieces = [], problems = [], hidden = [];
  let entries = 0;
  async function add_folder(folder, path) {
    const all = sorted_names(folder), names = all.filter(each => !is_hidden(each));
    for (const {name} of all.filter(is_hidden))
      hidden.push([...path, name].join("/"));
    let opened = [];
    for (const [i, each] of names.entries()) {
      if (++entries > entries_max)
        throw new Error("it has more than a million entries");
      if (i % opened_together === 0) {
        progress(entries);
        opened = await open_entries(names.slice(i, i + opened_together).map(({name}) => folder.get(name)));
      }
      const content = opened[i % opened_together], problem = problem_of(each, content, path.length + 1);
      if (problem) {
        problems.push(`${JSON.stringify([...path, each.name].join("/"))} ${problem}`);
        continue;
      }
      const kind = content instanceof Map ? "folder" : "file";
      pieces.push(...kind === "file" ? [`file ${content.size} - ${each.name}\n`, content] : [`folder 0 - ${each.name}\n`]);
      if (kind === "folder")
        await add_folder(content, [...path, each.name]);
    }
    pieces.push("end\n");
  }
  await add_folder(await open_entry(outermost), []);
  return problems.length ? {problems} : {pack: new Blob(pieces), problems, hidden};
}
