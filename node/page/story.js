// SPDX-License-Identifier: BSD-3-Clause
// Tells in plain words what happened to the message that began a trace. Pure.
import {duration_text, path_of, several, short_actor} from "./text.js";

const receives = span => span.kind === "consumer" || span.kind === "server";
const sends = span => span.kind === "producer" || span.kind === "client";
const who = span => `${short_actor(span.actor)} on ${span.node}`;
const waited = span => span.queue_us > 0 ? ` It had waited ${duration_text(span.queue_us)} in the mailbox.` : "";
const times = count => count === 1 ? "once" : `${count} times`;

// The failed step that made others fail: none of those that it caused has failed, too.
function cause_of(spans) {
  const with_failed_child = new Set(spans.filter(span => span.failed).map(span => span.parent));
  return spans.find(span => span.failed && !with_failed_child.has(span.id));
}

function failure_text(cause) {
  const why = cause.why ? `: ${cause.why}.` : ".";
  const after = cause.us >= 1000 ? ` after ${duration_text(cause.us)}` : "";
  return sends(cause) ? `${who(cause)} dropped ${cause.name}${after}${why}` : `${who(cause)} failed at ${cause.name}${after}${why}`;
}

// The first step that handled the message at its destination. On another node that is the actor of the same name, as both
// run the same service; the actors in between only pass the message on.
function delivery_of(spans) {
  const first = spans[0];
  if (receives(first))
    return undefined;
  const remote = spans.filter(span => receives(span) && span.node !== first.node);
  return remote.find(span => path_of(span.actor) === path_of(first.actor)) ?? remote[0]
    ?? (first.attributes.peer ? undefined : spans.find(span => receives(span) && span.actor !== first.actor));
}

function delivery_text(first, delivery, nodes) {
  if (!delivery) {
    const done = receives(first) ? `handled ${first.name}` : first.attributes.peer ? `sent ${first.name} to ${first.attributes.peer}`
      : `worked on ${first.name}`;
    return `${who(first)} ${done}, which took ${duration_text(first.us)}.${waited(first)}`;
  }
  const later = duration_text(Math.max(delivery.begun_us - first.begun_us, 0));
  const handled = delivery.failed ? "got" : "handled", name = short_actor(delivery.actor);
  if (nodes > 2)
    return `${who(first)} sent ${first.name} to ${nodes - 1} nodes. The first to handle it was ${who(delivery)}, ${later} later.${
      waited(delivery)}`;
  return delivery.node === first.node
    ? `${who(first)} sent ${first.name} to ${name}, which ${handled} it ${later} later.${waited(delivery)}`
    : `${who(first)} sent ${first.name} to ${delivery.node}, where ${name} ${handled} it ${later} later.${waited(delivery)}`;
}

/**
 * Returns {verdict, state, text, span}: the result in one word or two, "passed", "failed" or "" (something later failed),
 * what happened, and the id of the step that explains the result.
 */
export function story(spans) {
  const first = spans[0], cause = cause_of(spans);
  if (first.story) // from a result of the laboratory
    return first.story;
  const delivery = delivery_of(spans);
  const nodes = new Set(spans.map(span => span.node)).size;
  const resent = spans.reduce((sum, span) => sum + (Number(span.attributes.resent) || 0), 0);
  const end = spans.reduce((last, span) => Math.max(last, span.begun_us + span.us), 0);
  const again = resent ? ` It was sent again ${times(resent)}.` : "";
  const done = !first.failed && (delivery ? !delivery.failed : !cause);

  if (cause && !done) {
    const sent = delivery ? delivery_text(first, delivery, nodes)
      : first.attributes.peer ? `${who(first)} sent ${first.name} to ${first.attributes.peer}.`
      : first === cause ? "" : `${who(first)} began ${first.name}.`;
    return {verdict: sends(cause) ? "Dropped" : "Failed", state: "failed", span: cause.id,
            text: `${sent}${again} ${failure_text(cause)}`.trim()};
  }
  const failed = spans.filter(span => span.failed).length;
  const rest = spans.length > 1 ? ` Everything was done after ${duration_text(end)}, in ${several(spans.length, "step")}.` : "";
  return {
    verdict: cause ? `Handled, but ${several(failed, "later step")} failed` : "Handled",
    state: cause ? "" : "passed",
    span: (cause ?? delivery ?? first).id,
    text: `${delivery_text(first, delivery, nodes)}${again}${rest}${cause ? ` The first failure: ${failure_text(cause)}` : ""}`,
  };
}
