// The status item: how many steps the notebook in front has, and whether they are exact.

import { Widget } from '@lumino/widgets';

import { add } from '../../zkp_nb/views/static/receipt.js';
import { countWords } from './counts';
import type { Graphs } from './graphs';

/** A button in the status bar. */
export class StatusItem extends Widget {
  private readonly _button: HTMLButtonElement;
  private readonly _problem: HTMLButtonElement;

  constructor(
    private readonly _graphs: Graphs,
    open: () => void
  ) {
    super();
    this.addClass('zkp-status');
    this._button = add(this.node, 'button');
    this._button.title = 'Show where the frames came from';
    this._button.addEventListener('click', open);
    this._problem = add(this.node, 'button');
    this._problem.title = 'Go to the cell to run again, or to the first with a step that is not exact';
    this._problem.addEventListener('click', () => _graphs.goToCell(_graphs.current?.problem?.[0] ?? ''));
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
    const limited = this._graphs.current?.isRateLimited ? 'waiting for the rate limit of ' : '';
    const away = this._graphs.current?.isServerAway ? 'no answer from ' : limited;
    const ledger = server === '' ? '' : ` · ${away}${server}`;
    this._button.textContent = counts === null ? '' : `zkp: ${countWords(counts)}${ledger}`;
    const problem = this._graphs.current?.problem ?? null;
    this._problem.hidden = problem === null;
    this._problem.textContent = problem === null ? '' : `→ ${problem[1]}`;
  }
}
