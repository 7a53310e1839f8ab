// A `.zkp` file as a page. Its bytes go to the server as they are on disk, so one changed byte is seen.

import { ABCWidgetFactory, DocumentWidget, type DocumentRegistry } from '@jupyterlab/docregistry';
import { Widget } from '@lumino/widgets';

import { add, receiptCard } from '../../zkp_nb/views/static/receipt.js';
import { check } from './check';
import { button, save } from './dom';

/** The page of a receipt file. */
export class ReceiptPage extends Widget {
  private _latest = 0;

  constructor(private readonly _context: DocumentRegistry.Context) {
    super();
    this.addClass('zkp-page');
    this.node.tabIndex = 0;
    this.node.setAttribute('aria-live', 'polite');
    receiptCard(this.node, { kind: 'checking' });
    _context.model.contentChanged.connect(() => void this._check());
    void _context.ready.then(() => this._check());
  }

  private async _check(): Promise<void> {
    if (this.isDisposed || !this._context.isReady) {
      return;
    }
    const turn = ++this._latest;
    receiptCard(this.node, { kind: 'checking' });
    const bytes = Uint8Array.from(atob(this._context.model.toString()), each => each.charCodeAt(0));
    let card: HTMLElement;
    try {
      const view = await check(bytes);
      if (turn !== this._latest || this.isDisposed) {
        return;
      }
      card = receiptCard(this.node, { kind: 'checked', view }, true);
    } catch (error) {
      if (turn !== this._latest || this.isDisposed) {
        return;
      }
      const why = error instanceof Error ? error.message : '';
      card = receiptCard(this.node, { kind: 'unchecked', why, claim: '' });
    }
    const buttons = add(card, 'p', undefined, 'zkp-buttons');
    button(buttons, 'Read and check again', () => {
      void this._context.revert().then(() => this._check());
    });
    const name = this._context.path.split('/').pop() ?? 'receipt.zkp';
    button(buttons, 'Save a copy', () => save(bytes, name));
  }
}

/** Makes pages of `.zkp` files. */
export class ReceiptPageFactory extends ABCWidgetFactory<DocumentWidget> {
  protected createNewWidget(context: DocumentRegistry.Context): DocumentWidget {
    const content = new ReceiptPage(context);
    return new DocumentWidget({ content, context });
  }
}
