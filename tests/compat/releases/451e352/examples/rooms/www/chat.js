// SPDX-License-Identifier: BSD-3-Clause
// The page of the chat. It shows the log `lines` of one room, and sends what the user types (docs/guides/browsers.md).
import {connect} from "/api/v1/troupe.js";

const LINES_MAX = 1000; // a page that stays open for weeks must not grow for ever
const OUTBOX_MAX = 100;
const PATIENT = {timeoutMs: 3_600_000}; // a line that was typed in a tunnel should still arrive
const STATES = {connecting: "connecting…", open: "connected", closed: "logged out"};

const element = (id) => document.getElementById(id);
const input = (id) => /** @type {HTMLInputElement} */ (element(id));

function addItem(list, className, caption, text) {
  const scroller = element("scroller");
  const wasAtEnd = scroller.scrollHeight - scroller.scrollTop - scroller.clientHeight < 40;
  const item = Object.assign(document.createElement("li"), {className});
  // Names and lines come from strangers, so they must never be parsed as HTML.
  item.append(
    Object.assign(document.createElement("small"), {textContent: caption}),
    Object.assign(document.createElement("p"), {textContent: text, dir: "auto"}),
  );
  element(list).append(item);
  if (element(list).childElementCount > LINES_MAX) element(list).firstElementChild.remove();
  if (wasAtEnd || list === "outbox") scroller.scrollTop = scroller.scrollHeight;
  return item;
}

function showState(state, why) {
  const before = element("state").className;
  if (before === "open" && state === "connecting") addItem("lines", "note", "", "The connection broke");
  Object.assign(element("state"), {className: state, textContent: STATES[state], title: why?.message ?? ""});
}

function showLogin(isShown) {
  element("login").hidden = !isShown;
  element("say").hidden = element("leave").hidden = isShown;
  element(isShown ? "token" : "text").focus();
}

/** Sends each line after the one before has its answer, as concurrent calls can overtake each other. */
function sendTypedLines(room, name, joined) {
  let previous = joined.catch(() => {});
  element("say").onsubmit = (event) => {
    event.preventDefault();
    const text = input("text").value.trim();
    if (!text || document.querySelectorAll(".waiting").length >= OUTBOX_MAX) return;
    input("text").value = "";
    const item = addItem("outbox", "waiting", "sending…", text);
    previous = previous.then(async () => {
      try {
        await room.call("Say", {name, text}, PATIENT);
        item.remove(); // the line comes back through the log, at the place where everybody sees it
      } catch (error) {
        item.className = "failed";
        item.firstChild.textContent = `${error.may_have_happened ? "Perhaps not sent" : "Not sent"}: ${error.message}`;
      }
    });
  };
}

async function showLines(room, name) {
  const show = (line, number) => addItem("lines", line.name === name ? "mine" : "", `${number} · ${line.name}`, line.text);
  // Both `lines` and `last` come from one turn, so no line can fall between Recent and the reader.
  const {lines, last} = await room.call("Recent", {count: 100}, PATIENT);
  lines.forEach((line, index) => show(line, last - lines.length + 1 + index));
  await room.follow("lines", {
    after: last,
    onEntry: (line, {number}) => show(line, number),
    onReset: () => element("lines").replaceChildren(),
  });
}

/** Returns when the user has left, or has to log in again. */
async function chat(key, token) {
  history.replaceState(null, "", `#${new URLSearchParams({room: key})}`); // a copied address must not have the token
  sessionStorage.setItem("token", token);
  const client = connect({token, onState: showState});
  const room = client.at("room", key);
  const name = client.subject;
  document.title = element("title").textContent = `# ${key}`;
  element("me").textContent = name ?? "";
  for (const id of ["lines", "outbox", "problem"]) element(id).replaceChildren();
  element("leave").onclick = () => client.close();
  showState("connecting");
  showLogin(false);
  try {
    const joined = room.call("Join", {name}, PATIENT);
    sendTypedLines(room, name, joined);
    await joined;
    await showLines(room, name);
  } catch (error) {
    element("problem").textContent = error.message;
  }
  client.close();
  sessionStorage.removeItem("token");
  showLogin(true);
}

element("login").onsubmit = (event) => {
  event.preventDefault();
  chat(input("room").value, input("token").value.trim());
  input("token").value = "";
};
addEventListener("hashchange", () => location.reload());

const fragment = new URLSearchParams(location.hash.slice(1));
const token = fragment.get("token") ?? sessionStorage.getItem("token");
input("room").value = fragment.get("room") || "lobby";
if (token) chat(input("room").value, token);
else showLogin(true);
