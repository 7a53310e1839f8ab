// The status item: how many steps the notebook in front has, and whether they are exact.

import { Widget } from '@lumino/widgets';

import { add } from '../../zkp_nb/views/static/receipt.js';
import { countWords } from './counts';
import type { Graphs } from './graphs';

/** A button in the status bar. */
export class StatusItem extends Widget {
  private readonly _button: HTMLButtonElement;

  constructor(
    private readonly _graphs: Graphs,
    open: () => void
  ) {
    super();
    this.addClass('zkp-status');
    this._button = add(this.node, 'button');
    this._button.title = 'Show where the frames came from';
    this._button.addEventListener('click', open);
    _graphs.changed.connect(this._show, this);
    this._show();
  }

  /** Whether there is anything to say. */
  get isActive(): boolean {
    return (this._graphs.current?.counts ?? null) !== null;
  }

  private _show(): void {
    const counts = this._graphs.current?.counts ?? null;
    const server = this._graphs.current?.server ?? '';
    const away = this._graphs.current?.isServerAway ? 'waiting for ' : '';
    const ledger = server === '' ? '' : ` · ${away}${server}`;
    this._button.textContent = counts === null ? '' : `zkp: ${countWords(counts)}${ledger}`;
  }
}
