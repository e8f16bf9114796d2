// SPDX-License-Identifier: BSD-3-Clause
// Requests whose answer tells the progress, line by line (docs/reference/http-api.md, "Jobs").
import {request_ok} from "./transfer.js";

/**
 * Returns the result of a job, or throws its error text.
 * @param {string} path
 * @param {string | null} body
 * @param {AbortSignal | null} signal
 * @param {(step: any) => void} progress
 */
export async function run_job(path, body, signal, progress, method = "POST") {
  const answer = await request_ok(path, {method, body, signal});
  const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ""; ;) {
    const text = await reader.read().then(part => part.value, () => undefined);
    if (text === undefined)
      throw new Error("the connection to the node broke");
    const lines = (rest + text).split("\n");
    rest = lines.pop();
    for (const step of lines.filter(Boolean).map(line => JSON.parse(line))) {
      if ("error" in step)
        throw new Error(step.error);
      if ("result" in step)
        return step.result;
      progress(step);
    }
  }
}
