// A receipt in the output of a cell, also of a notebook that is not trusted: it is checked each time it is shown, so
// what is seen comes from this reader's own machine and not from whoever wrote the notebook.

import type { IRenderMime } from '@jupyterlab/rendermime-interfaces';
import { Widget } from '@lumino/widgets';
import canonicalize from 'canonicalize';

import { keepKeys } from '../../zkp_nb/views/static/graph.js';
import { add, receiptCard } from '../../zkp_nb/views/static/receipt.js';
import { check } from './check';
import { button, save } from './dom';
import { addTrailButtons, showTrail, trailOf } from './trail';

/** MIME type of a receipt document. */
export const RECEIPT_TYPE = 'application/vnd.zkp.receipt+json';

/** MIME type of the owner's notes beside a receipt, such as why a column is not proven. */
export const NOTES_TYPE = 'application/vnd.zkp.notes+json';

/**
 * Has the style sheet write "receipt checked" into the margin, where nothing that an output holds can write. It is an
 * attribute because the sanitizer drops these from untrusted HTML, and lets classes pass.
 */
const CHECKED = 'data-zkp-checked';

/** Shows a receipt that a cell gave out. */
export class ReceiptOutput extends Widget implements IRenderMime.IRenderer {
  private _latest = 0;

  constructor() {
    super();
    this.addClass('zkp-output');
    this.node.setAttribute('role', 'status');
    keepKeys(this.node);
  }

  /** Checks the receipt of `model` and shows the verdict. */
  async renderModel(model: IRenderMime.IMimeModel): Promise<void> {
    const turn = ++this._latest;
    this.node.toggleAttribute(CHECKED, false);
    receiptCard(this.node, { kind: 'checking' });
    try {
      const text = canonicalize(model.data[RECEIPT_TYPE]) ?? '';
      const view = await check(text);
      if (turn === this._latest) {
        const trail = trailOf((model.data[NOTES_TYPE] as { trail?: unknown } | null | undefined)?.trail);
        const next = trail.grade === '' ? (view.next ?? []) : [];
        // The server does not know who has signed. The mark in the margin stays the server's own.
        const signers = model.trusted && trail.isUnderSignersSetup ? view.if_signers : undefined;
        const shown = view.ok ? { ...view, ...signers, next } : view;
        const card = receiptCard(this.node, { kind: 'checked', view: shown });
        if (view.ok) {
          // Above the figures, since a note may say that their column has no proven origin.
          const figures = card.children.item(1);
          for (const note of notesOf(model)) {
            const text = `The notebook adds, unchecked: ${note}`;
            card.insertBefore(add(card, 'p', text, 'zkp-warning'), figures);
          }
          const server = serverOf(model);
          if (server !== '') {
            const text = `Logged on ${server}, according to the notebook.`;
            card.insertBefore(add(card, 'p', text, 'zkp-quiet'), card.querySelector(':scope > details'));
          }
          showTrail(card, trail, model.trusted);
          const hasGap = trail.isOutdated || !['', 'committed', 'proven'].includes(trail.grade);
          this.node.setAttribute(CHECKED, hasGap ? 'partly' : view.tone);
          const actions = add(card, 'div');
          addTrailButtons(actions, add(card, 'div', undefined, 'zkp-card-reply'), trail);
          button(actions, 'Save receipt', () => save(`${text}\n`, 'receipt.zkp'));
        }
      }
    } catch (error) {
      if (turn === this._latest) {
        const why = error instanceof Error ? error.message : '';
        receiptCard(this.node, { kind: 'unchecked', why, claim: claimOf(model) });
      }
    }
  }
}

function claimOf(model: IRenderMime.IMimeModel): string {
  const text = model.data['text/plain'];
  return Array.isArray(text) ? text.join('') : typeof text === 'string' ? text : '';
}

/** Only an address is accepted, since the notebook's author could put any sentence here. */
function serverOf(model: IRenderMime.IMimeModel): string {
  const server = (model.data[NOTES_TYPE] as { server?: unknown } | null | undefined)?.server;
  return typeof server === 'string' && /^https?:\/\/[!-~]{1,200}$/.test(server) ? server : '';
}

function notesOf(model: IRenderMime.IMimeModel): string[] {
  const notes = (model.data[NOTES_TYPE] as { notes?: unknown } | null | undefined)?.notes;
  return Array.isArray(notes) ? notes.filter((note): note is string => typeof note === 'string') : [];
}
