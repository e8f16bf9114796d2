// SPDX-License-Identifier: BSD-3-Clause
// Opens the view that the address names: #/network/NODE, #/actors/ACTOR, #/traces?search=TEXT, #/traces/ID/SPAN,
// #/snapshots/ID, #/files/ADDRESS/PATH, #/overlay, #/chunks, #/insurance, #/lab or #/durable/KIND/KEY.
// Each view is a module with these exports:
//   topics            what it shows: network, actors, trace, snapshot, blocks, overlay or chunks
//   show(rest, query) is called when the address has changed, and returns the title
//   refresh(changed)  loads and draws what belongs to these topics
//   poll_ms           only if no event tells of its changes: how often it loads
import * as actors from "./actors.js";
import {is_recorded, load} from "./api.js";
import * as chunks from "./chunks.js";
import * as durable from "./durable.js";
import * as files from "./files.js";
import * as insurance from "./insurance.js";
import * as lab from "./lab.js";
import {keep_fresh, start} from "./live.js";
import * as network from "./network.js";
import * as overlay from "./overlay.js";
import * as snapshots from "./snapshots.js";
import {colour_of} from "./text.js";
import * as trace from "./trace.js";
import * as traces from "./traces.js";

const views = {network, actors, trace, traces, snapshots, files, overlay, chunks, insurance, durable, lab};

// Links that people wrote by hand may have no slash, or a "%" that means nothing.
function decoded(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

function open() {
  const [path, query] = location.hash.replace(/^#\/?/, "").split("?");
  const [name, ...rest] = path.split("/").map(decoded);
  const section = Object.hasOwn(views, name) && name !== "trace" && lab.has_view(name) ? name : "network";
  const view = section === "traces" && rest[0] ? "trace" : section;
  for (const element of document.querySelectorAll(".view"))
    element.hidden = element.id !== `${view}-view`;
  for (const link of document.querySelectorAll("nav a"))
    if (link.dataset.view === section)
      link.setAttribute("aria-current", "page");
    else
      link.removeAttribute("aria-current");
  document.title = `${views[view].show(rest, new URLSearchParams(query))} - troupe`;
  return views[view];
}

addEventListener("hashchange", () => keep_fresh(open()));
durable.offer_tab();

// The nodes get their colours in the same order, whichever view comes first.
const {nodes} = await load("network").catch(async error => {
  if (error.status === 404)
    await lab.open_served();
  return is_recorded() ? load("network") : {nodes: []};
});
for (const {node} of nodes)
  colour_of(node);
start(open());
