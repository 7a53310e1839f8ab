// Makes each table with `data-explore` interactive, whenever it enters the page. views/explorer.py writes that
// attribute, which says what adds up. The numbers come from the table itself, and its labels enter only as text.
//
// All that this adds lies in a shadow root, so story.js still sees the plain table.
// A selection is kept in the link's fragment, as in `#t1.by=sex&t1.off.shift=night&t1.chart=2`.

const MAX_GROUPS = 100; // that are drawn before the reader asks for all
const LINK_PAUSE = 200; // milliseconds; browsers limit how often a page may change its address
const KINDS = { count: "Count", sum: "Sum", mean: "Mean", rate: "Rate" };

const STYLE = `
:host { display: block; margin: 8px 0; scroll-margin-top: 96px; font: 14px/1.45 system-ui, sans-serif; --blue: var(--accent, #0969da); }
* { box-sizing: border-box; }
:focus-visible { outline: 3px solid var(--blue); outline-offset: -2px; }
p { margin: 8px 0; overflow-wrap: anywhere; }
small { font-size: 12px; font-weight: 400; color: var(--zkp-quiet); }
button, select { min-height: 36px; padding: 4px 10px; font: inherit; border: 1px solid #888a; border-radius: 6px; color: inherit; background: var(--zkp-back); }
button { color: var(--blue); cursor: pointer; }
select { display: block; width: 100%; font-size: 16px; text-overflow: ellipsis; }
summary { padding: 8px 2px; cursor: pointer; overflow-wrap: anywhere; }
.choices { display: flex; flex-wrap: wrap; gap: 8px; margin-bottom: 8px; }
.choices > label { flex: 1 1 10em; min-width: 0; font-size: 12px; color: var(--zkp-quiet); }
.choices select { color: var(--zkp-text); }
.filter { border-bottom: 1px solid #8884; }
.values, .actions { display: flex; flex-wrap: wrap; align-items: center; gap: 4px 8px; padding-bottom: 8px; }
.values label { display: flex; align-items: center; gap: 6px; min-height: 36px; padding: 0 6px; overflow-wrap: anywhere; }
input { flex: none; width: 18px; height: 18px; margin: 0; accent-color: var(--blue); }
.mark { padding: 1px 8px; border-radius: 10px; font-size: 12px; font-weight: 600; white-space: nowrap; }
.notice:not(:empty) { padding-left: 8px; border-left: 3px solid #bf8700; }
.notice:empty { margin: 0; }
.chart { display: grid; grid-template-columns: fit-content(38%) 1fr auto; align-items: center; gap: 3px 8px; margin: 10px 0; }
.chart > * { overflow-wrap: anywhere; }
.chart > b { grid-column: 1 / -1; margin-top: 4px; }
.bar > div { height: 16px; min-width: 1px; background: #2f81f7; print-color-adjust: exact; }
.number, td { text-align: right; font-variant-numeric: tabular-nums; white-space: nowrap; }
.scroll { overflow-x: auto; margin-bottom: 10px; }
table { border-collapse: collapse; }
th, td { padding: 4px 10px; border-bottom: 1px solid #8883; }
th { text-align: left; font-weight: 600; vertical-align: bottom; }
tr > :first-child { padding-left: 0; }
thead .number { white-space: normal; }
thead small { display: block; }
tfoot :is(th, td) { border-top: 2px solid #8886; font-weight: 600; }
::slotted(*) { max-height: 30em; }
@media (max-width: 480px) { table { font-size: 13px; } th, td { padding: 4px 5px; } }
@media print { .choices, .actions, button, .cells { display: none; } }`;

const sheet = new CSSStyleSheet();
sheet.replaceSync(STYLE);

// These outlive an explorer, since the check replaces the story while its reader explores it.
let selections = new URLSearchParams(location.hash.slice(1));
const openFolds = new Set();
let lastFocus = null; // { host, key }
let linkTimer;
let hasScrolled = false;
const explorers = new Map(); // by their hosts

function make(tag, properties, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children);
  return made;
}

// Right-to-left text in a label must not reorder what stands around it.
const isolated = (text) => make("bdi", {}, text === "" ? "(empty)" : text);
const counted = (count, noun) => `${count.toLocaleString("en-US")} ${noun}${Number(count) === 1 ? "" : "s"}`;

// A column's numbers as whole multiples of its last decimal, so that sums are exact. NaN is a sum without values.
function readNumbers(texts) {
  const parts = texts.map((text) => /^(-?\d+)(?:\.(\d+))?$/.exec(text === "NaN" ? "0" : text));
  if (parts.includes(null)) throw new Error("A cell is no number.");
  const decimals = parts.reduce((most, part) => Math.max(most, (part[2] ?? "").replace(/0+$/, "").length), 0);
  const units = parts.map(([, whole, fraction = ""]) => BigInt(whole + fraction.padEnd(decimals, "0").slice(0, decimals)));
  return { units, decimals };
}

// A column's values in their order, and the number of the value in each cell. The table's order stands, unless it is
// an inner column whose first group lacks some of its labels, so that those come late.
function readLabels(texts) {
  const values = [...new Set(texts)];
  const runs = texts.filter((text, row) => text !== texts[row - 1]);
  const isInner = runs.length > values.length && new Set(runs.slice(0, values.length)).size < values.length;
  const startOf = (value) => parseFloat(value.replace(/,(?=\d{3})/g, ""));
  if (isInner && values.every((value) => /^-?\d/.test(value))) values.sort((a, b) => startOf(a) - startOf(b) || a.localeCompare(b, "en", { numeric: true }));
  const numbers = new Map(values.map((value, number) => [value, number]));
  return { values, codes: texts.map((text) => numbers.get(text)) };
}

// The quotient of two BigInts. Halves are rounded away from 0.
function quotientText(dividend, divisor, decimals) {
  const size = ((dividend < 0n ? -dividend : dividend) * 10n ** BigInt(decimals) * 2n + divisor) / (2n * divisor);
  const digits = size.toString().padStart(decimals + 1, "0");
  const whole = digits.slice(0, digits.length - decimals).replace(/\B(?=(\d{3})+$)/g, ",");
  return `${dividend < 0n && size > 0n ? "-" : ""}${whole}${decimals > 0 ? `.${digits.slice(-decimals)}` : ""}`;
}

// The cells of a table, and the arithmetic on them.
class Cells {
  constructor(host) {
    Object.assign(this, JSON.parse(host.dataset.explore));
    const rows = [...host.querySelector("tbody").rows].map((row) => [...row.cells]);
    const textsOf = (column) => rows.map((row) => row[column].textContent);
    this.count = rows.length;
    this.labels = this.labels.map((column) => ({ name: this.names[column], ...readLabels(textsOf(column)) }));
    const totals = this.figures.filter((figure) => figure.divisor === null);
    this.columns = new Map(totals.map(({ column }) => [column, readNumbers(textsOf(column))]));
    this.whole = this.group([], new Map()).total;
    this.figures = this.figures.map((figure) => ({ ...figure, decimals: this.decimalsOf(figure) }));
  }

  // Each cell may be rounded, so a sum of 2,000 cells has four decimals fewer. A mean has about four digits.
  decimalsOf({ kind, column, divisor }) {
    const { units, decimals } = this.columns.get(column);
    if (kind === "count" || kind === "sum") return Math.min(decimals, this.cellDecimals - Math.ceil(Math.log10(this.count)));
    const size = units.reduce((sum, unit) => sum + Math.abs(Number(unit)), 0) / 10 ** decimals;
    const usual = (size / Number(this.whole.sums.get(divisor))) * (kind === "rate" ? 100 : 1);
    const digits = (kind === "rate" ? 2 : 3) - Math.floor(Math.log10(usual || 1));
    return Math.max(kind === "rate" ? 1 : 0, Math.min(digits, kind === "rate" ? 4 : this.cellDecimals));
  }

  // The groups by some labels in their order, and their total. `off` has the values of each label that are left out.
  group(keys, off) {
    const empty = (codes) => ({ codes, cells: 0, sums: new Map([...this.columns.keys()].map((column) => [column, 0n])) });
    const groups = new Map();
    const total = empty([]);
    const filters = [...off];
    for (let cell = 0; cell < this.count; cell++) {
      if (filters.some(([label, values]) => values.has(label.values[label.codes[cell]]))) continue;
      const place = keys.reduce((before, label) => before * label.values.length + label.codes[cell], 0);
      if (!groups.has(place)) groups.set(place, empty(keys.map((label) => label.codes[cell])));
      for (const group of [groups.get(place), total]) {
        group.cells++;
        for (const [column, { units }] of this.columns) group.sums.set(column, group.sums.get(column) + units[cell]);
      }
    }
    return { groups: [...groups].sort(([a], [b]) => a - b).map(([, group]) => group), total };
  }

  // A figure of a group, as a number for the chart and as text. A quotient without rows has no value.
  figure({ kind, column, divisor, decimals }, { sums }) {
    const dividend = sums.get(column) * (kind === "rate" ? 100n : 1n);
    const unit = 10n ** BigInt(this.columns.get(column).decimals) * (divisor === null ? 1n : sums.get(divisor));
    if (unit === 0n) return { value: 0, text: "–" };
    return { value: Number(dividend) / Number(unit), text: quotientText(dividend, unit, decimals) + (kind === "rate" ? "%" : "") };
  }

  formula({ column, divisor }) {
    return divisor === null ? this.names[column] : `${this.names[column]} ÷ ${this.names[divisor]}`;
  }
}

class Explorer {
  constructor(host, number) {
    this.host = host;
    this.prefix = `t${number}.`;
    this.cells = new Cells(host);
    this.controls = new Map(); // by their keys
    this.filters = this.cells.labels.map((label) => this.filter(label));
    const labels = this.cells.labels.map((label, place) => [place, label.name]);
    const figures = this.cells.figures.map((figure, place) => [place, `${KINDS[figure.kind]}: ${this.cells.formula(figure)}`]);
    this.choices = [
      this.choice("Group by", [[-1, "(nothing)"], ...labels]),
      this.choice("Then by", [[-1, "(nothing)"], ...labels]),
      this.choice("Chart", figures),
    ];
    this.status = make("p", { className: "status", role: "status" });
    this.notice = make("p", { className: "notice", role: "status" });
    this.results = make("div", {});
    this.showAll = this.button("all groups", "", () => {
      this.draw(Infinity);
      this.results.querySelector(".scroll").focus({ preventScroll: true });
    });
    const actions = [this.button("link", "Copy a link to this selection", () => this.copyLink()), this.button("reset", "Reset", () => this.reset())];
    const root = host.attachShadow({ mode: "open" });
    root.adoptedStyleSheets = [sheet];
    root.append(
      make("section", { ariaLabel: "Explore this table" },
        make("div", { className: "choices" }, ...this.choices.map((select) => select.parentNode)),
        ...this.filters.map((filter) => filter.fold),
        this.status,
        this.results,
        make("div", { className: "actions" }, this.showAll, ...actions),
        this.notice,
        this.fold("cells", "cells", `The table's ${counted(this.cells.count, "cell")}`, make("slot", {})),
      ),
    );
    root.addEventListener("change", () => this.change());
    this.restore();
  }

  control(key, made) {
    this.controls.set(this.prefix + key, made);
    made.onfocus = () => (lastFocus = { host: this.host, key: this.prefix + key });
    return made;
  }

  button(key, text, onclick) {
    return this.control(key, make("button", { type: "button", onclick }, text));
  }

  choice(text, options) {
    const select = this.control(text, make("select", {}, ...options.map(([value, name]) => make("option", { value }, name))));
    make("label", {}, text, select);
    return select;
  }

  fold(key, className, heading, content) {
    const name = this.prefix + key;
    const fold = make("details", { className, open: openFolds.has(name) }, this.control(key, make("summary", {}, heading)), content);
    fold.ontoggle = () => (fold.open ? openFolds.add(name) : openFolds.delete(name));
    return fold;
  }

  filter(label) {
    const key = `filter ${label.name}`;
    const boxes = label.values.map((value, number) => this.control(`${key} ${number}`, make("input", { type: "checkbox", value })));
    const setAll = (checked) => () => {
      for (const box of boxes) box.checked = checked;
      this.change();
    };
    const values = make("div", { className: "values", role: "group", ariaLabel: label.name },
      ...boxes.map((box, number) => make("label", {}, box, isolated(label.values[number]))),
      this.button(`${key} all`, "All", setAll(true)),
      this.button(`${key} none`, "None", setAll(false)),
    );
    const words = make("span", {});
    return { label, boxes, words, fold: this.fold(key, "filter", make("span", {}, make("b", {}, isolated(label.name)), ": ", words), values) };
  }

  ownParameters() {
    return [...selections].filter(([name]) => name.startsWith(this.prefix));
  }

  // Sets the controls from the link, and says if it is about other labels, as that of an earlier edition may be.
  restore() {
    const { labels, figures } = this.cells;
    const keys = selections.has(`${this.prefix}by`) ? selections.getAll(`${this.prefix}by`) : [labels[0].name];
    for (const level of [0, 1]) this.choices[level].value = labels.findIndex((label) => label.name === keys[level]);
    const usual = Math.max(figures.findIndex((figure) => figure.divisor !== null), 0);
    const chart = selections.get(`${this.prefix}chart`);
    this.choices[2].value = figures.some((_, place) => String(place) === chart) ? chart : usual;
    for (const { label, boxes } of this.filters) {
      const off = new Set(selections.getAll(`${this.prefix}off.${label.name}`));
      boxes.forEach((box, number) => (box.checked = !off.has(label.values[number])));
    }
    const known = new Set(this.selection().map((pair) => JSON.stringify(pair)));
    const isWhole = this.ownParameters().every((pair) => known.has(JSON.stringify(pair)));
    this.notice.textContent = isWhole ? "" : "The link names a column or a value that this table lacks, so you see another selection.";
    this.draw();
  }

  keys() {
    return [...new Set(this.choices.slice(0, 2).map((select) => this.cells.labels[select.value]))].filter(Boolean);
  }

  off() {
    return new Map(this.filters.map(({ label, boxes }) => [label, new Set(label.values.filter((_, number) => !boxes[number].checked))]));
  }

  // The state of the controls, as the parameters of a link.
  selection() {
    const keys = this.keys().map((label) => label.name);
    const pairs = [...(keys.length > 0 ? keys : [""]).map((name) => ["by", name]), ["chart", this.choices[2].value]];
    for (const [label, values] of this.off()) for (const value of values) pairs.push([`off.${label.name}`, value]);
    return pairs.map(([name, value]) => [this.prefix + name, value]);
  }

  keep(pairs) {
    selections = new URLSearchParams([...[...selections].filter(([name]) => !name.startsWith(this.prefix)), ...pairs]);
    clearTimeout(linkTimer);
    linkTimer = setTimeout(writeLink, LINK_PAUSE);
  }

  change() {
    this.keep(this.selection());
    this.notice.textContent = "";
    this.draw();
  }

  reset() {
    this.keep([]);
    this.restore();
  }

  async copyLink() {
    this.keep(this.selection());
    writeLink();
    try {
      await navigator.clipboard.writeText(location.href);
      this.notice.textContent = "The link is copied.";
    } catch {
      this.notice.textContent = `Copy this link: ${location.href}`;
    }
  }

  draw(limit = MAX_GROUPS) {
    const keys = this.keys();
    const off = this.off();
    const { groups, total } = this.cells.group(keys, off);
    for (const { label, words } of this.filters) words.replaceChildren(...filterWords(label.values, off.get(label)));
    this.status.replaceChildren(...this.mark(), this.basis(total));
    const drawn = groups.slice(0, limit);
    this.results.replaceChildren(...(groups.length > 0 ? [this.chart(keys, drawn), this.table(keys, drawn, total)] : []));
    this.showAll.hidden = drawn.length === groups.length;
    this.showAll.textContent = `Show all ${counted(groups.length, "group")}, not only the first ${limit}`;
  }

  // What is computed here is as good as the table, so it has the table's mark.
  mark() {
    const mark = this.host.closest(".zkp-shown")?.querySelector("mark[class^=zkp-is-]");
    if (!mark) return [];
    const copy = make("span", { className: "mark" }, mark.textContent);
    const { color, backgroundColor } = getComputedStyle(mark);
    Object.assign(copy.style, { color, backgroundColor });
    return [copy, " "];
  }

  basis(total) {
    const { whole, base, names, countsAll, sources, sourceRows } = this.cells;
    const rows = whole.sums.get(base);
    const counting = countsAll ? "its" : "the";
    const unit = counted(rows, "row") + (countsAll ? "" : ` that “${names[base]}” counts`);
    const selected = `Your browser added up ${total.cells.toLocaleString("en-US")} of the table's ${counted(whole.cells, "cell")}, with ${total.sums.get(base).toLocaleString("en-US")} of ${counting} ${unit}.`;
    const source = sources.map((name) => `“${name}”`).join(" and ");
    if (sourceRows === null) return `${selected} How many rows of ${source} the table leaves out is not known.`;
    const missing = BigInt(sourceRows) - rows;
    return `${selected} ${countsAll ? "The table" : "That count"} leaves out ${missing === 0n ? "none" : missing.toLocaleString("en-US")} of the ${counted(sourceRows, "row")} of ${source}.`;
  }

  // Bars from 0. The table has the same figures for a screen reader.
  chart(keys, groups) {
    const figure = this.cells.figures[this.choices[2].value];
    const title = `${KINDS[figure.kind]}: ${this.cells.formula(figure)}`;
    const points = groups.map((group) => this.cells.figure(figure, group));
    const low = points.reduce((least, { value }) => Math.min(least, value), 0);
    const span = points.reduce((most, { value }) => Math.max(most, value), 0) - low || 1;
    const chart = make("div", { className: "chart", role: "img", ariaLabel: `Bar chart. ${title}` }, make("b", {}, make("small", {}, title)));
    groups.forEach(({ codes }, number) => {
      if (keys.length > 1 && codes[0] !== groups[number - 1]?.codes[0]) chart.append(make("b", {}, isolated(keys[0].values[codes[0]])));
      const { value, text } = points[number];
      const bar = make("div", { hidden: text === "–" });
      Object.assign(bar.style, { marginLeft: `${(100 * (Math.min(value, 0) - low)) / span}%`, width: `${(100 * Math.abs(value)) / span}%` });
      chart.append(isolated(keys.at(-1)?.values[codes.at(-1)] ?? "All selected"), make("div", { className: "bar" }, bar), make("span", { className: "number" }, text));
    });
    return chart;
  }

  table(keys, groups, total) {
    const { figures } = this.cells;
    const numbers = (group) => figures.map((figure) => make("td", {}, this.cells.figure(figure, group).text));
    const head = make("tr", {},
      ...(keys.length > 0 ? keys.map((label) => make("th", { scope: "col" }, isolated(label.name))) : [make("td", {})]),
      ...figures.map((figure) => make("th", { scope: "col", className: "number" }, make("small", {}, KINDS[figure.kind]), " ", isolated(this.cells.formula(figure)))),
    );
    const rows = (keys.length > 0 ? groups : []).map((group) =>
      make("tr", {}, ...keys.map((label, level) => make("th", { scope: "row" }, isolated(label.values[group.codes[level]]))), ...numbers(group)),
    );
    const foot = make("tr", {}, make("th", { scope: "row", colSpan: Math.max(keys.length, 1) }, "All selected"), ...numbers(total));
    const table = make("table", {}, make("thead", {}, head), make("tbody", {}, ...rows), make("tfoot", {}, foot));
    return this.control("table", make("div", { className: "scroll", tabIndex: 0, role: "group", ariaLabel: "The selection as a table" }, table));
  }
}

// Such as "without night", whichever list is shorter.
function filterWords(values, off) {
  if (off.size === 0) return [`all ${values.length}`];
  if (off.size === values.length) return ["none"];
  const isOnly = 2 * off.size >= values.length;
  const named = values.filter((value) => off.has(value) !== isOnly);
  return [isOnly ? "only " : "without ", ...named.flatMap((value, number) => [number > 0 ? ", " : "", isolated(value)])];
}

// Other parameters of the fragment stay as they are. Assigning `location.hash` would have a register's page reload.
function writeLink() {
  clearTimeout(linkTimer);
  const others = location.hash.slice(1).split("&").filter((part) => part !== "" && !/^t\d+\./.test(part));
  const own = new URLSearchParams([...selections].filter(([name]) => /^t\d+\./.test(name))).toString();
  const address = new URL(location.href);
  address.hash = [...others, own].filter(Boolean).join("&");
  history.replaceState(history.state, "", address);
}

function attachAll() {
  for (const host of explorers.keys()) if (!host.isConnected) explorers.delete(host);
  for (const host of document.querySelectorAll("div[data-explore]")) {
    if (explorers.has(host) || host.shadowRoot) continue;
    const siblings = [...(host.closest(".zkp-notebook") ?? document).querySelectorAll("div[data-explore]")];
    let explorer = null;
    try {
      explorer = new Explorer(host, siblings.indexOf(host) + 1);
    } catch (error) {
      console.warn(`A table stays plain: ${error.message}`);
    }
    explorers.set(host, explorer);
    if (lastFocus && !lastFocus.host.isConnected && document.activeElement === document.body) {
      explorer?.controls.get(lastFocus.key)?.focus({ preventScroll: true });
    }
    if (!hasScrolled && !linkTimer && explorer?.ownParameters().length > 0) {
      hasScrolled = true;
      host.scrollIntoView();
    }
  }
}

addEventListener("hashchange", () => {
  selections = new URLSearchParams(location.hash.slice(1));
  for (const explorer of explorers.values()) explorer?.restore();
});
new MutationObserver(attachAll).observe(document.body, { childList: true, subtree: true });
attachAll();
