// SPDX-License-Identifier: BSD-3-Clause
// Makes and updates elements. What comes from the node is always inserted as text, never as markup.

/** An element with these attributes and children. Strings become text, and functions handle events. */
export function make(name, attributes = {}, ...children) {
  const element = document.createElement(name);
  for (const [key, value] of Object.entries(attributes))
    if (typeof value === "function")
      element.addEventListener(key, value);
    else if (value !== undefined && value !== false)
      element.setAttribute(key, value);
  element.append(...children.flat().filter(child => child !== undefined && child !== false));
  return element;
}

const drawn = new WeakMap();

/** Replaces the children of `place`, but only if `data` has changed, so that focus and selection stay. */
export function redraw(place, data, children) {
  const key = JSON.stringify(data);
  if (drawn.get(place) === key)
    return;
  drawn.set(place, key);
  const focused = place.contains(document.activeElement) ? document.activeElement.textContent : undefined;
  place.replaceChildren(...[children()].flat().filter(Boolean));
  if (focused !== undefined)
    [...place.querySelectorAll("a, button")].find(each => each.textContent === focused)?.focus({preventScroll: true});
}

/** A list of names and values; those without a value are left out. */
export function facts(rows) {
  return make("dl", {class: "facts"}, rows.filter(([, value]) => value !== undefined && value !== "")
    .map(([name, value]) => make("div", {}, make("dt", {}, name), make("dd", {}, value))));
}

export function tile(name, value, state = "") {
  return make("div", {class: state}, make("dt", {}, name), make("dd", {}, value));
}

/** A button in a list. `of` is hidden and tells those with the same name apart, so that `redraw` returns the focus to the right one. */
export function button(name, of, act) {
  return make("button", {type: "button", "aria-label": `${name} ${of}`, click: act}, name, make("span", {hidden: ""}, of));
}

/** Shows in `place` what `find` returns for the text in the form, or why it failed, unless there is a later search by then. */
export function search_form(form, place, find) {
  let searches = 0;
  form.addEventListener("submit", async event => {
    event.preventDefault();
    const number = ++searches;
    place.textContent = "Looking..";
    const answer = await find(form.querySelector("input").value.trim()).catch(error => error.message);
    if (number === searches)
      place.replaceChildren(...[answer].flat());
  });
}

/** The arrow keys, Home and End move the focus in a list of links. */
export function arrow_keys(list) {
  list.addEventListener("keydown", event => {
    const links = [...list.querySelectorAll("a")], at = links.indexOf(document.activeElement);
    const to = {ArrowDown: at + 1, ArrowUp: at - 1, Home: 0, End: links.length - 1}[event.key];
    if (to === undefined || at < 0 || event.ctrlKey || event.altKey || event.metaKey)
      return;
    event.preventDefault();
    links[Math.max(0, Math.min(to, links.length - 1))].focus();
  });
}
