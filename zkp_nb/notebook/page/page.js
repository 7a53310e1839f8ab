// The page: takes files, has the worker check them, and draws what it says as the JupyterLab extension does.

const text = (name) => document.getElementById(name).textContent;
const module = (source) => URL.createObjectURL(new Blob([source], { type: "text/javascript" }));
const { add, prose, receiptCard } = await import(module(text("receipt.js")));
const { showGraph } = await import(module(text("graph.js")));

// A file name may hold control characters that reorder or hide its text.
const printable = (name) => name.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, (each) => `\\u{${each.codePointAt(0).toString(16)}}`);

const ENOUGH = 2 ** 23; // bytes of a file: the verifier refuses longer receipts than that

const state = document.getElementById("state");
const log = document.getElementById("log");
const contribution = document.getElementById("contribution");
const receipts = new Map(); // what is shown of each file, by its content

// The worker answers questions in the order in which they were asked.
const worker = new Worker(module(text("worker.js")));
const waiting = [];
worker.onmessage = ({ data }) => waiting.shift()(data);
worker.onerror = () => (state.textContent = "This browser cannot run the verifier. Use a newer one, or “zkp verify”.");
const ask = (...question) => {
  worker.postMessage(question);
  return new Promise((resolve) => waiting.push(resolve));
};

// What the page holds of a kind, by name: [name, bytes].
function held(kind) {
  return [...document.querySelectorAll(`script[data-${kind}]`)].map((each) => {
    each.remove();
    return [each.dataset[kind], decoded(each.textContent)];
  });
}

function decoded(base64) {
  if (Uint8Array.fromBase64) return Uint8Array.fromBase64(base64);
  const letters = atob(base64);
  const data = new Uint8Array(letters.length);
  for (let at = 0; at < data.length; at++) data[at] = letters.charCodeAt(at);
  return data;
}

// The receipts in an audit report or in another page, found as in ledger/embedded.py. Any other file is itself.
async function receiptsIn(file) {
  if (!/\.html?$/i.test(file.name)) return [file];
  const found = [...(await file.text()).matchAll(/ data-receipt="([^"]*)"(?:>| href="data:[^,"]*,)([^<"]*)/g)];
  const content = (base64) => {
    try {
      return decoded(base64);
    } catch {
      return ""; // refused like any damaged receipt
    }
  };
  return found.length > 0 ? found.map(([, name, base64]) => new File([content(base64)], name)) : [file];
}

ask("start", Object.fromEntries(held("part"))).then(({ error }) => {
  state.textContent = error === undefined ? "" : `The verifier does not start in this browser: ${error}`;
  document.body.dataset.ready = String(error === undefined);
});

// Receipts that came with the page stand first.
const own = new Set(held("receipt").map(([name, data]) => new File([data], name)));
if (own.size > 0) {
  document.getElementById("given").textContent = "What receipts say, and whether it is true.";
  document.getElementById("receipts").after(document.getElementById("drop"));
  take(own);
}

async function take(files) {
  for (const file of (await Promise.all([...files].map(receiptsIn))).flat()) {
    const data = new Uint8Array(await file.slice(0, ENOUGH).arrayBuffer());
    const content = new TextDecoder().decode(data);
    if (receipts.has(content)) continue;
    const section = add(document.getElementById("receipts"), "section");
    const title = add(section, "h2", printable(file.name));
    if (own.has(file)) save(title, file);
    receipts.set(content, { name: file.name, data, place: add(section, "div") });
    check(receipts.get(content));
  }
  tell();
}

async function check(receipt) {
  receiptCard(receipt.place, { kind: "checking" });
  const { answer: view, error: why } = await ask("check", receipt.data, log.value.trim());
  if (why !== undefined) {
    receiptCard(receipt.place, { kind: "unchecked", why, claim: "" });
    return;
  }
  receiptCard(receipt.place, { kind: "checked", view }, receipts.size === 1 && !view.publishes);
  // Published values come before the lineage.
  if (view.publishes) document.getElementById("receipts").after(document.getElementById("together"));
}

// Where the tables came from, by all receipts together.
async function tell() {
  if (receipts.size < 2) return;
  const { answer, error } = await ask("together", [...receipts.values()].map(({ name, data }) => [name, data]), log.value.trim());
  const place = document.getElementById("together");
  place.replaceChildren();
  add(place, "h2", "Together they say");
  const card = add(place, "div", undefined, "zkp-card");
  if (error !== undefined) {
    add(card, "p", `Where the tables came from cannot be told: ${error}`);
    return;
  }
  for (const sentence of [...answer.answers, ...answer.remarks]) prose(card, "p", sentence);
  showGraph(card, answer.graph);
}

// What came with the page can be checked elsewhere, too.
function save(title, file) {
  const link = add(title, "a", "Save");
  link.href = URL.createObjectURL(file);
  link.download = file.name;
  link.setAttribute("aria-label", `Save ${file.name}`);
}

const drop = document.getElementById("drop");
const files = document.getElementById("files");
files.addEventListener("change", () => take([...files.files]));
for (const kind of ["dragenter", "dragover", "dragleave", "drop"]) {
  document.addEventListener(kind, (event) => {
    event.preventDefault();
    drop.classList.toggle("over", kind === "dragenter" || kind === "dragover");
    if (kind === "drop") take([...event.dataTransfer.files]);
  });
}

function again() {
  for (const receipt of receipts.values()) check(receipt);
  tell();
}
log.addEventListener("change", again);
contribution.addEventListener("change", async () => {
  const { error } = await ask("know", contribution.value.trim());
  contribution.setCustomValidity(error ?? "");
  if (contribution.reportValidity()) again();
});
