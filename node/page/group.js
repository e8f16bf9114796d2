// SPDX-License-Identifier: BSD-3-Clause
// The voting group of this node: its members, and the joins and leaves that wait for approval (docs/guides/replicated-data.md).
import {load, load_if_there} from "./api.js";
import {button, make, redraw, tile} from "./elements.js";
import {refresh_now} from "./live.js";
import {several} from "./text.js";
import {teller} from "./transfer.js";

/** @typedef {{peer: string, actor: string}} member */
/** @typedef {member & {change: string, replaces?: member, approved_by: member[], missing: number}} request */

export const topics = ["network"];
export const poll_ms = 2000;

/** @param {string} name */
const at = name => document.getElementById(`group-${name}`);
const tell = teller(at("told"));

export const show = () => "Group";

/**
 * @param {request} asked
 * @param {"peer" | "actor"} id whether nodes are named by their whole or their short ids
 */
const wish = (asked, id) => `${asked[id]} ${asked.change}s${asked.replaces ? ` ${asked.replaces[id]}` : ""}`;

/** @param {request} asked */
async function approve(asked) {
  const {change, peer, replaces} = asked;
  if (!confirm(`Approve that ${wish(asked, "peer")}? You cannot take an approval back.`))
    return;
  try {
    const subject = replaces ? `${encodeURIComponent(replaces.peer)}?with=` : "";
    await load(`agreement/${change}/${subject}${encodeURIComponent(peer)}`, "POST");
    tell(`This node has approved that ${wish(asked, "actor")}.`);
  } catch (error) {
    tell(`The approval has failed: ${error.message}`, true);
  }
  refresh_now();
}

/**
 * @param {request} asked
 * @param {string | undefined} self the id of this node, if it is a member
 */
function request_row(asked, self) {
  const may_approve = Boolean(self) && asked.missing > 0 && !asked.approved_by.some(one => one.peer === self);
  const cells = [wish(asked, "actor"), make("code", {}, asked.peer), asked.approved_by.map(one => one.actor).join(", "),
    asked.missing ? several(asked.missing, "more approval") : "the vote",
    may_approve && button("Approve", `that ${wish(asked, "actor")}`, () => approve(asked))];
  return make("tr", {}, cells.map(cell => make("td", {}, cell)));
}

/** @param {{members: member[], group_changes: string}} group */
function rule_text({members, group_changes}) {
  if (!members.length)
    return "This node is in no group yet. Name the founders with the command trust.";
  if (group_changes === "approved")
    return `A join or leave needs the approval of ${several(Math.floor(members.length / 3) + 1, "member")}.`;
  return "Any one member can change this group, and so take it over. A group that is founded in new data directories needs approval.";
}

export async function refresh() {
  const group = await load_if_there("agreement");
  at("off").hidden = Boolean(group);
  at("members").hidden = !group?.members.length;
  at("requests").hidden = group?.group_changes !== "approved" || !group.members.length;
  if (!group)
    return;
  const self = (await load("peers")).peers.find(one => one.self && one.marks.includes("voting"))?.peer;
  redraw(at("state"), group, () => [make("p", {class: "soft"}, rule_text(group)),
    make("dl", {class: "tiles"}, tile("data type", group.type), tile("generation", group.generation), tile("members", group.members.length))]);
  redraw(at("members").querySelector("tbody"), [group.members, self], () => group.members.map(({actor, peer}) =>
    make("tr", {}, make("td", {}, peer === self ? `${actor} (this node)` : actor), make("td", {}, make("code", {}, peer)))));
  redraw(at("requests").querySelector("tbody"), [group.requests, self], () => group.requests.length
    ? group.requests.map(asked => request_row(asked, self))
    : make("tr", {}, make("td", {colspan: 5, class: "soft"}, "No member asks for a change.")));
}
