// Draws a receipt that was checked: a card, and the page of a file. The JSON is that of `receipt_view` in receiptview.py.
// The JupyterLab extension and the page of `zkp page` both use this. Nothing that a receipt says is ever read as HTML.

/** Appends an element; `text` enters as text. */
export function add(parent, tag, text, className) {
  const made = parent.appendChild(document.createElement(tag));
  if (text !== undefined) made.textContent = text;
  if (className !== undefined) made.className = className;
  return made;
}

/** Appends an element tree of markup.py. Its strings enter as text. */
export function build(parent, markup) {
  if (typeof markup === "string") return parent.append(markup);
  const [tag, attributes, children] = markup;
  const namespace = tag === "math" ? "http://www.w3.org/1998/Math/MathML" : (parent.namespaceURI ?? "http://www.w3.org/1999/xhtml");
  const made = parent.appendChild(document.createElementNS(namespace, tag));
  for (const [name, value] of Object.entries(attributes)) made.setAttribute(name, value);
  for (const child of children) build(made, child);
}

/** Appends an element with a sentence whose fenced names are code, as `prose` in markup.py does. */
export function prose(parent, tag, text, className) {
  const made = add(parent, tag, undefined, className);
  let end = 0;
  for (const found of text.matchAll(/`([^`]*)`|(?<!\w)(?:'(?:\\.|[^'\\])*'|"(?:\\.|[^"\\])*")/g)) {
    if (found[1] === undefined) continue;
    made.append(text.slice(end, found.index));
    add(made, "code", found[1]);
    end = found.index + found[0].length;
  }
  made.append(text.slice(end));
  return made;
}

/** Appends a table whose first column names its rows. */
function table(parent, caption, rows, heads = []) {
  const made = add(parent, "table");
  prose(made, "caption", caption);
  if (heads.length > 0) {
    const row = add(add(made, "thead"), "tr");
    for (const head of heads) add(row, "th", head).scope = "col";
  }
  const body = add(made, "tbody");
  for (const [first = "", ...others] of rows) {
    const row = add(body, "tr");
    add(row, "th", first).scope = "row";
    for (const cell of others) (first === "code" ? add : prose)(row, "td", cell);
  }
  return made;
}

/** Status, headline, figures, who checked. */
function head(parent, shown) {
  parent.replaceChildren();
  const card = add(parent, "div", undefined, "zkp-card");
  card.setAttribute("role", "group");
  card.setAttribute("aria-label", "Receipt");
  const line = add(card, "p", undefined, "zkp-line");
  if (shown.kind === "checking") {
    card.setAttribute("aria-busy", "true");
    badge(line, "unchecked", "…", "being checked");
  } else if (shown.kind === "unchecked") {
    badge(line, "unchecked", "?", "not checked");
    add(line, "span", shown.why);
    if (shown.claim !== "") prose(card, "p", `It claims, unchecked: ${shown.claim}`);
    add(card, "p", "Check it with “zkp verify FILE” on a machine with zkp-nb.", "zkp-quiet");
  } else {
    const { grade, tone, shape, label, summary, warnings, checked_by: by } = shown.view;
    badge(line, grade, shape, label).classList.add(`zkp-${tone}`);
    build(line, summary.headline);
    build(card, summary.body);
    for (const warning of warnings) prose(card, "p", warning, "zkp-warning");
    if (grade !== "unchecked") add(card, "p", `Checked just now by ${by}.`, "zkp-quiet");
  }
  return card;
}

/** Appends a status as a shape and words. */
export function badge(line, status, shape, word) {
  const made = add(line, "span", undefined, `zkp-badge zkp-${status}`);
  add(made, "span", shape).setAttribute("aria-hidden", "true");
  made.append(` ${word}`);
  return made;
}

/** Replaces what `parent` holds by a receipt's card: the head, how far to trust it, and all else, folded unless `whole`. */
export function receiptCard(parent, shown, whole = false) {
  const card = head(parent, shown);
  if (shown.kind === "checked") {
    for (const sentence of [...shown.view.trust, ...(shown.view.next ?? [])]) prose(card, "p", sentence, "zkp-quiet");
    const more = whole ? card : add(card, "details");
    if (!whole) add(more, "summary", "Details");
    details(more, shown.view);
  }
  return card;
}

/** All that a receipt says, and what was checked. */
function details(card, view) {
  if (view.ok) {
    const { results = [], datasets = [], disclosed = [], facts = [] } = view;
    if (!view.summary.complete) {
      prose(card, "p", view.sentence, "zkp-sentence");
      table(add(add(card, "details"), "summary", "Results by name").parentNode, "Results", results, ["Name", "Value"]);
    }
    for (const dataset of datasets) {
      table(card, `Table ${dataset.name}, ${dataset.rows} rows`, columnRows(dataset), ["Column", "Type"]);
      add(card, "p", `Dataset id ${dataset.id}`, "zkp-quiet");
    }
    if (disclosed.length > 0) table(card, "What this receipt discloses", disclosed);
    table(card, "Receipt and log", facts);
  }
  table(card, "Checks", view.checks, ["Check", "Result", "What was seen"]);
}

/** The rows that list a table's columns, the last one saying how many are left out. */
function columnRows({ columns, more }) {
  return more > 0 ? [...columns, ["…", `and ${more.toLocaleString("en")} more`]] : columns;
}
