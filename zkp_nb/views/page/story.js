// Replaces the first view of a story by the one that the check gave, and tells the reader if the two differ.

// The marks change with the check.
const NOT_COMPARED = ':has(> mark[class^="zkp-is-"]), .zkp-verdict, .zkp-mark-waived';
const DIFFERS = "Warning: what this page showed before the check differs from the result that it checked. Disregard what you have read. Everything below comes from the check.";
const REFUSED = "Warning: the check did not confirm what this page showed before it. Disregard what you have read.";
const ADDED_DIFFERS = "Warning: the page that you added shows another story than the result inside it. It was edited, or another version of zkp-nb wrote it. Rely only on what is below, which comes from the check.";

// What the reader saw before the check, if that differed. Each later check of the same result repeats the warning.
let disputed = null;

/** Empties the first view, since the reader has chosen another result. */
export function forgetFirstView(...parts) {
  for (const part of parts) part.replaceChildren();
  disputed = null;
}

/** Has `draw` fill `verdict`, and empties `headline` and `preview`. Returns whether the reader has seen nothing but what was checked. */
export function replaceFirstView(headline, preview, verdict, draw) {
  // Whatever stands in the first view counts as read, also outside its story.
  const shown = preview.querySelector(".zkp-story") ? content(headline, preview) : disputed;
  const place = preview.getBoundingClientRect().top;
  const isReading = scrollY > 0;
  const opened = [...preview.querySelectorAll("details")].map((fold) => fold.open);
  draw();
  for (const part of [headline, preview]) part.replaceChildren();
  if (!shown) return true;

  const story = verdict.querySelector(".zkp-story");
  const isValid = story !== null && verdict.querySelector("[data-status=failed]") === null;
  if (isValid && areEqual(shown, content(verdict.querySelector(".zkp-headline"), story))) {
    story.querySelectorAll("details").forEach((fold, number) => (fold.open = opened[number]));
    if (isReading && disputed === null) scrollBy(0, story.getBoundingClientRect().top - place);
    disputed = null;
    return true;
  }
  disputed = shown;
  warn(verdict, isValid ? DIFFERS : REFUSED);
  return false;
}

/** Returns what the page of a story shows before its own check; null for any other page. Nothing in it runs. */
export function shownByPage(html) {
  const page = new DOMParser().parseFromString(html, "text/html");
  if (page.querySelector("script[data-result]") === null) return null;
  return content(page.getElementById("headline"), page.getElementById("preview"));
}

/** Warns if a page that the reader has added shows another story than the one that was checked. */
export function compareAddedPages(pages, verdict) {
  const story = verdict.querySelector(".zkp-story");
  if (story === null || verdict.querySelector("#differs") !== null) return;
  const checked = content(verdict.querySelector(".zkp-headline"), story);
  if (pages.some((shown) => !areEqual(shown, checked))) warn(verdict, ADDED_DIFFERS);
}

function warn(verdict, sentence) {
  const warning = Object.assign(document.createElement("div"), { id: "differs", textContent: sentence });
  warning.setAttribute("role", "alert");
  verdict.prepend(warning);
}

// The text of a story with its links and formulas, and its pictures.
function content(...roots) {
  const seen = { text: "", pictures: [] };
  const visit = (node) => {
    if (node.nodeType === Node.TEXT_NODE) seen.text += node.data;
    if (node.nodeType !== Node.ELEMENT_NODE || node.matches(NOT_COMPARED)) return;
    if (node.localName === "img") seen.pictures.push(node.getAttribute("src"));
    seen.text += node.dataset?.explore ?? ""; // explore.js computes from this and the table
    if (node.localName === "a") seen.text += node.getAttribute("href");
    // The markup of a formula depends on the version of the library that made it.
    if (node.localName === "math") seen.text += node.getAttribute("alttext");
    else node.childNodes.forEach(visit);
    if (["td", "th", "mark"].includes(node.localName)) seen.text += "|"; // so that no digit can change cells
  };
  for (const root of roots) root?.childNodes.forEach(visit);
  return { ...seen, text: seen.text.replace(/\s/g, "") };
}

// A large picture is left out of a register's first view.
function areEqual(shown, checked) {
  const isSamePicture = (source, number) => source === null || source === checked.pictures[number];
  return shown.text === checked.text && shown.pictures.length === checked.pictures.length && shown.pictures.every(isSamePicture);
}
