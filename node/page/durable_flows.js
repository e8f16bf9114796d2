// SPDX-License-Identifier: BSD-3-Clause
// The open or ended flows of the chosen kind or actor, and the flow that the address names (#/durable/KIND/KEY?flow=ID).
import {change} from "./durable_changes.js";
import {at, background_loader, button_at, ends_with_dots, entry_text_max, error_or_loading, json_element, link_to_actor, note, page_links,
  page_query, redraw_unless_held, shortened, table} from "./durable_elements.js";
import {time_line} from "./durable_flow_steps.js";
import {make, redraw} from "./elements.js";
import {clock_text, count_text} from "./text.js";
import {teller} from "./transfer.js";

/**
 * @typedef {import("./durable_flow_steps.js").Step} Step
 * @typedef {{id: string, actor: import("./durable_elements.js").ActorName, message: string, state: "waiting" | "stuck" | "done" | "refused",
 *   waits_for: string, is_cancelled: boolean, begun_ms: number, changed_ms: number, answer?: unknown, reason?: string, trace?: string}} Flow
 * @typedef {Flow & {body: unknown, steps: Step[], has_all_steps: boolean, error?: string}} FlowWithSteps
 */

const page_size = 25, steps_page_size = 50, cell_text_max = 200, rest_factor = 5;
/** The page of the flows in the address. `after` names the page of the kind's table. */
const cursor_name = "flows_after";

const tell = teller(at("flow-told"));
const only_stuck = /** @type {HTMLInputElement} */ (at("flows-stuck"));
const only_ended = /** @type {HTMLInputElement} */ (at("flows-ended"));

/** @type {{path: string, query: Record<string, string>, route: string}} `route` is that of the chosen flow, or empty */
let chosen;

/** @param {Record<string, string>} changes an empty value removes its parameter */
const query_with = changes => Object.fromEntries(Object.entries({...chosen.query, ...changes}).filter(([, value]) => value));

/** @param {Record<string, string>} changes */
const address_with = changes => `#/durable/${chosen.path}${page_query("", query_with(changes))}`;

/**
 * @param {string} path of the actor
 * @param {string} id
 */
export const flow_address = (path, id) =>
  path === chosen?.path ? address_with({flow: id, steps_from: ""}) : `#/durable/${path}${page_query("", {flow: id})}`;

/**
 * @param {Flow} flow
 * @param {number} length_max
 */
function state_element({state, waits_for, reason, is_cancelled}, length_max) {
  const [look, text] = {waiting: ["", waits_for ? `Waiting: ${waits_for}` : "Waiting"], stuck: ["bad flow-stuck", `Stuck: ${reason}`],
    done: ["ok", "Done"], refused: ["bad", `Refused: ${reason}`]}[state];
  return make("span", {class: look}, shortened(text, length_max), is_cancelled && state !== "refused" && " (was asked to cancel)",
    waits_for && (state === "done" || state === "refused") && ` (still waits for ${shortened(waits_for, length_max)})`);
}

/** @param {Flow[]} flows */
export const flows_table = flows => table(["Flow", "Actor", "State", "Begun"], flows.map(flow => [
  make("a", {href: flow_address(flow.actor.path, flow.id)}, `${flow.message} `, make("code", {}, flow.id)),
  link_to_actor(flow.actor), state_element(flow, cell_text_max), clock_text(flow.begun_ms)]));

/** @param {{flows?: Flow[], next?: string | null, error?: string}} answer */
function draw_list({flows, next, error}) {
  const after = chosen.query[cursor_name] ?? "", sort = only_stuck.checked ? "stuck" : only_ended.checked ? "ended" : "open";
  // The node reads a limited number of records for a page, so an empty page does not mean that there are no flows.
  redraw_unless_held(at("flows-list"), [chosen, flows, next, error], () => !flows ? error_or_loading(error) : flows.length ? flows_table(flows)
    : note(next ? `This page has no ${sort} flows, but the next one may.` : `No ${after && "further "}${sort} flows.`));
  redraw(at("flows-pages"), [chosen, next], () => page_links(chosen.path, after, next, query_with({[cursor_name]: ""}), cursor_name));
}

/**
 * Draws one page of the steps. Unless the address names a page, the latest steps are shown.
 * @param {Step[]} steps
 * @param {boolean} has_ended
 */
function draw_steps(steps, has_ended) {
  const latest = Math.max(0, steps.length - steps_page_size), wanted = chosen.query.steps_from ?? "";
  const from = /^\d+$/.test(wanted) ? Math.min(Number(wanted), latest) : latest, shown = steps.slice(from, from + steps_page_size);
  const links = {...from > 0 && {First: 0, Earlier: Math.max(0, from - steps_page_size)},
    ...from < latest && {Later: from + steps_page_size, Latest: ""}};
  redraw(at("flow-pages"), [chosen, steps.length], () => latest > 0 && make("p", {class: "tools"},
    `${count_text(from + 1)} to ${count_text(from + shown.length)} of ${count_text(steps.length)} steps`,
    Object.entries(links).map(([name, to]) => make("a", {href: address_with({steps_from: String(to)})}, name))));
  redraw_unless_held(at("flow-steps"), [shown, has_ended], () => shown.length > 0 &&
    [time_line(shown, has_ended), note("Long times are drawn shorter than they are. A striped step is still open.")]);
}

/** @param {FlowWithSteps} flow has no other fields while it loads, and after an error */
function draw_flow({steps = [], ...flow}) {
  const {message, state, begun_ms, changed_ms, trace, body, answer, error} = flow, is_open = state === "waiting" || state === "stuck";
  redraw_unless_held(at("flow-facts"), [chosen.route, flow], () => [
    make("h2", {}, make("span", {class: "kind"}, "flow "), message, " ", make("code", {}, chosen.query.flow)),
    ...!state ? [error_or_loading(error)] : [
      make("p", {}, state_element(flow, entry_text_max)),
      Boolean(body) && make("p", {}, "Message: ", json_element(body, entry_text_max)),
      Boolean(answer) && make("p", {}, "Answer: ", json_element(answer, entry_text_max)),
      make("p", {class: "soft"}, `Begun ${clock_text(begun_ms)}, ${is_open ? "last changed" : "ended"} ${clock_text(changed_ms)}. `,
        trace && make("a", {href: `#/traces/${trace}`}, "Show the trace")),
      !flow.has_all_steps && note(is_open ? "Not all steps could be read." : "Not all steps of this flow were kept.")]]);
  at("flow-buttons").hidden = !is_open && !flow.waits_for;
  button_at("flow-cancel").disabled = flow.is_cancelled || !is_open;
  button_at("flow-retry").disabled = state !== "stuck";
  draw_steps(steps, !is_open && !flow.waits_for);
}

/** @type {FlowWithSteps} A long journal is seldom loaded again, so another page of its steps is drawn from this answer. */
let loaded;
const load_flow = background_loader(answer => draw_flow(loaded = answer), rest_factor);
const load_list = background_loader(draw_list, rest_factor);

/**
 * @param {import("./durable_kind.js").Kind} kind
 * @param {string} key percent-encoded; empty if no actor is chosen
 * @param {URLSearchParams} query
 */
export function refresh(kind, key, query) {
  const path = key ? `${kind.name}/${key}` : kind.name, id = query.get("flow") ?? "";
  // The browser removes a segment of dots from a path, and would so ask another route.
  const route = key && !ends_with_dots(path) && /^\w+$/.test(id) ? `durable/${path}/_flows/${id}` : "", is_new = route !== chosen?.route;
  chosen = {path, query: Object.fromEntries(query), route};
  at("flows").hidden = !kind.flows;
  at("flow").hidden = !route;
  only_stuck.checked = query.get("stuck") === "true";
  only_ended.checked = !only_stuck.checked && query.get("ended") === "true";
  redraw(at("flows-title"), [Boolean(key), only_ended.checked], () => `${only_ended.checked ? "Ended" : "Open"} flows${key && " of this actor"}`);
  const filter = {kind: kind.name, stuck: String(only_stuck.checked), ended: String(only_ended.checked), limit: String(page_size)};
  if (kind.flows)
    load_list(`durable/_flows${page_query(query.get(cursor_name), filter)}${key && `&key=${key}`}`);
  if (!route)
    return;
  load_flow(`${route}/steps`);
  draw_flow(loaded);
  if (is_new) {
    tell("");
    at("flow").scrollIntoView({block: "nearest"});
  }
}

for (const [name, box] of Object.entries({stuck: only_stuck, ended: only_ended}))
  box.addEventListener("change", () => location.assign(address_with({stuck: "", ended: "", [name]: box.checked ? "true" : "", [cursor_name]: ""})));
at("flow-retry").addEventListener("click", () => change(tell, `Retrying the flow ${chosen.query.flow}`, "POST", `${chosen.route}/retry`));
at("flow-cancel").addEventListener("click", () => confirm("Cancel this flow? It can clean up before it ends.") &&
  change(tell, `Asking the flow ${chosen.query.flow} to cancel`, "DELETE", chosen.route));
at("flow-end").addEventListener("click", () => confirm("End this flow at once? None of its code runs to undo what it has done.") &&
  change(tell, `Ending the flow ${chosen.query.flow}`, "DELETE", `${chosen.route}?force=true`));
