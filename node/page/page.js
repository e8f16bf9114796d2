// SPDX-License-Identifier: BSD-3-Clause
// Opens the view that the address names: #/network/NODE, #/actors/ACTOR, #/traces?search=TEXT, #/traces/ID/SPAN,
// #/snapshots/ID, #/files/ADDRESS/PATH, #/overlay, #/chunks, #/insurance, #/group, #/lab or #/durable/KIND/KEY.
// Each view is a module with these exports:
//   topics            what it shows: network, actors, trace, snapshot, blocks, overlay or chunks
//   show(rest, query) is called when the address has changed, and returns the title
//   refresh(changed)  loads and draws what belongs to these topics
//   poll_ms           only if no event tells of its changes: how often it loads
//   leave()           only if it has something to end: is called when the address names another view
import * as actors from "./actors.js";
import {is_recorded, load, load_if_there} from "./api.js";
import * as chunks from "./chunks.js";
import * as durable from "./durable.js";
import * as files from "./files.js";
import * as group from "./group.js";
import * as insurance from "./insurance.js";
import * as lab from "./lab.js";
import {keep_fresh} from "./live.js";
import * as network from "./network.js";
import * as overlay from "./overlay.js";
import * as snapshots from "./snapshots.js";
import {colour_of} from "./text.js";
import * as trace from "./trace.js";
import * as traces from "./traces.js";

const views = {network, actors, trace, traces, snapshots, files, overlay, chunks, insurance, group, durable, lab};
const views_of_peers = ["network", "snapshots", "files", "overlay", "chunks", "insurance", "group"];
/** False for a program with only durable actors. Its page has none of the views above. */
let has_peers = true;
/** The tab of a service is only there if the node has one of these routes. */
const routes_of_tabs = {traces: ["trace"], snapshots: ["snapshot"], files: ["blocks", "chunks"], overlay: ["overlay"], chunks: ["chunks"],
  insurance: ["insurance"], group: ["agreement"]};
let routes; // the paths of the node's OpenAPI document, once it has come
let durable_home; // the address on which the page opens if the program has durable actors
let open_view;

/** @param {string} name */
const has_view = name => Object.hasOwn(views, name) && name !== "trace" && lab.has_view(name) &&
                         (has_peers || is_recorded() || !views_of_peers.includes(name));

// Links that people wrote by hand may have no slash, or a "%" that means nothing.
function decoded(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

const names_no_view = () => ["", "#/"].includes(location.hash);

function draw_tabs() {
  for (const link of document.querySelectorAll("nav a")) {
    const name = link.hash.split("/")[1]; // on a worker, the tab of snapshots leads to the durable actors
    const lacks_service = routes && !is_recorded() && routes_of_tabs[name]?.every(route => !routes[`/api/v1/${route}`]);
    link.classList.toggle("absent", !has_view(link.dataset.view) || Boolean(lacks_service));
  }
}

function open() {
  if (names_no_view() && durable_home && !is_recorded())
    history.replaceState(null, "", durable_home);
  const [path, query] = location.hash.replace(/^#\/?/, "").split("?");
  const [name, ...rest] = path.split("/").map(decoded);
  const section = has_view(name) ? name : has_view("network") ? "network" : "durable";
  draw_tabs();
  const view = section === "traces" && rest[0] ? "trace" : section;
  for (const element of document.querySelectorAll(".view"))
    element.hidden = element.id !== `${view}-view`;
  for (const link of document.querySelectorAll("nav a"))
    if (link.dataset.view === section)
      link.setAttribute("aria-current", "page");
    else
      link.removeAttribute("aria-current");
  document.title = `${views[view].show(rest, new URLSearchParams(query))} - troupe`;
  if (open_view !== views[view])
    open_view?.leave?.();
  open_view = views[view];
  return open_view;
}

const offered = durable.offer_tab().then(home => {
  durable_home = home;
  draw_tabs();
});
load("openapi.json").then(({paths}) => {
  routes = paths;
  draw_tabs();
}, () => {}); // all tabs stay, and each view says if its service is missing

// The nodes get their colours in the same order, whichever view comes first.
const {nodes} = await load("network").catch(async error => {
  if (error.status === 404)
    await lab.open_served();
  return is_recorded() ? load("network") : {nodes: []};
});
for (const {node} of nodes)
  colour_of(node);
// Only a node without an address can be such a program, so no other node is asked.
if (nodes.length === 1 && nodes[0].address === "" && !is_recorded())
  has_peers = await load_if_there("snapshot").then(found => found !== undefined, () => true);
if (names_no_view())
  await offered;
addEventListener("hashchange", () => keep_fresh(open()));
keep_fresh(open());
