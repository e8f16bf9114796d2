// SPDX-License-Identifier: BSD-3-Clause
// Sends a message to the chosen actor. The form is made from the message's schema in the node's OpenAPI document.
import {load} from "./api.js";
import {at, ends_with_dots, error_or_loading, keep_digits, load_exactly, note} from "./durable_elements.js";
import {flow_address} from "./durable_flows.js";
import {make, redraw} from "./elements.js";
import {refresh_now} from "./live.js";
import {teller} from "./transfer.js";

/**
 * @typedef {{$ref?: string, anyOf?: Schema[], type?: string | string[], enum?: unknown[], default?: unknown, description?: string,
 *   properties?: Record<string, Schema>, required?: string[], items?: Schema}} Schema
 */

const example_depth_max = 3; // a table may contain itself

const form = /** @type {HTMLFormElement} */ (at("send-form"));
const choice = /** @type {HTMLSelectElement} */ (at("send-message"));
const send_button = form.querySelector("button");
const tell = teller(at("send-told"));

/** @type {{kind?: import("./durable_kind.js").Kind, path?: string}} */
let chosen = {};
/** @type {{paths?: Record<string, any>, components?: {schemas: Record<string, Schema>}, error?: string}} */
let api = {};
let described = ""; // the kind as it was when `api` was asked for. A new build of the program may change it
/** @type {{call: string, key: string} | undefined} the last call while it is unknown whether it has happened */
let in_doubt = JSON.parse(sessionStorage.getItem("call in doubt")) ?? undefined;
let is_sending = false;

/**
 * Follows references, and takes the first of several choices, which is the usual one.
 * @param {Schema} schema
 * @returns {Schema}
 */
function resolved({$ref, anyOf, ...own}) {
  const inner = $ref ? api.components.schemas[$ref.split("/").at(-1)] : anyOf?.[0];
  return inner ? {...resolved(inner), ...own} : {...own, type: [own.type].flat()[0]};
}

/**
 * A value that shows the user what a table or an array looks like.
 * @param {Schema} schema
 * @returns {unknown}
 */
function example(schema, depth = 0) {
  const {type, items, properties = {}, enum: names, default: usual} = resolved(schema), goes_on = depth < example_depth_max;
  if (type === "array")
    return goes_on ? [example(items, depth + 1)] : [];
  if (type === "object")
    return Object.fromEntries(Object.entries(goes_on ? properties : {}).map(([name, each]) => [name, example(each, depth + 1)]));
  return usual ?? names?.[0] ?? (type === "string" ? "" : type === "boolean" ? false : 0);
}

/**
 * @param {string} name
 * @param {Schema} schema
 * @param {boolean} is_required
 */
function field_element(name, schema, is_required) {
  const {type, description, default: usual = "", enum: names = type === "boolean" ? ["false", "true"] : undefined} = resolved(schema);
  const placeholder = typeof usual === "string" ? usual : JSON.stringify(usual), is_json = type === "array" || type === "object";
  const is_flags = Boolean(names) && schema.anyOf?.some(each => resolved(each).type === "integer" && !each.enum);
  // A field has no `name`, as one such as "action" would hide that property of the form.
  const own = {"data-name": name, "data-type": is_flags ? "flags" : type, "data-required": is_required};
  return make("label", {}, name, make("span", {class: "soft"}, " ", is_flags ? `${names.join(", ")}, or a number for several`
    : is_json ? `${type} in JSON` : !names && type),
  is_json ? make("textarea", {...own, placeholder: JSON.stringify(example(schema))})
    : names && !is_flags ? make("select", own, make("option", {value: ""}, placeholder && `default: ${placeholder}`),
      names.map(each => make("option", {}, each)))
      : make("input", {...own, placeholder}),
  Boolean(description) && make("span", {class: "soft"}, description));
}

function draw_fields() {
  const route = `/api/v1/durable/${chosen.kind.name}/{key}/${choice.value}`;
  const body = api.paths?.[route]?.post.requestBody?.content["application/json"].schema;
  const {description, properties = {}, required = []} = resolved(body ?? {});
  send_button.disabled = !body || is_sending;
  redraw(at("send-fields"), [route, body, properties, api.error], () => body
    ? [description && note(description), ...Object.entries(properties).map(([name, each]) => field_element(name, each, required.includes(name)))]
    : error_or_loading(api.paths ? "The node does not describe this message." : api.error));
}

/** The message in JSON. It is joined from the texts of the fields, so no number is rounded. An empty field gets its default. */
function body_text() {
  const fields = /** @type {NodeListOf<HTMLInputElement>} */ (form.querySelectorAll("[data-name]"));
  return `{${[...fields].filter(each => each.value || each.dataset.required).map(({value, dataset: {name, type}}) => {
    const text = type === "string" || (type === "flags" && Number.isNaN(Number(value))) ? JSON.stringify(value) : value;
    try {
      JSON.parse(text);
    } catch {
      throw new Error(`the field ${name} has no valid ${type} in JSON`);
    }
    return `${JSON.stringify(name)}:${text}`;
  })}}`;
}

/**
 * The repeat of a call whose outcome is unknown gets the same idempotency key, and so has no second effect.
 * @param {string} path
 * @param {string} body
 * @param {boolean} needs_key
 * @param {boolean} is_flow
 * @returns {Promise<{result: any, status: number}>}
 */
async function call(path, body, needs_key, is_flow) {
  if (needs_key && in_doubt?.call !== path + body)
    in_doubt = {call: path + body, key: crypto.getRandomValues(new Uint32Array(4)).join("-")};
  if (needs_key) // The user may reload the page, and send the call again.
    sessionStorage.setItem("call in doubt", JSON.stringify(in_doubt));
  const headers = {"Content-Type": "application/json", ...needs_key && {"Idempotency-Key": in_doubt.key},
    ...is_flow && {Prefer: "respond-async"}};
  let is_settled = true;
  try {
    return await load(path, "POST", keep_digits, {body, headers}, (result, status) => ({result, status}));
  } catch (error) {
    // A repeat that finds the actor paused or overloaded says nothing about the first try.
    is_settled = [400, 409, 422].includes(error.status) || (error.status === 500 && error.may_have_happened === false);
    throw is_settled || !needs_key ? error : new Error(`${error.message}. If you send it again unchanged, it takes effect only once.`);
  } finally {
    if (needs_key && is_settled) {
      in_doubt = undefined;
      sessionStorage.removeItem("call in doubt");
    }
  }
}

/**
 * @param {import("./durable_kind.js").Kind} kind
 * @param {string} path of the actor, or empty if none is chosen
 */
export async function refresh(kind, path) {
  if (path !== chosen.path) {
    tell("");
    at("send-answer").textContent = "";
  }
  chosen = {kind, path};
  at("send").hidden = !path || ends_with_dots(path) || !kind.messages.length;
  if (at("send").hidden)
    return;
  redraw(choice, kind.messages, () => kind.messages.map(({name}) => make("option", {}, name)));
  draw_fields();
  if (described === JSON.stringify(kind))
    return;
  described = JSON.stringify(kind);
  api = await load_exactly("openapi.json").catch(error => ({error: error.message}));
  if (api.error)
    described = "";
  draw_fields();
}

choice.addEventListener("change", draw_fields);
// The answer can come between the two halves of a double click.
send_button.addEventListener("click", event => event.detail > 1 && event.preventDefault());
form.addEventListener("submit", async event => {
  event.preventDefault();
  const {kind, path} = chosen, {name, answer, changes_state} = kind.messages[choice.selectedIndex], subject = `${name} to ${path}`;
  is_sending = send_button.disabled = true;
  at("send-answer").textContent = "";
  tell(`${subject}..`);
  try {
    const is_flow = Boolean(kind.flows?.some(each => each.name === name)), address = location.hash;
    const {result, status} = await call(`durable/${path}/${name}`, body_text(), kind.stored && changes_state, is_flow);
    if (status === 202) {
      tell(`${subject}: the flow ${result.flow} has begun.`);
      if (location.hash === address) // A late answer must not take the user away from another view.
        location.hash = flow_address(path, result.flow);
    } else {
      at("send-answer").textContent = answer ? JSON.stringify(result, undefined, 2) : "";
      tell(`${subject}: done.`);
    }
  } catch (error) {
    tell(`${subject}: ${error.message}`, true);
  }
  is_sending = false;
  draw_fields();
  refresh_now();
});
