// Buttons, and files to keep.

import { keepKeys } from '../../zkp_nb/views/static/graph.js';
import { add } from '../../zkp_nb/views/static/receipt.js';

/** Appends a button. */
export function button(parent: HTMLElement, label: string, act: () => void): HTMLElement {
  const made = add(parent, 'button', label, 'zkp-button');
  keepKeys(made);
  // A button may appear under the pointer in the middle of a double click, as Stop does in the place of Sign.
  let hasFirstClick = false;
  made.addEventListener('click', ({ detail }) => {
    hasFirstClick ||= detail < 2;
    if (hasFirstClick) {
      act();
    }
  });
  return made;
}

/** Lets the reader keep bytes as a file. */
export function save(bytes: BlobPart, name: string): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([bytes], { type: 'application/octet-stream' }));
  link.download = name;
  link.click();
  URL.revokeObjectURL(link.href);
}

/** Replaces the content of `parent` with a progress bar. A `total` of 0 means that the length is unknown. */
export function showProgress(parent: HTMLElement, stage: string, done: number, total: number): void {
  parent.replaceChildren();
  const bar = add(parent, 'progress');
  bar.setAttribute('aria-label', stage);
  if (total > 0) {
    bar.value = done / total;
  }
  add(parent, 'span', ` ${stage}`);
}
