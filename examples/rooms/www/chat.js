// SPDX-License-Identifier: BSD-3-Clause
// The page of the chat. It shows the log `lines` of one room, and sends what the user types (docs/guides/browsers.md).
import {connect} from "/api/v1/troupe.js";

const LINES_MAX = 1000; // a page that stays open for weeks must not grow for ever
const PAGE_LINES = 100;
const OUTBOX_MAX = 100;
const PATIENT = {timeoutMs: 3_600_000}; // a line that was typed in a tunnel should still arrive
const STATES = {connecting: "connecting…", open: "connected", closed: "logged out"};

const element = (id) => document.getElementById(id);
const input = (id) => /** @type {HTMLInputElement} */ (element(id));

function newItem(className, caption, text) {
  const item = Object.assign(document.createElement("li"), {className});
  // Names and lines come from strangers, so they must never be parsed as HTML.
  item.append(
    Object.assign(document.createElement("small"), {textContent: caption}),
    Object.assign(document.createElement("p"), {textContent: text, dir: "auto"}),
  );
  return item;
}

function addItem(list, item) {
  const scroller = element("scroller");
  const wasAtEnd = scroller.scrollHeight - scroller.scrollTop - scroller.clientHeight < 40;
  element(list).append(item);
  // Somebody who has scrolled up may be reading the oldest lines.
  while (element(list).childElementCount > (wasAtEnd ? 1 : 10) * LINES_MAX) element(list).firstElementChild.remove();
  if (wasAtEnd || list === "outbox") scroller.scrollTop = scroller.scrollHeight;
  return item;
}

function showState(state, why) {
  const before = element("state").className;
  if (before === "open" && state === "connecting") addItem("lines", newItem("note", "", "The connection broke"));
  Object.assign(element("state"), {className: state, textContent: STATES[state], title: why?.message ?? ""});
}

function showLogin(isShown) {
  element("login").hidden = !isShown;
  element("say").hidden = element("leave").hidden = isShown;
  element(isShown ? "token" : "text").focus();
}

/**
 * Sends each line after the one before has its answer, as concurrent calls can overtake each other. The tab stores its
 * unsent lines with their idempotency keys, so after a reload each of them still appears once.
 */
function sendTypedLines(room, name, joined, place) {
  const {draft = "", lines = []} = JSON.parse(sessionStorage.getItem(place) ?? "{}");
  const unsent = new Set(lines);
  const store = () => sessionStorage.setItem(place, JSON.stringify({draft: input("text").value, lines: [...unsent]}));
  let previous = joined.catch(() => {});
  const send = (line) => {
    const item = addItem("outbox", newItem("waiting", "sending…", line.text));
    previous = previous.then(async () => {
      try {
        if (Date.now() > line.until) throw new Error("it is too old");
        await room.call("Say", {name, text: line.text}, {timeoutMs: line.until - Date.now(), idempotencyKey: line.key});
        item.remove(); // the line comes back through the log, at the place where everybody sees it
      } catch (error) {
        item.className = "failed";
        const isKept = error.status === 0 || error.status === 401;
        const isDoubtful = error.may_have_happened || lines.includes(line); // it may have been sent before the reload
        item.firstChild.textContent = `${isKept ? "Waits for your next login" : isDoubtful ? "Perhaps not sent" : "Not sent"}: ${error.message}`;
        if (isKept) return;
      }
      unsent.delete(line);
      store();
    });
  };
  input("text").value = draft;
  input("text").oninput = store;
  lines.forEach(send);
  element("say").onsubmit = (event) => {
    event.preventDefault();
    const text = input("text").value.trim();
    if (!text || unsent.size >= OUTBOX_MAX) return;
    input("text").value = "";
    const line = {text, key: crypto.getRandomValues(new Uint32Array(4)).join("-"), until: Date.now() + PATIENT.timeoutMs};
    unsent.add(line);
    store();
    send(line);
  };
}

async function showLines(room, name) {
  const itemOf = (line, number) => {
    const item = newItem(line.name === name ? "mine" : "", `${number} · ${line.name}`, line.text);
    return Object.assign(item, {value: number});
  };
  const oldest = () => /** @type {HTMLLIElement} */ (document.querySelector("#lines li[value]"))?.value ?? 1;
  let first = 1; // of the log, which drops its oldest lines
  const offerOlder = () => (element("older").hidden = oldest() <= first);
  element("older").onclick = async () => {
    const before = oldest(), after = Math.max(0, before - 1 - PAGE_LINES), older = [];
    Object.assign(element("older"), {disabled: true, textContent: "Loading…"});
    let label = "Show older lines";
    try {
      for (let page, next = String(after); !page || (page.entries.length && older.at(-1).number < before - 1); next = page.next) {
        page = await room.read("lines", {after: next, limit: PAGE_LINES}); // a page of long lines has fewer
        older.push(...page.entries);
        first = page.first;
      }
      const scroller = element("scroller"), fromEnd = scroller.scrollHeight - scroller.scrollTop;
      if (oldest() === before) element("lines").prepend(...older.filter(({number}) => number < before).map(({value, number}) => itemOf(value, number)));
      offerOlder();
      scroller.scrollTop = scroller.scrollHeight - fromEnd;
    } catch (error) {
      label = `Try again (${error.message})`;
    }
    Object.assign(element("older"), {disabled: false, textContent: label});
  };
  // All lines come through the reader, so it notices each gap between them.
  const {last} = await room.read("lines", {limit: 1, ...PATIENT});
  await room.follow("lines", {
    after: Math.max(0, last - PAGE_LINES),
    onEntry(line, {number}) {
      addItem("lines", itemOf(line, number));
      offerOlder();
    },
    onReset(number) {
      first = number;
      element("lines").replaceChildren(newItem("note", "", "Earlier lines are gone"));
      offerOlder();
      room.call("Join", {name}, PATIENT).catch(() => {}); // the room may have been deleted, with its members
    },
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
  element("older").hidden = true;
  let hasLeft = false;
  element("leave").onclick = () => {
    hasLeft = !document.querySelector(".waiting") || confirm("Leave, and drop the lines that are not sent yet?");
    if (hasLeft) client.close();
  };
  showState("connecting");
  showLogin(false);
  try {
    const joined = room.call("Join", {name}, PATIENT);
    sendTypedLines(room, name, joined, JSON.stringify([name, key]));
    await joined;
    await showLines(room, name);
  } catch (error) {
    element("problem").textContent = error.message;
  }
  client.close();
  if (hasLeft) { // the next user of this tab must not read any line
    sessionStorage.clear();
    for (const id of ["lines", "outbox"]) element(id).replaceChildren();
    input("text").value = "";
    element("older").hidden = true;
  }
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
