// SPDX-License-Identifier: BSD-3-Clause
// Answers the requests of the views from a result of the laboratory, as a node would have at one time of the run.
// The laboratory does not record what has caused a message, so its traces are stretches of time.
import {duration_text, several} from "./text.js";

const messages_per_trace = 40;
const name_of = node => `n${node + 1}`;

function span(node, name, from_us, until_us, more = {}) {
  return {node, actor: `${node}/`, name, begun_us: from_us, us: Math.max(until_us - from_us, 0), queue_us: 0, kind: "internal",
          failed: false, links: [], attributes: {"time in the run": `${(from_us / 1e6).toFixed(6)} s`}, ...more};
}

const event_span = ([at, node, text]) => span(name_of(node), text, at, at);

function message_span([sent, received, from, to, frame, lost]) {
  const name = frame === "?" ? "message" : frame;
  const sending = span(name_of(from), `${name} to ${name_of(to)}`, sent, received, {kind: "producer"});
  sending.attributes["peer"] = name_of(to);
  return lost ? {...sending, failed: true, why: "lost"}
    : {...sending, arrival: span(name_of(to), name, received, received, {kind: "consumer"})};
}

/** `steps` must not be empty. */
function trace_of(id, name, steps, story) {
  steps.sort((a, b) => a.begun_us - b.begun_us);
  const begun = steps[0].begun_us, ended = d3.max(steps, step => step.begun_us + step.us);
  const spans = [
    span("lab", name, begun, ended, {id: "0", story: {...story, span: String(steps.findIndex(step => step.failed) + 1)}}),
    ...steps.flatMap(({arrival, ...step}, index) => [
      {...step, id: String(index + 1), parent: "0"}, ...arrival ? [{...arrival, id: `${index + 1}a`, parent: String(index + 1)}] : []]),
  ].map(step => ({...step, begun_us: step.begun_us - begun}));
  return {id, name, node: "lab", begun_unix_ms: begun / 1000, us: ended - begun, failed: story.state === "failed", why: story.verdict, spans};
}

function whole_run(result, id) {
  const {film, virtual_s} = result, instant = (name, s, more) => span("lab", name, 1e6 * s, 1e6 * s, more);
  return trace_of(id, "The whole run", [
    instant("start", 0),
    ...result.faults.map(fault => span("lab", `${fault.kind} ${fault.subject}`, 1e6 * fault.from_s, 1e6 * fault.until_s)),
    ...film.lives.map(event_span),
    ...film.operations.map(([from, until, node, what, why]) => span(name_of(node), what, from, until, {failed: why !== "", why})),
    ...(result.explanation?.jumps ?? []).map((jump, index) => instant(`jump ${index + 1}`, jump.at_s)),
    ...result.checks.filter(check => check.passed === false).map(check =>
      instant(check.name, Number(check.violated_at_s) || virtual_s, {failed: true, why: check.detail})),
    instant("end", virtual_s),
  ], {verdict: result.verdict, state: result.verdict, text: "The requests, faults and failed checks of the run, in the order of time."});
}

function stretches({messages, events}, prefix) {
  const traces = [], first_after = d3.bisector(event => event[0]).right;
  for (let first = 0, told = 0; first < messages.length; first += messages_per_trace) {
    const part = messages.slice(first, first + messages_per_trace), lost = part.filter(message => message[5]).length;
    const until = first + messages_per_trace < messages.length ? first_after(events, part.at(-1)[1]) : events.length;
    traces.push(trace_of(`${prefix}${traces.length + 1}`, `Messages until ${duration_text(part.at(-1)[1])}`,
      [...part.map(message_span), ...events.slice(told, until).map(event_span)],
      {verdict: lost ? `${lost} lost` : "All arrived", state: lost ? "failed" : "passed",
       text: `${several(part.length, "message")}, and what the nodes did meanwhile, in the order of time.`}));
    told = until;
  }
  return traces;
}

function network_at({nodes, film}, us) {
  const down = new Map(film.lives.filter(([at]) => at <= us).map(([, node, text]) => [node, text !== "starts"]));
  const links = new Map(film.links.filter(([at]) => at <= us).map(link => [`${link[1]} ${link[2]}`, link]));
  return {
    nodes: d3.range(nodes).map(node => ({node: name_of(node), connected: !down.get(node), state: down.get(node) ? "Is down." : "Is up."})),
    links: [...links.values()].filter(([, a, b, up]) => up && !down.get(a) && !down.get(b)).map(([, a, b]) => [name_of(a), name_of(b)]),
  };
}

/** Returns a function from a path of the API and a time to the answer. The ids of traces begin with `prefix`. */
export function answers_of(result, prefix) {
  const traces = [whole_run(result, `${prefix}run`), ...stretches(result.film, prefix)].reverse();
  return (path, us) => {
    const [route, query] = path.split("?"), asked = new URLSearchParams(query), search = asked.get("search") ?? "";
    if (route === "network")
      return network_at(result, us);
    if (route === "actors")
      return {actors: result.film.actors.map(([name, restarts, waiting, running]) => ({name, restarts, waiting, running, busy_ms: 0}))};
    if (route === "trace") {
      const matches = trace => trace.id === search || trace.spans.some(step => step.node === search || step.name.includes(search));
      const found = traces.filter(trace => trace.begun_unix_ms <= us / 1000 && matches(trace));
      return {traces: found.slice(0, Number(asked.get("limit"))).map(trace => ({...trace, spans: trace.spans.length}))};
    }
    const trace = traces.find(({id}) => route === `trace/${id}`);
    if (!trace)
      throw Object.assign(new Error("the result does not have that"), {status: 404});
    return trace;
  };
}
