// SPDX-License-Identifier: BSD-3-Clause
// Reads page.json or results.json of the laboratory (docs/protocols/lab-results.md), and checks all that the views use.
import {size_text} from "./text.js";

const bytes_max = 64 << 20, rows_max = 25_000, nodes_max = 10_000;

// An example of each type. A list with one entry stands for any number of them, and a longer one for a row.
const share = {failed: 0, runs: 0};
const shapes = {
  result: {
    scenario: "", verdict: "", mode: "", nodes: 0, messages: 0, virtual_s: 0, operations: {ok: 0, failed: 0, unknown: 0},
    checks: [{name: "", detail: ""}], faults: [{kind: "", subject: "", from_s: 0, until_s: 0}], marks: [""], notes: [""],
  },
  film: {
    links: [[0, 0, 0, true]], lives: [[0, 0, ""]], events: [[0, 0, ""]], messages: [[0, 0, 0, 0, "", true]],
    operations: [[0, 0, 0, "", ""]], actors: [["", 0, 0, true]], cut: [""],
  },
  explanation: {
    summary: "", check: "", failed_at_s: 0, points: [{event: 0, at_s: 0, level: 0, ...share}],
    jumps: [{event: 0, at_s: 0, before: share, after: share, happened: [""], fails: {replay: ""}}],
  },
};

function check_shape(value, shape, path) {
  if (value === null || typeof value !== typeof shape || Array.isArray(value) !== Array.isArray(shape)
      || typeof value === "number" && !(value >= 0 && Number.isFinite(value)))
    throw new Error(`it is damaged: ${path} is missing or wrong`);
  if (Array.isArray(shape) && shape.length === 1) {
    if (value.length > rows_max)
      throw new Error(`it is too large: ${path} has more than ${rows_max} entries`);
    value.forEach((entry, index) => check_shape(entry, shape[0], `${path}[${index}]`));
  } else if (typeof shape === "object")
    for (const key of Object.keys(shape))
      check_shape(value[key], shape[key], `${path}.${key}`);
}

/** The result in a file or blob. Throws why there is none. */
export async function read_result(file) {
  if (file.size > bytes_max)
    throw new Error(`it is too large: a result has at most ${size_text(bytes_max)}`);
  const text = await file.text();
  let result;
  try {
    result = JSON.parse(text);
  } catch {
    throw new Error("it is damaged, or not JSON");
  }
  if (typeof result?.format !== "number")
    throw new Error("it is no result of the laboratory: choose page.json of a result folder");
  if (result.format !== 1)
    throw new Error(`it has format ${result.format}, and this page reads 1`);
  check_shape(result, shapes.result, "result");
  if (result.nodes > nodes_max)
    throw new Error(`it is too large: it has more than ${nodes_max} nodes`);
  if (!result.film) {
    result.film = Object.fromEntries(Object.keys(shapes.film).map(list => [list, []]));
    result.notes.push("this file has no connections, messages and actors: they are in page.json");
  } else if (result.mode !== "sim")
    result.notes.push("connections are only recorded in simulation");
  check_shape(result.film, shapes.film, "film");
  if (result.explanation)
    check_shape(result.explanation, shapes.explanation, "explanation");
  return result;
}
