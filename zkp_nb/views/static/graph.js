// Shows a graph: the picture that the kernel drew, with search, arrow keys, details, and the way of a column.
//
//   const shown = showGraph(element, graph, { saveReceipt: (entry) => ..., goToCell: (id) => ..., showWhole: (isWanted) => ... });
//   shown.update(graph);   // from then on
//   shown.remove();
//
// The JSON is that of `graph_json` in graphview.py. The widget below, the side panel of the JupyterLab extension and
// the verifier page all use this. Text from the kernel enters the page as text only; the picture is parsed as XML,
// and was escaped where it was made.

const WIDE = 640; // as in picture.py
const BESIDE = 920; // the least width with the details beside the picture
const MAX_LISTED = 40;
const MARGIN = 60; // pixels around the view
const LETTER = 7.4; // pixels of a bold letter in the picture

export function showGraph(element, graph, { saveReceipt, goToCell, showWhole, hasCells = () => true } = {}) {
  const frame = add(element, "div", "zkp-graph-frame");
  const tools = add(frame, "div", "zkp-graph-tools");
  const search = add(tools, "input");
  Object.assign(search, { type: "search", placeholder: "Find a frame or column", ariaLabel: "Find a frame, step or column" });
  const found = add(tools, "span");
  found.setAttribute("aria-live", "polite");
  const legend = add(frame, "div", "zkp-graph-legend");
  const box = add(frame, "div", "zkp-graph-box");
  const panel = add(frame, "div", "zkp-graph-panel");
  panel.setAttribute("role", "region");
  panel.setAttribute("aria-label", "About the chosen frame");
  panel.tabIndex = -1;
  const news = add(element, "div", "zkp-graph-news");
  news.setAttribute("role", "status");
  keepKeys(element);
  let nodes = indexed(graph.nodes);
  let rows = new Map(); // by id, also those of the nodes that are folded into a row
  let tops = new Map(); // of the rows, in pixels
  let lightInView = () => {};
  let chosen = null;
  let column = null; // the number of the chosen node's column that is followed
  let told = null;
  let drawn = null;
  let width = WIDE; // at which it was drawn
  let matches = [];
  const shows = { everyStep: false, versions: false, whole: false };

  const allRows = () => [...box.querySelectorAll(".zkp-node")];
  const searchWords = () => search.value.toLowerCase().split(/\s+/).filter(Boolean);
  // A widget that an earlier release has saved lists no versions.
  const versionsOf = (id) => graph.versions?.find((ids) => ids.includes(id)) ?? [];
  const isClosed = (id) => rows.get(id)?.getAttribute("aria-expanded") === "false";
  // A closed row stands for all versions of its table, and a part of a split for all parts.
  const partsOf = (id) => (isClosed(id) && rows.get(id).dataset.id === id ? versionsOf(id) : nodes.get(id).parts);

  function toggle(text, key) {
    const button = add(tools, "button", "", text);
    button.addEventListener("click", () => {
      shows[key] = !shows[key];
      draw();
    });
    return button;
  }
  const everyStep = toggle("Every step", "everyStep");
  const whole = toggle("Whole project", "whole");
  whole.title = "Show earlier runs and other notebooks too";
  whole.addEventListener("click", () => showWhole(shows.whole));

  // Opens or closes the versions of all tables. The row of this one stays where it is, as far as the picture can scroll.
  function showVersions(id, isWanted) {
    const offset = tops.get(rows.get(id)) - box.scrollTop;
    shows.versions = isWanted;
    shows.everyStep &&= isWanted;
    draw();
    box.scrollTop = tops.get(rows.get(id)) - offset;
    enter(rows.get(id));
    const count = versionsOf(id).length;
    news.textContent = `${nodes.get(id).variable}: ${count} versions ${isWanted ? "shown" : "in one row"}.`;
  }

  function choose(id, number = null) {
    chosen = nodes.has(id) ? id : null;
    column = chosen === null ? null : number;
    const way = column === null ? null : followColumn(nodes, chosen, column);
    frame.classList.toggle("zkp-chosen", chosen !== null || searchWords().length > 0);
    light(way);
    tell(way);
  }

  // Dims what is not on the way of the column, does not match the search, or is not in the chosen frame's lineage.
  function light(way) {
    const words = searchWords();
    matches = words.length ? matching([...nodes.values()], words) : [];
    const ids = way ? [...way.back.keys(), ...way.forward.keys()] : words.length ? matches : chosen && lineage(nodes, partsOf(chosen));
    const lit = ids && new Set([...ids].map((id) => rows.get(id)));
    box.querySelector('[aria-pressed="true"]')?.setAttribute("aria-pressed", "false");
    rows.get(chosen)?.setAttribute("aria-pressed", "true");
    // Restyling hundreds of rows would be slow, so the others get their turn when they scroll into view.
    lightInView = () => {
      const [top, bottom] = [box.scrollTop - MARGIN, box.scrollTop + Math.max(box.clientHeight, innerHeight) + MARGIN];
      for (const [row, y] of tops) {
        if (y < top || y > bottom) continue;
        const id = row.dataset.id;
        row.classList.toggle("zkp-dimmed", Boolean(lit) && !lit.has(row));
        row.classList.toggle("zkp-match", (Boolean(way) || words.length > 0) && lit.has(row));
        const numbers = way?.back.get(id) ?? way?.forward.get(id);
        showColumns(row, numbers && [...numbers].map((number) => nodes.get(id).columns[number][0]));
      }
      for (const edge of box.querySelectorAll(".zkp-edge")) {
        const [from, to] = [rows.get(edge.dataset.from), rows.get(edge.dataset.to)];
        if (tops.get(to) < top || tops.get(from) > bottom) continue;
        edge.classList.toggle("zkp-dimmed", Boolean(lit) && !(lit.has(from) && lit.has(to)));
      }
    };
    lightInView();
    const at = matches.indexOf(chosen) + 1;
    found.textContent = !words.length ? "" : at ? `${at} of ${matches.length}` : `${matches.length} found`;
  }

  function tell(way) {
    const node = nodes.get(chosen);
    const folded = (rows.get(chosen)?.dataset.holds?.split(" ") ?? []).map((id) => nodes.get(id));
    // What has not changed stays as it is, and with it the focus and a click that is half done.
    const now = JSON.stringify([node ?? [graph.overview, graph.note, search.value], column, folded.length, nodes.size, versionsOf(chosen), isClosed(chosen)]);
    if (now === told) return;
    told = now;
    const focused = panel.querySelector(":focus")?.textContent;
    panel.replaceChildren();
    if (way) tellColumn(panel, nodes, node, column, way);
    else if (node) tellNode(node, folded);
    else tellOverview();
    for (const time of panel.querySelectorAll("time")) time.textContent = localTime(time.textContent);
    if (focused === undefined) return;
    const same = [...panel.querySelectorAll("button")].find((button) => button.textContent === focused);
    (same ?? panel).focus({ preventScroll: true });
  }

  function tellOverview() {
    const words = searchWords();
    const columns = words.length ? columnsNamed([...nodes.values()], words) : [];
    if (columns.length) {
      add(panel, "h4", "", "Follow a column");
      chips(panel, columns, ([node, number]) => [node.columns[number][0], node.id, number]);
    } else {
      for (const part of graph.overview) build(panel, part);
    }
    add(panel, "p", "zkp-graph-quiet", graph.nodes.length ? "Choose a row for its code, its columns and what depends on it." : "Nothing is committed yet.");
    if (graph.note) add(panel, "p", "", graph.note);
  }

  function tellNode(node, folded) {
    link(add(panel, "p", "zkp-graph-back"), "← Overview", "");
    for (const part of node.head) build(panel, part);
    const actions = add(panel, "p", "zkp-graph-actions");
    if (node.cell_id && goToCell && hasCells()) add(actions, "button", "", "Go to its cell").onclick = () => goToCell(node.cell_id);
    if (node.entry !== null && saveReceipt) {
      add(actions, "button", "", `Save receipt of entry ${node.entry}`).onclick = () => saveReceipt(node.entry);
    }
    const [parts, versions] = [partsOf(node.id), versionsOf(node.id)];
    const isTable = parts === versions;
    const relatives = [...lineage(nodes, parts)].filter((id) => id !== node.id).map((id) => nodes.get(id));
    const later = reached(parts, (id) => nodes.get(id).children);
    const heading = isTable ? "Depends on its versions" : parts.length > 1 ? "Depends on this split" : "Depends on it";
    const isDependent = (other) => later.has(other.id) && !(isTable && rows.get(other.id) === rows.get(node.id));
    const dependents = () => tellFrames(panel, heading, relatives.filter(isDependent));
    if (versions.length) tellVersions(node, versions);
    if (!node.parents.length) dependents();
    for (const part of node.text) build(panel, part);
    if (folded.length && !isClosed(node.id)) {
      add(panel, "h4", "", "Steps in this row");
      chips(panel, [...folded, nodes.get(rows.get(node.id).dataset.id)], (step) => [step.step, step.id]);
    }
    if (node.columns.length) {
      add(panel, "h4", "", "Follow a column");
      const numbers = [...node.columns.keys()];
      const computed = (number) => Number(Boolean(node.flow.columns[number]?.[2]));
      numbers.sort((a, b) => computed(b) - computed(a));
      chips(panel, numbers, (number) => [node.columns[number][0], node.id, number, node.columns[number][1]]);
    }
    const sources = relatives.filter((other) => !other.parents.length && (isTable || !later.has(other.id)));
    if (sources.length) {
      add(panel, "h4", "", "Comes from");
      chips(panel, sources, (source) => [source.origin || source.variable, source.id]);
    }
    if (node.parents.length) dependents();
    for (const part of node.foot) build(panel, part);
  }

  function tellVersions(node, versions) {
    add(panel, "h4", "", `Version ${versions.indexOf(node.id) + 1} of ${versions.length}`);
    const newestFirst = [...versions.entries()].reverse();
    const line = chips(panel, newestFirst, ([at, id]) => [`${at + 1}: ${nodes.get(id).rows} rows`, id]);
    line.querySelector(`[data-node="${CSS.escape(node.id)}"]`)?.setAttribute("aria-current", "true");
    const button = add(add(panel, "p", "zkp-graph-actions"), "button", "", "A row for each version");
    button.title = "On a row, the keys + and \u2212 do the same";
    button.setAttribute("aria-pressed", String(!isClosed(node.id)));
    button.onclick = () => showVersions(node.id, isClosed(node.id));
  }

  function go(id, number = null) {
    choose(id, number);
    panel.scrollTop = 0;
    const row = rows.get(chosen);
    if (!row) return;
    enter(row);
    reveal(row);
  }

  // Scrolls only the picture, and never the notebook around it.
  function reveal(row) {
    const [at, seen] = [row.getBoundingClientRect(), box.getBoundingClientRect()];
    if (at.top < seen.top || at.bottom > seen.bottom) box.scrollBy(0, at.top + at.height / 2 - seen.top - seen.height / 2);
  }

  // One stop for the Tab key, however many frames there are; arrow keys go from row to row.
  function enter(row) {
    box.querySelector('.zkp-node[tabindex="0"]')?.setAttribute("tabindex", "-1");
    row?.setAttribute("tabindex", "0");
  }

  function neighbour(row, key) {
    const all = allRows();
    const node = nodes.get(row.dataset.id);
    const first = (ids) => ids.map((id) => rows.get(id)).find((other) => other && other !== row);
    const held = (row.dataset.holds?.split(" ") ?? []).map((id) => nodes.get(id));
    return {
      ArrowUp: all[all.indexOf(row) - 1],
      ArrowDown: all[all.indexOf(row) + 1],
      ArrowLeft: first([...held, node].flatMap((step) => step.parents)),
      ArrowRight: first([node, ...held].flatMap((step) => step.children)),
      Home: all[0],
      End: all.at(-1),
      "/": search,
    }[key];
  }

  search.addEventListener("input", () => {
    choose(null);
    if (rows.has(matches[0])) reveal(rows.get(matches[0]));
  });
  search.addEventListener("keydown", (event) => {
    if (event.key !== "Enter" || !matches.length) return;
    const at = matches.indexOf(chosen);
    go(matches.at(event.shiftKey ? Math.max(at, 0) - 1 : (at + 1) % matches.length));
  });
  box.addEventListener("click", (event) => {
    const row = event.target.closest(".zkp-node");
    row?.focus({ preventScroll: true });
    if (event.target.closest(".zkp-versions")) showVersions(row.dataset.id, isClosed(row.dataset.id));
    else go(row?.dataset.id);
  });
  box.addEventListener("scroll", () => lightInView());
  box.addEventListener("focusin", (event) => event.target.matches(".zkp-node") && enter(event.target));
  box.addEventListener("keydown", (event) => {
    const row = event.target.closest(".zkp-node");
    if (!row || isShortcut(event)) return;
    if (event.key === "Enter" || event.key === " ") go(row.dataset.id);
    else if (/^[+-]$/.test(event.key) && row.hasAttribute("aria-expanded")) showVersions(row.dataset.id, event.key === "+");
    else if (/^(Arrow|Home|End|\/)/.test(event.key)) neighbour(row, event.key)?.focus();
    else return;
    event.preventDefault();
  });
  panel.addEventListener("click", (event) => {
    const target = event.target.closest("[data-node]")?.dataset;
    if (target) go(target.node, target.column === undefined ? null : Number(target.column));
  });
  frame.addEventListener("keydown", (event) => {
    if (event.key !== "Escape" || event.target === search) return;
    if (panel.contains(event.target)) box.querySelector('.zkp-node[tabindex="0"]')?.focus({ preventScroll: true });
    choose(null);
  });

  function draw() {
    // There is no width before the page has room for the graph.
    width = frame.offsetWidth || width;
    frame.classList.toggle("zkp-beside", width >= BESIDE);
    const view = (!shows.everyStep && (shows.versions && graph.versions?.length ? graph.opened : graph.folded)) || graph;
    const source = width < WIDE ? view.narrow : view.svg;
    if (source !== drawn) drawPicture(source);
    everyStep.hidden = !graph.folded;
    everyStep.setAttribute("aria-pressed", String(shows.everyStep));
    whole.hidden = !showWhole || !(graph.has_more || shows.whole);
    whole.setAttribute("aria-pressed", String(shows.whole));
    legend.replaceChildren();
    if (graph.nodes.length) build(legend, graph.legend);
    choose(chosen, column);
  }

  function drawPicture(source) {
    drawn = source;
    const focused = box.querySelector(".zkp-node:focus")?.dataset.id;
    const stop = box.querySelector('.zkp-node[tabindex="0"]')?.dataset.id;
    const top = box.scrollTop;
    box.replaceChildren(document.importNode(new DOMParser().parseFromString(source, "image/svg+xml").documentElement, true));
    rows = new Map();
    tops = new Map();
    for (const row of allRows()) {
      tops.set(row, Number(/ (\d+)\)/.exec(row.getAttribute("transform"))[1]));
      row.setAttribute("aria-pressed", "false");
      row.setAttribute("role", "button");
      row.setAttribute("tabindex", "-1");
      const tag = row.querySelector(".zkp-versions");
      if (tag) row.setAttribute("aria-expanded", String(!tag.matches(".zkp-closed")));
      for (const id of [row.dataset.id, ...(row.dataset.holds?.split(" ") ?? [])]) rows.set(id, row);
    }
    if (top) box.scrollTop = top;
    enter(rows.get(stop) ?? allRows()[0]);
    rows.get(focused)?.focus({ preventScroll: true });
  }

  function update(newer) {
    const changed = newer.nodes.filter((node) => nodes.get(node.id)?.word !== node.word);
    graph = newer;
    nodes = indexed(graph.nodes);
    draw();
    // Screen readers hear what changed, not the whole picture again.
    if (changed.length > 3) news.textContent = `${changed.length} frames changed.`;
    else if (changed.length) news.textContent = changed.map((node) => `${node.variable}: ${node.word}.`).join(" ");
  }

  draw();
  // Only the width counts: drawing changes the height.
  const sized = new ResizeObserver(() => {
    if (frame.offsetWidth && frame.offsetWidth !== width) requestAnimationFrame(() => frame.isConnected && draw());
  });
  sized.observe(frame);
  const remove = () => {
    sized.disconnect();
    element.replaceChildren();
  };
  return { update, remove };
}

// The nodes by id, each with the ids of its `children`. Parents that are not shown are left out of `known`.
export function indexed(list) {
  const nodes = new Map(list.map((node) => [node.id, { ...node, children: [] }]));
  for (const node of nodes.values()) {
    node.known = node.parents.filter((id) => nodes.has(id));
    for (const id of node.known) nodes.get(id).children.push(node.id);
  }
  return nodes;
}

function reached(starts, onward) {
  const found = new Set(starts);
  for (const each of found) for (const next of onward(each)) found.add(next);
  return found;
}

// The ids of some nodes, their ancestors and their descendants.
function lineage(nodes, ids) {
  return new Set([...reached(ids, (each) => nodes.get(each).known), ...reached(ids, (each) => nodes.get(each).children)]);
}

// The way of a column, by the data flow that the verifier derived. Each result maps ids to numbers of columns:
//   back, forward   what its values are copied or computed from, and what is copied or computed from them
//   deciding        what else it depends on: the columns of filters, joins, groups and sorts on its way
//   decided         what else depends on it in that way
export function followColumn(nodes, id, column) {
  const key = (table, number) => `${number} ${table}`;
  const ROWS = -1; // stands for which rows a table has, and their order
  const places = (node, list) => list.map(([table, number]) => [node.flow.tables[table], number]).filter(([table]) => nodes.has(table));
  const inputs = (table, number, isDirect) => {
    const node = nodes.get(table);
    if (number === ROWS) return [...places(node, node.flow.deciders), ...node.known.map((parent) => [parent, ROWS])];
    const [operands = [], selectors = []] = node.flow.columns[number] ?? [];
    return isDirect ? places(node, operands) : [...places(node, [...operands, ...selectors]), [table, ROWS]];
  };
  const later = [...reached([id], (each) => nodes.get(each).children)];
  const readers = (isDirect) => {
    const byInput = new Map();
    for (const table of later) {
      for (let number = isDirect ? 0 : ROWS; number < nodes.get(table).columns.length; number++) {
        for (const input of inputs(table, number, isDirect)) append(byInput, key(...input), [table, number]);
      }
    }
    return (table, number) => byInput.get(key(table, number)) ?? [];
  };
  const walk = (onward, without = new Map()) => {
    const seen = new Map([[key(id, column), [id, column]]]);
    for (const place of seen.values()) for (const next of onward(...place)) seen.has(key(...next)) || seen.set(key(...next), next);
    const byTable = new Map();
    for (const [table, number] of seen.values()) {
      if (number !== ROWS && !without.get(table)?.has(number)) byTable.set(table, (byTable.get(table) ?? new Set()).add(number));
    }
    return byTable;
  };
  const back = walk((table, number) => inputs(table, number, true));
  const forward = walk(readers(true));
  return { back, forward, deciding: walk((table, number) => inputs(table, number, false), back), decided: walk(readers(false), forward) };
}

function append(map, key, value) {
  if (map.has(key)) map.get(key).push(value);
  else map.set(key, [value]);
}

function tellColumn(panel, nodes, node, column, way) {
  const [name, type] = node.columns[column];
  link(add(panel, "p", "zkp-graph-back"), `← ${node.variable}`, node.id);
  const title = add(panel, "p", "zkp-graph-title");
  add(title, "strong", "", name);
  title.append(` of ${node.variable}: ${type}`);
  if (node.parents.length) tellSources(panel, nodes, "Computed from", way.back);
  const inOrder = (columns) => [...nodes.values()].filter((step) => columns.has(step.id));
  const hasFormulas = tellFormulas(panel, "By these formulas", inOrder(way.back), way.back);
  if (!hasFormulas && node.parents.length) add(panel, "p", "", "No step changes its values.");
  tellSources(panel, nodes, "Filters, joins and sorts on its way read", way.deciding);
  const tellOpen = (heading, steps) => {
    const open = steps.filter((step) => step.flow.has_open_rows);
    if (!open.length) return;
    add(panel, "h4", "", heading);
    chips(panel, open, (step) => [step.step, step.id]);
  };
  tellOpen("No proof says what chose its rows in", inOrder(reached([node.id], (id) => nodes.get(id).known)));
  const later = inOrder(way.forward).filter((step) => step !== node);
  tellFormulas(panel, "It goes into", later.filter((step) => !step.is_displayed), way.forward);
  tellFrames(panel, "Frames with its values", later);
  tellFrames(panel, "Its values also reach, through a filter, join or sort", inOrder(way.decided).filter((step) => step !== node));
  tellOpen("Without a proof, it may decide rows in", inOrder(new Set([node, ...later].flatMap((step) => step.children))));
}

function tellSources(panel, nodes, heading, columns) {
  const sources = [...nodes.values()].filter((node) => columns.has(node.id) && !node.known.length);
  if (sources.length) add(panel, "h4", "", heading);
  for (const source of sources) {
    const numbers = [...columns.get(source.id)].sort((a, b) => a - b);
    const line = chips(panel, numbers, (number) => [source.columns[number][0], source.id, number]);
    line.append(`of ${source.origin || source.variable}`);
  }
}

// Lists the steps that compute some of these columns, and returns whether there are any.
function tellFormulas(panel, heading, steps, columns) {
  const computing = steps
    .map((step) => [step, [...columns.get(step.id)].map((number) => step.flow.columns[number]).filter((origin) => origin?.[2] || origin?.[3])])
    .filter(([, origins]) => origins.length);
  if (!computing.length) return false;
  add(panel, "h4", "", heading);
  const list = add(panel, "ol");
  for (const [step, origins] of computing.slice(0, MAX_LISTED)) {
    const item = add(list, "li");
    link(item, step.step, step.id);
    item.append(":");
    for (const [, , sentence] of origins.slice(0, 3)) for (const part of [" ", ...sentence]) build(item, part);
    if (origins.length > 3) item.append(` And ${origins.length - 3} more columns.`);
    if (origins.some((origin) => origin[3])) item.append(" Without a proof, this may read any column.");
    if (step.code) build(item, step.code);
  }
  if (computing.length > MAX_LISTED) add(panel, "p", "", `And ${computing.length - MAX_LISTED} more steps.`);
  return true;
}

// Lists frames by their variables, each once.
function tellFrames(panel, heading, frames) {
  const variables = new Map(frames.filter((frame) => !frame.is_displayed).map((frame) => [frame.variable, frame]));
  const displayed = frames.filter((frame) => frame.is_displayed).length;
  if (!frames.length) return;
  add(panel, "h4", "", heading);
  const versions = new Map();
  for (const frame of frames) append(versions, frame.variable, frame);
  const label = ({ variable }) => (versions.get(variable).length > 1 ? `${variable} (${versions.get(variable).length} versions)` : variable);
  const line = chips(panel, [...variables.values()], (frame) => [label(frame), frame.id]);
  if (displayed) line.append(`${variables.size ? "and " : ""}${displayed} displayed ${displayed === 1 ? "result" : "results"}`);
}

// Appends a line of buttons. `describe` gives the text, node, column and tooltip of an item. Many open on request.
function chips(parent, items, describe) {
  const line = add(parent, "p", "zkp-graph-chips");
  const buttons = (some) => some.flatMap((item) => [link(line, ...describe(item)), " "]);
  line.append(...buttons(items.slice(0, MAX_LISTED)));
  if (items.length > MAX_LISTED) {
    const more = add(line, "button", "", `${items.length - MAX_LISTED} more`);
    more.onclick = () => {
      const rest = buttons(items.slice(MAX_LISTED));
      more.replaceWith(...rest);
      rest[0].focus();
    };
  }
  return line;
}

function link(parent, text, id, column, tooltip) {
  const button = add(parent, "button", "", text);
  button.dataset.node = id;
  if (column !== undefined) button.dataset.column = column;
  if (tooltip) button.title = tooltip;
  return button;
}

// Puts the names of the followed columns in place of a row's effect, or the effect back.
function showColumns(row, names) {
  const text = row.querySelector(".zkp-effect");
  if (!names && text.dataset.effect === undefined) return;
  text.dataset.effect ??= text.textContent;
  text.classList.toggle("zkp-followed", Boolean(names));
  const room = Math.floor(text.parentNode.getAttribute("width") / LETTER);
  let shown = names ? names.join(", ") : text.dataset.effect;
  if (names && shown.length > room) shown = names.length > 3 ? `${names.length} columns` : `${shown.slice(0, room - 1)}…`;
  text.textContent = shown;
  if (!names) delete text.dataset.effect;
}

const has = (words, ...texts) => {
  const text = texts.join("\n").toLowerCase();
  return words.every((word) => text.includes(word));
};

// The ids of the nodes that have every word; those that have them in their name come first.
function matching(nodes, words) {
  const named = nodes.filter((node) => has(words, node.name));
  const others = nodes.filter((node) => has(words, node.name, node.word, node.step, node.origin, node.operations, ...node.columns.map(([name]) => name)));
  return [...new Set([...named, ...others])].map((node) => node.id);
}

// For each name of a column that has every word, its last version: the latest step that computes it, or else its source.
function columnsNamed(nodes, words) {
  const found = new Map();
  for (const node of nodes.filter((each) => !each.is_displayed)) {
    node.columns.forEach(([name], number) => {
      if ((!found.has(name) || node.flow.columns[number]?.[2]) && has(words, name)) found.set(name, [node, number]);
    });
  }
  return [...found.values()];
}

function localTime(text) {
  const time = new Date(text);
  return Number.isNaN(time.getTime()) ? text : time.toLocaleString(undefined, { dateStyle: "medium", timeStyle: "short" });
}

// Appends an element tree of markup.py. Its strings enter as text. receipt.js has the same: each file is loaded alone.
function build(parent, markup) {
  if (typeof markup === "string") return parent.append(markup);
  const [tag, attributes, children] = markup;
  const made = add(parent, tag);
  for (const [name, value] of Object.entries(attributes)) made.setAttribute(name, value);
  for (const child of children) build(made, child);
}

// In a notebook, letters are commands, such as "x", which removes the cell. Those typed in `element` stay there, and
// shortcuts with Ctrl, Cmd or Alt go on. JupyterLab heeds its attribute only on what has the focus itself; Notebook
// reads keys at the document, before any element gets them: so the attribute is set before that, key by key.
export function keepKeys(element) {
  const mark = (event) => {
    if (element.contains(event.target)) event.target.toggleAttribute("data-lm-suppress-shortcuts", !isShortcut(event));
  };
  element.addEventListener("focusin", () => window.addEventListener("keydown", mark, true));
  element.addEventListener("focusout", () => window.removeEventListener("keydown", mark, true));
}

const isShortcut = (event) => event.ctrlKey || event.metaKey || event.altKey;

function add(parent, tag, className, text) {
  const made = parent.appendChild(document.createElement(tag));
  if (className) made.className = className;
  if (text !== undefined) made.textContent = text;
  return made;
}

// The widget: the same, fed by the kernel.

function download(entry, data) {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([data], { type: "application/octet-stream" }));
  link.download = `entry-${entry}.zkp`;
  link.click();
  URL.revokeObjectURL(link.href);
}

function render({ model, el }) {
  const saveReceipt = (entry) => {
    note.textContent = "";
    try {
      model.send({ receipt: entry });
    } catch {
      note.textContent = "The kernel that drew this graph has ended. Run this cell again, then save the receipt.";
    }
  };
  // The JupyterLab extension marks the notebooks in which it answers this event.
  const goToCell = (id) => el.dispatchEvent(new CustomEvent("zkp-go-to-cell", { bubbles: true, detail: id }));
  const hasCells = () => el.closest("[data-zkp-cells]") !== null;
  let isWhole = false;
  const showWhole = (isWanted) => {
    isWhole = isWanted;
    draw();
  };
  const shown = showGraph(el, model.get("graph"), { saveReceipt, goToCell, showWhole, hasCells });
  const note = add(el, "p", "zkp-graph-note");
  note.setAttribute("role", "status");
  // What may not be saved with the notebook comes as a message: other notebooks' steps, and the counts of joins.
  const ask = () => {
    try {
      if (isWhole || model.get("graph").has_joins) model.send({ whole: isWhole });
    } catch {
      // The kernel has ended, so the saved graph stays.
    }
  };
  const draw = () => {
    if (!isWhole) shown.update(model.get("graph"));
    ask();
  };
  const save = (message, buffers) => {
    if (message.receipt !== undefined && buffers.length) download(message.receipt, buffers[0]);
    if (message.live !== undefined && message.whole === isWhole) shown.update(message.live);
  };
  model.on("change:graph", draw);
  model.on("msg:custom", save);
  ask();
  return () => {
    model.off("change:graph", draw);
    model.off("msg:custom", save);
    shown.remove();
  };
}

export default { render };
