// SPDX-License-Identifier: BSD-3-Clause
// The voting group of this node: its members, and the joins and leaves that wait for approval (docs/guides/running-a-group.md).
import {load, load_if_there, no_answer} from "./api.js";
import {button, make, redraw, tile} from "./elements.js";
import {refresh_now} from "./live.js";
import {several} from "./text.js";
import {teller} from "./transfer.js";

/** @typedef {{peer: string, actor: string, reachable?: boolean}} member */
/** @typedef {member & {change: string, replaces?: member, approved_by: member[], missing: number}} request */

export const topics = ["network"];
export const poll_ms = 2000;

/** @param {string} name */
const at = name => document.getElementById(`group-${name}`);
const tell = teller(at("told"));

export const show = () => "Group";

/** @type {Set<string>} the paths of the approvals that are under way */
const approving = new Set();

/**
 * @param {request} asked
 * @param {"peer" | "actor"} id whether nodes are named by their whole or their short ids
 * @param {string | undefined} self
 */
function wish(asked, id, self) {
  /** @param {member} one */
  const name = one => one.peer === self ? "this node" : one[id];
  return `${name(asked)} ${asked.change}s${asked.replaces ? ` ${name(asked.replaces)}` : ""}`;
}

/** @param {request} asked */
const path_of = ({change, peer, replaces}) =>
  `agreement/${change}/${replaces ? `${encodeURIComponent(replaces.peer)}?with=` : ""}${encodeURIComponent(peer)}`;

/**
 * Asks the user again if the change would cost the quorum.
 * @param {string} path
 */
async function send_approval(path) {
  try {
    await load(path, "POST");
  } catch (error) {
    if (!error.message.startsWith("QuorumAtRisk"))
      throw error;
    if (!confirm("After this change, too few members would be reachable, and the group could decide nothing. Approve it anyway?"))
      throw new Error("too few members would be reachable", {cause: error});
    await load(`${path}${path.includes("?") ? "&" : "?"}force=true`, "POST");
  }
}

/**
 * @param {request} asked
 * @param {string | undefined} self
 */
async function approve(asked, self) {
  const path = path_of(asked), what = wish(asked, "actor", self);
  const loss = [asked.peer, asked.replaces?.peer].includes(self) ? " This node then loses its vote." : "";
  if (approving.has(path) || !confirm(`Approve that ${wish(asked, "peer", self)}?${loss} You cannot take an approval back.`))
    return;
  approving.add(path);
  tell(`Approving that ${what}..`);
  try {
    await send_approval(path);
    tell(`This node has approved that ${what}.`);
  } catch (error) {
    tell(error instanceof no_answer || error.status === 503
      ? `The node has not confirmed it, but it may have approved that ${what}. The lists show whether it has.`
      : `The approval has failed: ${error.message}`, true);
  }
  approving.delete(path);
  refresh_now();
}

/**
 * @param {request} asked
 * @param {member | undefined} self this node, if it is a member
 */
function request_row(asked, self) {
  const may_approve = self?.reachable && asked.missing > 0 && !asked.approved_by.some(one => one.peer === self.peer);
  const what = wish(asked, "actor", self?.peer);
  const ids = [asked, asked.replaces].filter(Boolean).map(one => make("div", {}, make("code", {}, one.peer)));
  const cells = [what, ids, asked.approved_by.map(one => one.actor).join(", "),
    asked.missing ? several(asked.missing, "more approval") : "a quorum, before and after the change",
    may_approve && button("Approve", `that ${what}`, () => approve(asked, self.peer))];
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
  const own_id = (await load("peers")).peers.find(one => one.self)?.peer;
  const self = group.members.find(one => one.peer === own_id);
  redraw(at("state"), group, () => [
    group.health && make("p", {id: "group-health", class: "bad", role: "status"}, `${group.health[0].toUpperCase()}${group.health.slice(1)}.`),
    make("p", {class: "soft"}, rule_text(group)),
    make("dl", {class: "tiles"}, tile("data type", group.type), tile("generation", group.generation), tile("members", group.members.length))]);
  redraw(at("members").querySelector("tbody"), [group.members, self], () => group.members.map(({actor, peer, reachable}) =>
    make("tr", {}, make("td", {}, peer === own_id ? `${actor} (this node)` : actor), make("td", {}, make("code", {}, peer)),
      make("td", reachable ? {} : {class: "bad"}, reachable ? "yes" : "no"))));
  redraw(at("requests").querySelector("tbody"), [group.requests, self], () => group.requests.length
    ? group.requests.map(asked => request_row(asked, self))
    : make("tr", {}, make("td", {colspan: 5, class: "soft"}, "No member asks for a change.")));
}
