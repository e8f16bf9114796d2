// SPDX-License-Identifier: BSD-3-Clause
// Files that the user adds to the node, or saves from it.
import {has_token, no_answer, request} from "./api.js";
import {make} from "./elements.js";

const patient = () => ({signal: new AbortController().signal}); // large files take long

/** A request that throws the node's error text. */
export async function request_ok(path, options, send = fetch) {
  const answer = await request(path, options, send);
  if (!answer.ok)
    throw new Error((await answer.json()).error);
  return answer;
}

/** A function that tells in `place` what happens to a file. */
export function teller(place) {
  return (text, failed = false) => {
    place.textContent = text;
    place.classList.toggle("bad", failed);
  };
}

/** Stores a file at a path of the API, and returns what the node answers. */
export async function add_file(path, file) {
  await file.slice(0, 1).arrayBuffer(); // a folder fails here
  return (await request_ok(path, {method: "PUT", body: file, ...patient()})).json();
}

/** Stores a folder, and returns what the node answers. `progress` gets the bytes sent so far, which fetch cannot tell. */
export async function add_pack(path, pack, signal, progress) {
  const send = (url, {headers}) => new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const sent = new XMLHttpRequest();
    sent.open("POST", url);
    for (const [name, value] of Object.entries(headers))
      sent.setRequestHeader(name, value);
    sent.upload.onprogress = event => progress(event.loaded);
    sent.onload = () => resolve(new Response(sent.responseText, {status: sent.status}));
    sent.onerror = sent.onabort = () => reject(signal.reason);
    signal.onabort = () => sent.abort();
    sent.send(pack);
  });
  try {
    return await (await request_ok(path, {signal}, send)).json();
  } catch (error) {
    // The browser does not tell which.
    throw error instanceof no_answer ? new Error("the connection to the node broke, or a file has changed") : error;
  }
}

/** Returns the size of a file once the node has found it. */
export async function find_file(path) {
  const answer = await request_ok(path);
  answer.body?.cancel(); // the browser gets the content when the user saves it
  return Number(answer.headers.get("Content-Length"));
}

/** A link that saves the file at a path of the API. */
export function link_to_file(path, name, text, tell) {
  // A link cannot carry the API token. So if there is one, the page gets the file, and the browser saves it from there.
  const save = async event => {
    if (!has_token())
      return;
    event.preventDefault();
    tell(`Getting ${name}..`);
    try {
      const answer = await request_ok(path, patient());
      // This URL has the page's origin and none of the node's headers, so it must not have a type that a browser runs.
      const url = URL.createObjectURL(new Blob([await answer.blob()], {type: "application/octet-stream"}));
      make("a", {href: url, download: name}).click();
      setTimeout(() => URL.revokeObjectURL(url), 60_000);
      tell("");
    } catch (error) {
      tell(`${name} was not saved: ${error.message}`, true);
    }
  };
  return make("a", {href: `api/v1/${path}`, download: name, click: save}, text);
}
