// SPDX-License-Identifier: BSD-3-Clause
// Reads server-sent events from the answer to a request. The browser's EventSource cannot send the API token.

/** @typedef {{event?: string, id?: string, data?: string}} ServerEvent the node writes the data in one line */

/**
 * Returns when the stream has ended. An event that has broken off is dropped.
 * @param {Response} answer
 * @param {(event: ServerEvent) => void} take
 */
export async function read_events(answer, take) {
  const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
  /** @type {ServerEvent} */
  let event = {};
  for (let rest = ""; ;) {
    const {done, value} = await reader.read();
    if (done)
      return;
    const lines = (rest + value).split(/\r?\n/);
    rest = lines.pop();
    for (const line of lines) {
      const field = /^(event|id|data): ?/.exec(line);
      if (field) {
        event[field[1]] = line.slice(field[0].length);
      } else if (!line) {
        if (event.data !== undefined)
          take(event);
        event = {};
      }
    }
  }
}
