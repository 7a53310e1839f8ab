// Shows a graph: the picture that the kernel drew or a list, with zoom, search, folding, arrow keys and a details panel.
//
//   const shown = showGraph(element, { svg, nodes }, { saveReceipt: (entry) => ... });
//   shown.update({ svg, nodes });   // from then on
//   shown.remove();
//
// The JSON is that of `graph_json` in graphview.py. The widget below and the side panel of the JupyterLab
// extension both use this. Text from the kernel enters the page as text only; the picture is parsed as XML,
// and was escaped where it was made.

const MARGIN = 14; // of the picture, in pixels
const READABLE = 0.7; // the least scale at which a graph opens whole
const FAR = 0.45; // below this scale only names are drawn
const SCROLLBAR = 17; // pixels
const ZOOM_STEP = 1.4;
const MAX_SCALE = 2;

export function showGraph(element, graph, { saveReceipt, listAbove = Infinity, fitsWidth = false } = {}) {
  const frame = add(element, "div", "zkp-graph-frame");
  const tools = add(frame, "div", "zkp-graph-tools");
  const search = add(tools, "input");
  Object.assign(search, { type: "search", placeholder: "Find a frame, column or operation", ariaLabel: "Find a frame" });
  const found = add(tools, "span");
  found.setAttribute("aria-live", "polite");
  const box = add(frame, "div", "zkp-graph-box");
  const list = add(frame, "div", "zkp-graph-list");
  list.setAttribute("role", "group");
  list.ariaLabel = "Frames, oldest first";
  const legend = add(frame, "div");
  keepKeys(element);
  const panel = add(element, "div", "zkp-graph-panel");
  panel.setAttribute("role", "region");
  panel.setAttribute("aria-label", "About the chosen frame");
  const news = add(element, "div", "zkp-graph-news");
  news.setAttribute("role", "status");
  let chosen = null;
  let told = null;
  let folding = null; // what the user chose, if anything
  let listing = null; // likewise
  let matches = [];

  const isTooWide = () => fitsWidth && element.offsetWidth > 0 && element.offsetWidth < FAR * widthOf(graph.folded && graph.opens_folded ? graph.folded : graph);
  let opensAsList = false; // decided when it is drawn, so that it does not change with the panel's width
  const isList = () => listing ?? opensAsList;
  const isFolded = () => Boolean(graph.folded) && (folding ?? (graph.opens_folded && !isList()));
  const shown = () => (isFolded() ? graph.folded : graph);
  const nodes = () => [...frame.querySelectorAll(".zkp-node")];
  const current = () => frame.querySelector('.zkp-node[aria-pressed="true"]') ?? nodes().at(-1);
  const reveal = (node, readable) => (isList() ? node?.scrollIntoView({ block: "nearest" }) : view.reveal(node, readable));

  function tool(text, label, act) {
    const button = add(tools, "button", "", text);
    button.ariaLabel = button.title = label;
    button.addEventListener("click", act);
    return button;
  }
  const asList = tool("List", "List the frames", () => {
    listing = !isList();
    draw();
    reveal(current());
  });
  const fold = tool("Fold", "Fold versions and steps", () => {
    folding = !isFolded();
    draw();
    reveal(current());
  });
  const zoomOut = tool("−", "Zoom out", () => view.zoom(1 / ZOOM_STEP));
  const zoomIn = tool("+", "Zoom in", () => view.zoom(ZOOM_STEP));
  const fit = tool("Fit", "Fit the whole graph", () => view.toggleFit());
  const view = viewport(box, current, fitsWidth, (whole) => fit.setAttribute("aria-pressed", String(whole)));

  function choose(id) {
    chosen = id;
    mark();
    tell();
  }

  // Dims what does not match the search or, without one, what is not in the lineage of the chosen frame.
  function mark() {
    const words = search.value.toLowerCase().split(/\s+/).filter(Boolean);
    matches = words.length ? matching(shown().nodes, words) : [];
    const lit = words.length ? new Set(matches) : lineage(shown().nodes, chosen);
    for (const each of frame.querySelectorAll(".zkp-node, .zkp-edge, .zkp-label")) {
      const { id, from, to } = each.dataset;
      each.classList.toggle("zkp-dimmed", lit !== null && [id, from, to].some((end) => end && !lit.has(end)));
      each.classList.toggle("zkp-match", words.length > 0 && lit.has(id));
      if (id) each.setAttribute("aria-pressed", String(id === chosen));
    }
    const at = matches.indexOf(chosen) + 1;
    found.textContent = !words.length ? "" : at ? `${at} of ${matches.length}` : `${matches.length} found`;
  }

  search.addEventListener("input", () => {
    mark();
    reveal(nodes().find((node) => node.dataset.id === matches[0]));
  });
  search.addEventListener("keydown", (event) => {
    if (event.key !== "Enter" || !matches.length) return;
    const at = matches.indexOf(chosen);
    choose(matches.at(event.shiftKey ? Math.max(at, 0) - 1 : (at + 1) % matches.length));
    enter(current());
    reveal(current(), true);
  });
  box.addEventListener("click", (event) => {
    if (!event.target.closest(".zkp-node") && !view.wasDragged()) choose(null);
  });

  function tell() {
    const node = shown().nodes.find((each) => each.id === chosen);
    // What has not changed stays as it is, and with it the focus and a click that is half done.
    const now = JSON.stringify(node ?? [graph.nodes.length, graph.note]);
    if (now === told) return;
    told = now;
    const focused = panel.querySelector(":focus") !== null;
    panel.replaceChildren();
    if (!node) {
      add(panel, "p", "", graph.nodes.length ? "Choose a frame to see what is said about it." : "Nothing is committed yet.");
      if (graph.note) add(panel, "p", "", graph.note);
      return;
    }
    const head = add(panel, "p");
    add(head, "strong", "", node.name);
    add(head, "span", "", ` ${node.state}${node.rows === null ? "" : `, ${node.rows} rows`}`);
    for (const each of node.text) build(panel, each);
    if (node.entry !== null && saveReceipt) {
      const button = add(add(panel, "p"), "button", "", `Save receipt of entry ${node.entry}`);
      button.addEventListener("click", () => saveReceipt(node.entry));
      if (focused) button.focus({ preventScroll: true });
    }
    if (node.columns.length) columnsOf(node, add(add(panel, "div", "zkp-graph-columns"), "table"));
  }

  // One stop for the Tab key, however many frames there are; arrow keys go from frame to frame.
  function enter(node) {
    for (const each of nodes()) each.setAttribute("tabindex", each === node ? "0" : "-1");
  }

  function onKey(event, node) {
    if (isShortcut(event)) return;
    const all = nodes();
    let next = null;
    if (event.key === "Enter" || event.key === " ") choose(node.dataset.id);
    else if (event.key === "Escape") choose(null);
    else if (isList() && "+=-0".includes(event.key)) return;
    else if (event.key === "+" || event.key === "=") view.zoom(ZOOM_STEP);
    else if (event.key === "-") view.zoom(1 / ZOOM_STEP);
    else if (event.key === "0") view.toggleFit();
    else if (event.key === "/") next = search;
    else if (event.key === "Home") next = all[0];
    else if (event.key === "End") next = all[all.length - 1];
    else if (event.key.startsWith("Arrow")) next = nearest(all, node, event.key);
    else return;
    next?.focus();
    event.preventDefault();
  }

  function draw() {
    opensAsList = graph.nodes.length > listAbove || isTooWide();
    const focused = frame.querySelector(".zkp-node:focus")?.dataset.id;
    const stop = frame.querySelector('.zkp-node[tabindex="0"]')?.dataset.id;
    for (const part of [box, legend, zoomOut, zoomIn, fit]) part.hidden = isList();
    list.hidden = !isList();
    asList.setAttribute("aria-pressed", String(isList()));
    list.replaceChildren(...(isList() ? listRows(shown().nodes) : []));
    if (isList()) box.replaceChildren();
    else view.show(document.importNode(new DOMParser().parseFromString(shown().svg, "image/svg+xml").documentElement, true));
    const all = nodes();
    for (const node of all) {
      node.setAttribute("role", "button");
      node.addEventListener("click", () => {
        node.focus();
        choose(node.dataset.id);
      });
      node.addEventListener("focus", () => enter(node));
      node.addEventListener("keydown", (event) => onKey(event, node));
    }
    enter(all.find((node) => node.dataset.id === stop) ?? all[0]);
    all.find((node) => node.dataset.id === focused)?.focus({ preventScroll: true });
    fold.hidden = !graph.folded;
    fold.setAttribute("aria-pressed", String(isFolded()));
    legend.replaceChildren();
    build(legend, graph.legend);
    choose(chosen);
    view.resize();
  }

  function update(newer) {
    const before = new Map(graph.nodes.map((node) => [node.id, node.state]));
    const changed = newer.nodes.filter((node) => before.get(node.id) !== node.state);
    graph = newer;
    draw();
    // Screen readers hear what changed, not the whole picture again.
    if (changed.length > 3) news.textContent = `${changed.length} frames changed.`;
    else if (changed.length) news.textContent = changed.map((node) => `${node.name}: ${node.state}.`).join(" ");
  }

  draw();
  const remove = () => {
    view.close();
    element.replaceChildren();
  };
  return { update, remove };
}

const widthOf = ({ svg }) => Number(/viewBox="\S+ \S+ (\S+)/.exec(svg)?.[1] ?? 0);

// A row for each frame. Rows have the class of the picture's nodes, and so share their keys, search and details.
function listRows(nodes) {
  const names = new Map(nodes.map((node) => [node.id, node.name]));
  return nodes.map((node) => {
    const row = Object.assign(document.createElement("div"), { className: "zkp-node" });
    const [state, shape] = node.mark;
    const parents = node.parents.map((id) => names.get(id)).filter(Boolean).join(", ");
    row.dataset.id = node.id;
    add(row, "span", `zkp-key zkp-key-${state}`, shape).ariaHidden = "true";
    add(row, "strong", "zkp-name", node.name);
    add(row, "span", "", node.rows === null ? "" : `${node.rows} ${node.rows === "1" ? "row" : "rows"}`);
    add(row, "small", "", [node.state.replace(shape, ""), node.caveat, parents && `${node.operations} from ${parents}`].filter(Boolean).join(" · "));
    return row;
  });
}

// Zooms and pans the picture in `box`, which scrolls. `current` gives the node to keep in view.
// With `fitsWidth`, a picture that is too large to open whole opens at the width of the box.
function viewport(box, current, fitsWidth, onFit) {
  let asked = null; // a scale, "fit", or null until the user chooses
  let scale = 1;
  let whole = false;
  let placed = false;
  let dragged = false;
  const natural = () => box.firstChild.viewBox.baseVal;

  function fitting() {
    const most = parseFloat(getComputedStyle(box).maxHeight) || Infinity;
    return Math.min(1, (box.offsetWidth - 1) / natural().width, (most - 1) / natural().height);
  }

  function apply() {
    const picture = box.firstChild;
    picture.style.width = `${natural().width * scale}px`;
    picture.style.height = `${natural().height * scale}px`;
    picture.classList.toggle("zkp-far", scale < FAR);
  }

  function resize() {
    // There is no size before the page has room for the graph.
    if (!box.offsetWidth) return;
    const [wasWhole, room] = [whole, fitting()];
    whole = asked === "fit" || (asked === null && room >= READABLE);
    const opening = fitsWidth ? Math.min(1, (box.offsetWidth - SCROLLBAR) / natural().width) : 1;
    scale = whole ? room : (asked ?? opening);
    apply();
    onFit(whole);
    if (!placed || (wasWhole && asked === null && !whole)) reveal(current());
    placed = true;
  }

  // Keeps the point under the pointer, or else the middle, in place.
  function zoom(factor, pointer) {
    const [seen, before] = [box.getBoundingClientRect(), scale];
    const [x, y] = pointer ? [pointer.clientX - seen.x, pointer.clientY - seen.y] : [seen.width / 2, seen.height / 2];
    const [left, top] = [box.scrollLeft + x, box.scrollTop + y];
    asked = Math.min(MAX_SCALE, Math.max(fitting(), scale * factor));
    resize();
    box.scrollTo((left * scale) / before - x, (top * scale) / before - y);
  }

  function reveal(node, readable = false) {
    if (!node) return;
    if (readable && scale < READABLE) zoom(1 / scale);
    const [at, seen] = [node.getBoundingClientRect(), box.getBoundingClientRect()];
    const across = at.width + 2 * MARGIN > seen.width ? at.x - seen.x : at.x + at.width / 2 - seen.x - seen.width / 2;
    box.scrollBy(across, at.y + at.height / 2 - seen.y - seen.height / 2);
  }

  // A pinch on a touchpad arrives as a wheel event with Ctrl. Without Ctrl the wheel scrolls, as in any output.
  const onWheel = (event) => {
    if (!event.ctrlKey && !event.metaKey) return;
    event.preventDefault();
    zoom(ZOOM_STEP ** Math.max(-1, Math.min(1, -event.deltaY / 50)), event);
  };
  box.addEventListener("wheel", onWheel, { passive: false });
  box.addEventListener("pointerdown", () => (dragged = false));
  box.addEventListener("pointermove", (event) => {
    if (event.pointerType !== "mouse" || event.buttons !== 1 || event.target === box) return;
    dragged ||= Math.abs(event.movementX) + Math.abs(event.movementY) > 1;
    box.scrollBy(-event.movementX, -event.movementY);
  });
  // Only the width counts: resizing the picture changes the height of the box.
  let width = 0;
  const sized = new ResizeObserver(() => {
    if (box.offsetWidth !== width) requestAnimationFrame(() => box.isConnected && resize());
    width = box.offsetWidth;
  });
  sized.observe(box);

  return {
    resize,
    zoom,
    reveal,
    wasDragged: () => dragged,
    close: () => sized.disconnect(),
    show(picture) {
      const [left, top] = [box.scrollLeft, box.scrollTop];
      box.replaceChildren(picture);
      apply();
      box.scrollTo(left, top);
    },
    toggleFit() {
      asked = whole ? 1 : "fit";
      resize();
      reveal(current());
    },
  };
}

// The ids of the nodes that have every word; those that have them in their name come first.
function matching(nodes, words) {
  const has = (...texts) => words.every((word) => texts.join("\n").toLowerCase().includes(word));
  const named = nodes.filter((node) => has(node.name));
  const others = nodes.filter((node) => has(node.name, node.state, node.operations, ...node.absorbed, ...node.columns.map(([name]) => name)));
  return [...new Set([...named, ...others])].map((node) => node.id);
}

// A node with its ancestors and descendants; null if it is not shown.
function lineage(nodes, id) {
  const parents = new Map(nodes.map((node) => [node.id, node.parents]));
  if (!parents.has(id)) return null;
  const children = new Map(nodes.map((node) => [node.id, []]));
  for (const node of nodes) for (const parent of node.parents) children.get(parent)?.push(node.id);
  const reached = (onward) => {
    const found = new Set([id]);
    for (const each of found) for (const next of onward.get(each) ?? []) found.add(next);
    return found;
  };
  return new Set([...reached(parents), ...reached(children)]);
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

function columnsOf(node, table) {
  add(table, "caption", "", "Columns");
  for (const [name, type] of node.columns) {
    const row = add(table, "tr");
    add(row, "th", "", name).setAttribute("scope", "row");
    add(row, "td", "", type);
  }
}

function nearest(nodes, from, key) {
  const centre = (node) => {
    const box = node.getBoundingClientRect();
    return [box.x + box.width / 2, box.y + box.height / 2];
  };
  const [dx, dy] = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] }[key];
  const [x, y] = centre(from);
  let best = null;
  let least = Infinity;
  for (const node of nodes) {
    const [px, py] = centre(node);
    const along = (px - x) * dx + (py - y) * dy;
    const across = Math.abs((px - x) * dy) + Math.abs((py - y) * dx);
    if (along > 1 && along + 2 * across < least) {
      least = along + 2 * across;
      best = node;
    }
  }
  return best;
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
  const shown = showGraph(el, model.get("graph"), { saveReceipt });
  const note = add(el, "p", "zkp-graph-note");
  note.setAttribute("role", "status");
  const draw = () => shown.update(model.get("graph"));
  const save = (message, buffers) => {
    if (message.receipt !== undefined && buffers.length) download(message.receipt, buffers[0]);
  };
  model.on("change:graph", draw);
  model.on("msg:custom", save);
  return () => {
    model.off("change:graph", draw);
    model.off("msg:custom", save);
  };
}

export default { render };
