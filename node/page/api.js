// SPDX-License-Identifier: BSD-3-Clause
// Requests to the node's HTTP API (docs/reference/http-api.md), with the API token if the node wants one.

const token_name = "troupe-token";
const patience_ms = 20_000; // a snapshot of slow nodes takes a while

/** The node did not answer, in contrast to an answer that is an error. */
export class no_answer extends Error {}

/** What follows the address of a private file, also if it is mistyped or cut off. No node may see it. */
export const private_key = /(?<=(?:[\da-f]{48}|zDv).*)(?:#|%23)[\da-f]{48,}/i;

export const has_token = () => sessionStorage.getItem(token_name) !== null;

let entered; // a promise while the user is asked for the token

function ask_for_token() {
  const dialog = document.getElementById("token"), input = document.getElementById("token-input");
  document.getElementById("token-refused").hidden = !sessionStorage.getItem(token_name);
  entered ??= new Promise(resolve => {
    dialog.oncancel = event => event.preventDefault();
    dialog.onclose = () => {
      entered = undefined;
      resolve();
    };
    dialog.querySelector("form").onsubmit = event => {
      event.preventDefault();
      sessionStorage.setItem(token_name, input.value.trim());
      input.value = "";
      dialog.close();
    };
    dialog.showModal();
  });
  return entered;
}

/** A request to /api/v1/PATH, with the options of fetch. Asks the user for the token when the node wants one. */
export async function request(path, options = {}, send = fetch) {
  if (private_key.test(path))
    throw new Error('this file is private. Its key stays out of the node, so read it with "troupe get"');
  for (;;) {
    const token = sessionStorage.getItem(token_name);
    let answer;
    try {
      answer = await send(`api/v1/${path}`, {
        signal: AbortSignal.timeout(patience_ms), ...options,
        headers: {...options.headers, ...token && {Authorization: `Bearer ${token}`}},
      });
    } catch (error) {
      throw options.signal?.aborted ? error : new no_answer("the node does not answer");
    }
    if (answer.status !== 401)
      return answer;
    // Another request may have got the right token in the meantime.
    if (token === sessionStorage.getItem(token_name))
      await ask_for_token();
  }
}

let recorded; // answers in place of the node
export const is_recorded = () => recorded !== undefined;

/** From now on `load` returns what this function makes of the path. */
export function answer_from(source) {
  recorded = source;
}

/**
 * The JSON that the node answers. Throws its error text. `reviver` is that of JSON.parse, and `options` are those of fetch.
 * `result_of` gets the JSON and the status of a success, for a caller that has to tell 200 from 202.
 */
export async function load(path, method = "GET", reviver = undefined, options = {}, result_of = (content, _status) => content) {
  if (recorded)
    return recorded(path);
  const answer = await request(path, {method, ...options});
  let content;
  try {
    content = JSON.parse(await answer.text(), reviver);
  } catch {
    content = {error: `the node answered ${answer.status} without JSON`};
    if (options.body) // the caller could not tell this from the answer to its message
      throw new no_answer(content.error);
  }
  if (!answer.ok)
    throw Object.assign(new Error(content.error ?? `the node answered ${answer.status}`),
      {status: answer.status, may_have_happened: content.may_have_happened});
  return result_of(content, answer.status);
}

/** The same, or nothing if the node runs without what the path is about. */
export const load_if_there = path => load(path).catch(error => {
  if (error.status !== 404)
    throw error;
});
