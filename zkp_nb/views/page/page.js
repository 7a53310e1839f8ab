// The page: takes files, has the worker check them, and draws what it says.

// A reader adds `#result-3` to a link that has a fragment already, where it would become a part of the id.
const anchored = location.hash.replace(/^(#.+?)(?:#|%23)(result-\d+)$/, "$1&at=$2");
if (anchored !== location.hash) history.replaceState(null, "", anchored);

const text = (name) => document.getElementById(name).textContent;
const module = (source) => URL.createObjectURL(new Blob([source], { type: "text/javascript" }));
const { add, build, prose, receiptCard } = await import(module(text("receipt.js")));
const { compareAddedPages, forgetFirstView, replaceFirstView, shownByPage } = await import(module(text("story.js")));
await import(module(text("explore.js")));

// A file name may hold control characters that reorder or hide its text.
const printable = (name) => name.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, (each) => `\\u{${each.codePointAt(0).toString(16)}}`);

const MAX_BYTES = 2 ** 29; // of all files, which the worker holds in memory
const TYPING_PAUSE = 600; // milliseconds

// The shares of the progress bar at which the verifier is loaded, and has started.
const [LOADED, STARTED] = [0.25, 0.4];

const [headline, waitingLine, state, progress, verdict, preview, proofs, together, receipts] = [
  "headline", "waiting", "state", "progress", "verdict", "preview", "proofs", "together", "receipts",
].map((id) => document.getElementById(id));
const fields = [...document.querySelectorAll("input[type=text]")];
// The files of each step by their paths. Only those of `own` can confirm anything.
const chosen = { received: new Map(), own: new Map() };
const embedded = new Set();
// The register that serves this page, if one does. A link to it may name a result and an agreement id.
// A site's page lies in a folder of its own, and names its result itself.
const { served, siteResult, onRequest } = document.body.dataset;
const holdsTrail = document.body.dataset.holdsTrail === "true";
// Some hosts redirect a folder's address to the one without a slash, from which relative links lead astray.
if (siteResult && /\/[0-9a-f]{40}$/.test(location.pathname)) history.replaceState(null, "", `${location.pathname}/${location.search}${location.hash}`);
const register = served === "true" && location.protocol.startsWith("http") ? new URL(siteResult ? ".." : ".", location.origin + location.pathname).href : undefined;
const linked = new URLSearchParams(register ? location.hash.slice(1) : "");
const linkedPath = siteResult || (linked.get("result") ?? (register && new URLSearchParams(location.search).get("result")));
const suppliedId = linked.get("id") ?? document.body.dataset.agreement;
const idField = document.getElementById("method_id");
let medium = "page"; // or "sent-link" or "sent-page", while the id is the one that came with the result
let hasNoResult = false; // the linked one cannot be fetched, which the verifier's progress must not hide
let signerLists = {}; // what each signer's site has answered, once the reader has asked it: [status, text]
let revision = 0; // of the inputs; an answer to an earlier one is dropped

// A server never sees a link's fragment. Asked for the result by name, it sends the story with the page.
if (linkedPath && !siteResult && new URLSearchParams(location.search).get("result") !== linkedPath) {
  location.replace(`?result=${encodeURIComponent(linkedPath).replace("%2F", "/")}${location.hash}`);
  await new Promise(() => {});
}

// The verifier is many times larger than a story, so a reader who only reads does not fetch it.
const checkButton = document.getElementById("check-now");
let startCheck = () => {};
let firstLists = {}; // what the signers' sites answer to that click
const requested = holdsTrail ? trailCheckRequest() : onRequest === "true" && suppliedId ? checkRequest() : Promise.resolve();

// A trail's reader needs the form, to add the data files and the signer's key.
async function trailCheckRequest() {
  checkButton.textContent = "Check it here";
  checkButton.hidden = false;
  await new Promise((resolve) => (checkButton.onclick = startCheck = resolve));
  checkButton.hidden = true;
  showForm();
  document.getElementById("signer").focus();
}

function checkRequest() {
  if (!register) {
    announce("To be checked, this page must come from a web server.");
    return new Promise(() => {});
  }
  const note = document.getElementById("download");
  const domains = document.body.dataset.signers.split(" ").filter(Boolean);
  const size = `${Math.ceil(linkedParts().size / 1e6)} MB`;
  note.textContent = domains.length > 0 ? `Asks ${domains.join(" and ")}, and downloads ${size}.` : `Downloads ${size}.`;
  if (domains.length > 0) checkButton.textContent = "Check both";
  checkButton.hidden = note.hidden = false;
  return new Promise((resolve) => (checkButton.onclick = startCheck = resolve)).then((click) => {
    // Only the button, whose line names the sites, has them asked.
    if (click) firstLists = signerListsOf(domains);
    checkButton.hidden = note.hidden = true;
    waitingLine.focus({ preventScroll: true });
  });
}

// The worker answers questions in the order in which they were asked.
const worker = new Worker(module(text("worker.js")));
const waiting = [];
// The number of equations is not known beforehand, so each one fills a share of what is left of the bar.
worker.onmessage = ({ data }) => (data.equation ? (progress.value += (1 - progress.value) / 12) : waiting.shift()(data));
worker.onerror = () => announce("This browser cannot run the verifier. Use a newer one, or “zkp verify”.");
const ask = (...question) => {
  worker.postMessage(question);
  return new Promise((resolve) => waiting.push(resolve));
};

// What the page holds of a kind, by name: [name, bytes].
function held(kind) {
  return [...document.querySelectorAll(`script[data-${kind}]:not([data-address])`)].map((each) => {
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

function linkedParts() {
  const links = [...document.querySelectorAll("script[data-address]")].map((link) => link.dataset);
  return { links, size: links.reduce((sum, { size }) => sum + Number(size), 0) };
}

// The parts that a register's page only links to: [name, bytes].
function fetchedParts() {
  const { links, size: total } = linkedParts();
  const count = (chunk, stream) => {
    progress.value += (LOADED * chunk.length) / total;
    stream.enqueue(chunk);
  };
  const download = async (address, cache) => {
    const response = await fetch(new URL(address, register), { cache });
    if (!response.ok) throw new Error(`the register answers with the status ${response.status}`);
    return new Response(response.body.pipeThrough(new TransformStream({ transform: count }))).blob();
  };
  return Promise.all(
    links.map(async ({ part, address, size }) => {
      // Its address changes with its content, so a right copy stays valid whatever the host's headers say.
      const kept = await download(address, "force-cache").catch(() => null);
      if (kept && (await isPart(kept, address, size))) return [part, kept];
      const fresh = await download(address, "reload");
      if (await isPart(fresh, address, size)) return [part, fresh];
      throw new Error("the register answers with another file");
    }),
  );
}

// A browser hashes only for a page that came over HTTPS or from this machine.
async function isPart(blob, address, size) {
  if (blob.size !== Number(size) || !crypto.subtle) return blob.size === Number(size);
  const digest = new Uint8Array(await crypto.subtle.digest("SHA-256", await blob.arrayBuffer()));
  return address.includes([...digest.slice(0, 16)].map((byte) => byte.toString(16).padStart(2, "0")).join(""));
}

async function start() {
  showProgress("Loading the verifier.", 0);
  let parts;
  try {
    parts = [...held("part"), ...(await fetchedParts())];
  } catch (error) {
    return `The verifier cannot be loaded: ${error.message}. Load the page again.`;
  }
  if (!hasNoResult) showProgress("Starting the verifier.", LOADED);
  const { error } = await ask("start", Object.fromEntries(parts));
  return error === undefined ? "" : `The verifier does not start in this browser: ${error}`;
}

let queue = requested.then(start).then((problem) => {
  if (!hasNoResult) announce(problem, problem === "" && document.body.dataset.layout === "form");
  document.body.dataset.ready = String(problem === "");
});

function announce(message, isSpokenOnly = false) {
  state.textContent = message;
  progress.hidden = true;
  waitingLine.classList.toggle("spoken", isSpokenOnly);
}

function showProgress(message, share) {
  announce(message);
  progress.hidden = false;
  progress.value = share;
}

// Removes the verdict at once, so that it never stands beside other inputs than its own.
function clearVerdict() {
  revision++;
  for (const place of [verdict, together, receipts]) place.replaceChildren();
  proofs.hidden = true;
}

function refresh(delay = 0) {
  clearVerdict();
  const current = revision;
  verdict.setAttribute("aria-busy", "true");
  setTimeout(() => (queue = queue.then(() => check(current))), delay);
}

async function check(current) {
  if (current !== revision || document.body.dataset.ready !== "true") return;
  showProgress("Checking the proofs.", STARTED);
  const size = [...chosen.received.values(), ...chosen.own.values()].reduce((sum, file) => sum + file.size, 0);
  const typed = Object.fromEntries(fields.map((field) => [field.id, field.value.trim()]));
  const entered = { ...typed, medium, signer_lists: signerLists, can_ask: document.body.dataset.asksSigners === "true" };
  const { answer, error } =
    size > MAX_BYTES
      ? { error: "The files are larger than 512 MiB. Add only the result, or use `zkp audit`." }
      : await ask("check", [...chosen.received], [...chosen.own], entered, register);
  const pages = error === undefined ? await addedStories() : [];
  if (current !== revision) return;
  // A reader who has chosen other files is not told how these differ from the first view.
  if (![...chosen.received.values()].some((file) => embedded.has(file))) forgetFirstView(headline, preview);
  if (holdsTrail && ![...chosen.received.values()].includes(ownTrail)) report.replaceChildren();
  conclude(() => (error === undefined ? draw(answer, pages) : drawError(error)));
}

// What each page of a story that the reader has added shows by itself.
async function addedStories() {
  const pages = [...chosen.received].filter(([path, file]) => isLooseReport(path) && file !== ownTrail);
  const shown = await Promise.all(pages.map(([, file]) => file.text().then(shownByPage, () => null)));
  return shown.filter(Boolean);
}

const listAddress = (domain) => `https://${domain}/.well-known/zkp-signers.json`;

// The status is 0 if the site gives no answer that a page may read. A redirect could lead to a file of the author's.
async function signerListOf(domain) {
  const options = { cache: "no-store", credentials: "omit", redirect: "error", referrerPolicy: "no-referrer" };
  try {
    const response = await fetch(listAddress(domain), { ...options, signal: AbortSignal.timeout(30_000) });
    return [response.status, await response.text()];
  } catch {
    return [0, ""];
  }
}

async function signerListsOf(domains) {
  return Object.fromEntries(await Promise.all(domains.map(async (domain) => [domain, await signerListOf(domain)])));
}

// The story stays in view meanwhile, since its files are the same.
async function askSigners(domains) {
  const current = ++revision;
  verdict.setAttribute("aria-busy", "true");
  showProgress("Asking the signer's site.", LOADED);
  const answers = await signerListsOf(domains);
  if (current !== revision) return;
  signerLists = { ...signerLists, ...answers };
  await (queue = queue.then(() => check(current)));
  verdict.querySelector(".zkp-banner summary")?.focus();
}
verdict.addEventListener("click", ({ target }) => {
  if (!target.matches("#verdict > div > .zkp-signatures button[data-signer-domains]")) return;
  target.disabled = true;
  askSigners(target.dataset.signerDomains.split(" "));
});

// A site is asked only with a click or with Enter, since each part of a domain that is being typed is another domain.
// A page on a disk can reach only the signers that its own result names. For any other, the reader saves the list.
const [signerField, askLine, saveLine, listInput] = ["signer", "ask-domain", "save-list", "signer-list"].map((id) => document.getElementById(id));
const askButton = askLine.querySelector("button");
let typedDomain = "";
signerField.addEventListener("input", () => {
  delete signerLists[typedDomain];
  const typed = signerField.value.trim().toLowerCase().replace(/^https:\/\/|\/$/g, "");
  typedDomain = /^[a-z0-9-]+(\.[a-z0-9-]+)*(:\d+)?$/.test(typed) && /[.:]/.test(typed) ? typed : "";
  const canReach = served === "true" || document.body.dataset.signers.split(" ").includes(typedDomain);
  askLine.hidden = typedDomain === "" || !canReach;
  saveLine.hidden = typedDomain === "" || canReach;
  askButton.textContent = `Ask ${typedDomain}`;
  Object.assign(saveLine.querySelector("a"), { href: listAddress(typedDomain), textContent: `the list of ${typedDomain}` });
});
signerField.onkeydown = ({ key }) => {
  if (key === "Enter" && !askLine.hidden) askButton.click();
};
askButton.onclick = () => askSigners([typedDomain]);
listInput.onchange = async () => {
  const domain = typedDomain;
  const list = await listInput.files[0].text();
  listInput.value = "";
  signerLists = { ...signerLists, [domain]: [200, list] };
  refresh();
};

// An article hides the form, so the field is one click from the sentence that asks for it.
function offerSignerField() {
  const signatures = verdict.querySelector(":scope > div > .zkp-signatures");
  if (signatures === null || document.body.dataset.layout !== "article") return;
  const button = add(add(signatures, "p"), "button", "Enter the signer's key or domain");
  button.onclick = () => {
    showForm();
    button.remove();
    signerField.focus();
  };
}

// Puts the outcome in the place of the first view and of the progress bar.
function conclude(drawOutcome) {
  document.getElementById("claim").replaceChildren();
  const isAsShown = replaceFirstView(headline, preview, verdict, () => {
    verdict.replaceChildren();
    drawOutcome();
    const lines = [...verdict.querySelectorAll(".zkp-banner > p:first-child, .zkp-banner > details > summary")];
    announce(lines.map((line) => line.textContent).join(" "), true);
  });
  verdict.setAttribute("aria-busy", "false");
  // Someone who is reading the article is interrupted only by bad news.
  const isAsClaimed = isAsShown && verdict.querySelector("[data-status=confirmed], .zkp-banner-draft") !== null;
  if (isAsClaimed && document.body.dataset.layout === "article") return;
  verdict.querySelector("#differs, .zkp-banner")?.scrollIntoView({ block: "nearest" });
}

function drawError(reason) {
  prose(add(verdict, "div", undefined, "zkp-banner zkp-banner-unconfirmed"), "p", `Not checked. ${reason}`);
}

function showForm() {
  startCheck();
  document.body.dataset.layout = "form";
}

// A trail has no agreement. Its reader needs only the signer's key, and an id that they have entered stays in view.
function showTrailForm(isTrail) {
  document.body.classList.toggle("has-trail", isTrail && idField.value === "");
}

function draw(answer, addedPages) {
  build(verdict, answer.verdict);
  compareAddedPages(addedPages, verdict);
  showTrailForm(holdsTrail || verdict.querySelector(":scope > div > .zkp-trail") !== null);
  if (answer.lacksSigner) offerSignerField();
  proofs.hidden = !answer.hasProofs;
  drawProofs();
}

// Only once they are opened. A graph also takes its size from its place, which has none while it is folded.
async function drawProofs() {
  if (proofs.hidden || !proofs.open || receipts.hasChildNodes()) return;
  const current = revision;
  const note = add(receipts, "p", "Reading the receipts.");
  const { answer, error } = await ask("proofs");
  // It comes with the verifier, since most readers never open the graph.
  const { showGraph } = await import(module((await ask("graphScript")).answer));
  if (current !== revision) return;
  if (error !== undefined) {
    note.textContent = `The receipts cannot be shown. ${error}`;
    return;
  }
  note.remove();
  for (const [name, view] of answer.receipts) {
    const section = add(receipts, "section");
    add(section, "h4", printable(name));
    receiptCard(add(section, "div"), { kind: "checked", view });
  }
  together.hidden = answer.graph === undefined;
  if (together.hidden) return;
  for (const sentence of answer.origins) prose(together, "p", sentence);
  showGraph(together, answer.graph);
}
proofs.ontoggle = drawProofs;

const hasProof = (path) => /\.(zkp|result|html?)$/i.test(path);
const isLooseReport = (path) => /^[^/]*\.html?$/i.test(path);
const isWholeResult = (path) => hasProof(path) && !/^[^/]*\.zkp$/i.test(path);
const isSlip = (path) => path.endsWith(".slip");

// Loose files add up. A folder with proofs, a result file or a report replaces the result before it.
// Data files that wait for a trail stay, or the verdict on the trail would seem to cover them.
function replacedBy(paths) {
  const earlier = [...chosen.received.keys()].filter((path) => !isSlip(path));
  const earlierProofs = earlier.filter(hasProof);
  if (!paths.some(isWholeResult) || earlierProofs.length === 0) return [];
  const isOneReport = paths.length === 1 && isLooseReport(paths[0]);
  return isOneReport && earlierProofs.every(isLooseReport) ? earlierProofs : earlier;
}

function take(step, files, lists = {}) {
  if (step === "received") for (const path of replacedBy(files.map(([path]) => path))) chosen.received.delete(path);
  for (const [path, file] of files) chosen[step].set(path, file);
  // The answer of a site that the reader has named holds for any result.
  const named = typedDomain in signerLists ? { [typedDomain]: signerLists[typedDomain] } : {};
  if (step === "received") signerLists = { ...lists, ...named };
  listFiles(step);
  refresh();
}

// A folder is one item.
function listFiles(step) {
  const files = chosen[step];
  const itemOf = (path) => path.replace(/\/.*/s, "/");
  const list = document.querySelector(`#${step} .chosen`);
  list.replaceChildren();
  for (const name of new Set([...files.keys()].map(itemOf))) {
    const item = add(list, "li");
    add(item, "span", printable(name));
    if (embedded.has(files.get(name))) addSaveLink(item, files.get(name));
    const remove = add(item, "button", "Remove");
    remove.setAttribute("aria-label", `Remove ${printable(name)}`);
    remove.onclick = () => {
      for (const path of files.keys()) if (itemOf(path) === name) files.delete(path);
      document.querySelector(`#${step} button`).focus();
      take(step, []);
    };
  }
}

// What came with the page can be checked elsewhere, too.
function addSaveLink(item, file) {
  const link = add(item, "a", "Save");
  link.href = URL.createObjectURL(file);
  link.download = file.name;
  link.setAttribute("aria-label", `Save ${printable(file.name)}`);
}

// The [path, file] of a dropped file, or of all in a dropped folder.
async function filesBelow(entry) {
  if (entry.isFile) return [[entry.fullPath.slice(1), await new Promise((...settle) => entry.file(...settle))]];
  const reader = entry.createReader();
  const files = [];
  for (let batch; (batch = await new Promise((...settle) => reader.readEntries(...settle))).length > 0; ) {
    files.push(...(await Promise.all(batch.map(filesBelow))).flat());
  }
  return files;
}

// The same for Chromium, which refuses to list an entry if the page was opened from a disk.
async function filesOfHandle(handle, path = handle.name) {
  if (handle.kind === "file") return [[path, await handle.getFile()]];
  const files = [];
  for await (const child of handle.values()) files.push(...(await filesOfHandle(child, `${path}/${child.name}`)));
  return files;
}

async function takeDropped(step, items) {
  const reads = items.map((item) => {
    const [entry, file] = [item.webkitGetAsEntry(), item.getAsFile()];
    if (!entry?.isDirectory) return [[file.name, file]];
    return item.getAsFileSystemHandle?.().then(filesOfHandle) ?? filesBelow(entry);
  });
  try {
    take(step, (await Promise.all(reads)).flat());
  } catch {
    // The earlier verdict must not pass for that of the folder.
    chosen[step].clear();
    listFiles(step);
    clearVerdict();
    announce("This browser cannot read a dropped folder. Use “Choose a folder”.");
  }
}

for (const input of document.querySelectorAll("input[type=file]")) {
  input.previousElementSibling.onclick = () => input.click();
  if (input === listInput) continue;
  input.onchange = () => {
    showForm();
    take(input.closest(".drop").id, [...input.files].map((file) => [file.webkitRelativePath || file.name, file]));
    input.value = "";
  };
}
for (const field of fields) field.oninput = () => refresh(TYPING_PAUSE);
for (const kind of ["dragenter", "dragover", "dragleave", "drop"]) {
  document.addEventListener(kind, (event) => {
    if (!event.dataTransfer.types.includes("Files")) return;
    event.preventDefault();
    const step = event.target.closest?.("#own") ? "own" : "received";
    const isOver = kind === "dragenter" || kind === "dragover";
    for (const zone of document.querySelectorAll(".drop")) zone.classList.toggle("over", isOver && zone.id === step);
    showForm();
    if (kind === "drop") takeDropped(step, [...event.dataTransfer.items].filter((item) => item.kind === "file"));
  });
}

for (const [given, data] of held("receipt")) {
  let name = given.endsWith(".zkp") ? given : `${given}.zkp`;
  while (chosen.received.has(name)) name = `${embedded.size + 1}-${name}`;
  chosen.received.set(name, new File([data], name));
  embedded.add(chosen.received.get(name));
}
for (const [name, data] of held("result")) {
  chosen.received.set(name, new File([data], name));
  embedded.add(chosen.received.get(name));
}
// A page cannot read its own file, but its report has all of the trail.
const report = document.getElementById("index");
const ownTrail = holdsTrail ? new File([report.innerHTML], "trail.html") : undefined;
if (ownTrail) {
  medium = "sent-page";
  chosen.received.set(ownTrail.name, ownTrail);
  showTrailForm(true);
}
if (chosen.received.size > 0) take("received", []);

// The register has no figures to give, since the result was withdrawn or replaced.
function showEnding(sentence) {
  const banner = add(verdict, "div", undefined, "zkp-banner zkp-banner-unconfirmed");
  banner.setAttribute("role", "alert");
  add(add(banner, "p"), "b", sentence);
  add(add(banner, "p"), "a", "See its history in the register").href = linkedPath.split("/")[0];
}

async function takeLinkedResult(path) {
  try {
    if (!/^[0-9a-f]{40}\/(\d+|latest)\.result$/.test(path)) throw new Error("the link is incomplete");
    const response = await fetch(new URL(path, register), { headers: { "Zkp-For-Page": "1" }, cache: "no-cache" });
    // Some hosts answer a missing file with their front page, and S3 with a refusal.
    const isMissing = [403, 404].includes(response.status) || response.headers.get("Content-Type")?.startsWith("text/html");
    if (isMissing && siteResult) throw new Error("it may have been withdrawn. Load this page again");
    if (response.status === 410 && !siteResult) {
      const sentence = await response.text();
      hasNoResult = true;
      return conclude(() => showEnding(sentence));
    }
    if (response.status === 401) throw new Error("it needs a token from the register's operator");
    if (!response.ok) throw new Error(`it answers with the status ${response.status}`);
    const name = siteResult ? "story.result" : decodeURIComponent(response.headers.get("Content-Disposition").split("''").pop());
    const file = new File([await response.blob()], name);
    embedded.add(file);
    take("received", [[name, file]], await firstLists);
  } catch (error) {
    const reason = `The result cannot be fetched from the register: ${error.message}.`;
    hasNoResult = true;
    // Nothing speaks against a story that is shown already, so it stays, as not yet checked.
    if (preview.querySelector(".zkp-story")) announce(reason);
    else conclude(() => drawError(reason));
  }
}

// A link to a result is `#result-3`, or ends with `&at=result-3` if it needs its other parameters.
function showAnchor() {
  document.getElementById(new URLSearchParams(location.hash.slice(1)).get("at"))?.scrollIntoView();
}
showAnchor();
addEventListener("hashchange", () => {
  const isAnchor = /^#result-\d+$/.test(location.hash);
  if (register && !isAnchor) location.reload();
  else showAnchor();
});
document.getElementById("show-form").hidden = false;
document.getElementById("show-form").onclick = () => {
  showForm();
  idField.focus();
};
if (suppliedId) {
  idField.value = suppliedId;
  // A site's author serves the verifier too, so the link's id adds nothing there.
  medium = linked.has("id") && !siteResult ? "sent-link" : "sent-page";
  // A server's page does not know the id, which also confirms the answers and the article that it links to.
  for (const link of document.querySelectorAll("#index a[href^='check?']")) link.hash = `id=${suppliedId}`;
  idField.addEventListener("input", () => {
    if (idField.value === "") medium = "page";
  });
}
if (linkedPath) {
  document.body.dataset.layout = "article";
  if (!suppliedId) {
    document.body.classList.add("asks-for-id");
    medium = "viewer"; // as there, the field stands alone above the verdict
    idField.focus({ preventScroll: true });
  }
  requested.then(() => takeLinkedResult(linkedPath));
}
