// Shows a graph: the picture that the kernel drew, with selection, arrow keys and what a click tells.
//
//   const shown = showGraph(element, { svg, nodes }, { saveReceipt: (entry) => ... });
//   shown.update({ svg, nodes });   // from then on
//   shown.remove();
//
// The JSON is that of `graph_json` in graphview.py. The widget below and the side panel of the JupyterLab
// extension both use this. Text from the kernel enters the page as text only; the picture is parsed as XML,
// and was escaped where it was made.

const MARGIN = 14; // of the picture, in pixels
const READABLE = 0.7; // of its size: a graph is shown whole by itself as long as it need not be smaller

export function showGraph(element, graph, { saveReceipt } = {}) {
  const frame = add(element, "div", "zkp-graph-frame");
  const fit = add(frame, "button", "", "Fit");
  fit.setAttribute("aria-label", "Fit the whole graph");
  let asked = false;
  fit.addEventListener("click", () => {
    asked = true;
    showWhole(!box.classList.contains("zkp-whole"));
  });
  const box = add(frame, "div", "zkp-graph-box");
  keepKeys(element);
  const panel = add(element, "div", "zkp-graph-panel");
  panel.setAttribute("role", "region");
  panel.setAttribute("aria-label", "About the chosen frame");
  const news = add(element, "div", "zkp-graph-news");
  news.setAttribute("role", "status");
  let chosen = null;
  let told = null;

  const nodes = () => [...box.querySelectorAll(".zkp-node")];

  function choose(id) {
    chosen = id;
    for (const node of nodes()) node.setAttribute("aria-pressed", String(node.dataset.id === chosen));
    tell();
  }

  function tell() {
    const node = graph.nodes.find((each) => each.id === chosen);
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
    add(panel, "p", "", node.sentence);
    for (const fact of node.facts) add(panel, "p", "", fact);
    if (node.columns.length) columnsOf(node, add(panel, "table"));
    if (node.entry !== null && saveReceipt) {
      const button = add(panel, "button", "", `Save receipt of entry ${node.entry}`);
      button.addEventListener("click", () => saveReceipt(node.entry));
      if (focused) button.focus({ preventScroll: true });
    }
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
    else if (event.key === "Home") next = all[0];
    else if (event.key === "End") next = all[all.length - 1];
    else if (event.key.startsWith("Arrow")) next = nearest(all, node, event.key);
    else return;
    next?.focus();
    event.preventDefault();
  }

  // Brings the chosen frame into view, else the newest.
  function settle() {
    const frame = box.querySelector('[aria-pressed="true"]') ?? nodes().at(-1);
    if (!frame) return;
    const [node, seen] = [frame.getBoundingClientRect(), box.getBoundingClientRect()];
    box.scrollBy(node.right + MARGIN - seen.right, node.y + node.height / 2 - seen.y - seen.height / 2);
  }

  function showWhole(whole) {
    const before = box.classList.contains("zkp-whole");
    box.classList.toggle("zkp-whole", whole);
    fit.setAttribute("aria-pressed", String(whole));
    if (before && !whole) settle();
  }

  // Until somebody chooses, a graph that is just too large is made a little smaller.
  function size() {
    const { width, height } = box.firstChild.viewBox.baseVal;
    const room = Math.min(box.clientWidth / width, parseFloat(getComputedStyle(box).maxHeight) / height);
    if (!asked) showWhole(room < 1 && room >= READABLE);
  }

  // There is no size before the page has room for the graph.
  let placed = false;
  const sized = new ResizeObserver(() => {
    if (!box.clientWidth) return;
    size();
    if (!placed) settle();
    placed = true;
    const cut = box.scrollWidth > box.clientWidth || box.scrollHeight > box.clientHeight;
    fit.hidden = !cut && !box.classList.contains("zkp-whole");
  });
  sized.observe(box);

  function draw() {
    const focused = box.querySelector(".zkp-node:focus")?.dataset.id;
    const stop = box.querySelector('.zkp-node[tabindex="0"]')?.dataset.id;
    const picture = new DOMParser().parseFromString(graph.svg, "image/svg+xml").documentElement;
    box.replaceChildren(document.importNode(picture, true));
    const all = nodes();
    for (const node of all) {
      node.setAttribute("role", "button");
      node.setAttribute("aria-pressed", String(node.dataset.id === chosen));
      node.addEventListener("click", () => {
        node.focus();
        choose(node.dataset.id);
      });
      node.addEventListener("focus", () => enter(node));
      node.addEventListener("keydown", (event) => onKey(event, node));
    }
    enter(all.find((node) => node.dataset.id === stop) ?? all[0]);
    all.find((node) => node.dataset.id === focused)?.focus({ preventScroll: true });
    if (box.clientWidth) size();
    tell();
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
    sized.disconnect();
    element.replaceChildren();
  };
  return { update, remove };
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
