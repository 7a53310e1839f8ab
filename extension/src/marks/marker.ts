// Keeps the marks of one notebook up to date.

import type { CodeCell } from '@jupyterlab/cells';
import type { NotebookPanel } from '@jupyterlab/notebook';
import { Signal } from '@lumino/signaling';
import { Widget, type PanelLayout } from '@lumino/widgets';

import type { KernelLink } from './kernel';
import { codeCells, snapshot } from './snapshot';
import { addProse, drawMarks, type IMark, type IPlacedMark } from './view';

const PAUSE_MS = 600;

interface IAnswer {
  readonly id?: number;
  readonly marks?: IMark[];
  readonly tally?: string;
  readonly error?: string;
  readonly isFinal?: boolean;
}

/** Marks run the notebook's code, so they are off whenever a notebook is opened. */
export class Marker {
  readonly toggled = new Signal<this, void>(this);
  private _isOn = false;
  private _timer = 0;
  private _request = Date.now(); // Unlike any that an earlier page has sent to this kernel.
  private _lastSent = '';
  private _answer: IAnswer = {};
  private readonly _lists = new Map<CodeCell, Widget>();
  private readonly _markedSources = new WeakMap<CodeCell, string>();
  private readonly _summary = new Widget();

  constructor(
    private readonly _panel: NotebookPanel,
    private readonly _link: KernelLink
  ) {
    this._summary.addClass('zkp-marks-summary');
    this._summary.node.setAttribute('role', 'status');
    _panel.context.model.contentChanged.connect(this._schedule, this);
    _link.received.connect((_, answer: IAnswer) => this._receive(answer), this);
    _link.lost.connect(this._startAgain, this);
    _panel.disposed.connect(() => {
      this._stop();
      Signal.clearData(this);
    });
  }

  get isOn(): boolean {
    return this._isOn;
  }

  set isOn(isOn: boolean) {
    this._isOn = isOn;
    if (isOn) {
      this._panel.contentHeader.addWidget(this._summary);
      this._startAgain();
    } else {
      this._stop();
      this._summary.parent = null;
    }
    this.toggled.emit();
  }

  private _stop(): void {
    this._isOn = false;
    window.clearTimeout(this._timer);
    this._link.send({});
    this._lists.forEach(list => list.dispose());
    this._lists.clear();
  }

  private _startAgain(): void {
    this._lastSent = '';
    this._schedule();
  }

  private _schedule(): void {
    if (this._isOn) {
      this._showSummary('updating…', true);
      window.clearTimeout(this._timer);
      this._timer = window.setTimeout(() => void this._submit(), PAUSE_MS);
    }
  }

  private async _submit(): Promise<void> {
    this._timer = 0;
    // A running cell has only a part of its outputs.
    if (this._link.kernel !== null && this._link.kernel.status !== 'idle') {
      this._schedule();
      return;
    }
    const notebook = snapshot(this._panel);
    const text = JSON.stringify(notebook);
    if (text === this._lastSent) {
      this._draw();
      return;
    }
    const id = ++this._request;
    this._lastSent = text;
    this._answer = {};
    try {
      await this._link.connect();
      if (this._isOn && id === this._request) {
        this._link.send({ id, ...notebook });
      }
    } catch (error) {
      this._receive({ id, error: (error as Error).message, isFinal: true });
    }
  }

  private _receive(answer: IAnswer): void {
    if (this._isOn && answer.id === this._request) {
      this._answer = answer;
      if (this._timer === 0) {
        this._draw();
      }
    }
  }

  private _draw(): void {
    const { marks = [], tally, error, isFinal } = this._answer;
    if (isFinal === undefined) {
      return;
    }
    this._showSummary(error ?? `${tally}.`, !isFinal);
    const cells = codeCells(this._panel);
    for (const cell of [...this._lists.keys()].filter(cell => cell.isDisposed)) {
      this._lists.delete(cell);
    }
    cells.forEach((cell, index) => {
      const own = marks.filter(mark => mark.cell === index + 1);
      const source = cell.model.sharedModel.getSource();
      // While the comparison runs, an unchanged cell keeps its last marks, which are dimmed.
      const isUnchanged = this._lists.has(cell) && this._markedSources.get(cell) === source;
      if (!isFinal && isUnchanged && own.some(mark => mark.state === 'pending')) {
        return;
      }
      this._markedSources.set(cell, source);
      drawMarks(
        this._listOf(cell).node,
        own.map(mark => this._place(mark, cells))
      );
    });
  }

  private _listOf(cell: CodeCell): Widget {
    const known = this._lists.get(cell);
    if (known) {
      return known;
    }
    const list = new Widget({ tag: 'ul' });
    list.addClass('zkp-marks');
    list.node.setAttribute('aria-label', 'Marks of this cell');
    this._lists.set(cell, list);
    // A cell that has never been in view has no outputs yet, which must come first.
    void cell.ready.then(() => {
      if (!list.isDisposed && !cell.isDisposed) {
        (cell.layout as PanelLayout).addWidget(list);
      }
    });
    return list;
  }

  private _place(mark: IMark, cells: CodeCell[]): IPlacedMark {
    const [number, line] = mark.cause ?? [0, 0];
    const cell = cells[number - 1];
    const code = cell?.model.sharedModel.getSource().split('\n')[line - 1]?.trim();
    return cell && code ? { ...mark, source: { code, reveal: () => void this._reveal(cell, line) } } : mark;
  }

  private async _reveal(cell: CodeCell, line: number): Promise<void> {
    const notebook = this._panel.content;
    if (!cell.isDisposed) {
      notebook.activeCellIndex = notebook.widgets.indexOf(cell);
      await notebook.scrollToCell(cell);
      notebook.mode = 'edit';
      cell.editor?.setCursorPosition({ line: Math.min(line, cell.editor.lineCount) - 1, column: 0 });
    }
  }

  private _showSummary(text: string, isUpdating: boolean): void {
    this._panel.toggleClass('zkp-marks-updating', isUpdating);
    if (this._summary.node.title !== text) {
      this._summary.node.title = text;
      this._summary.node.replaceChildren();
      addProse(this._summary.node, `Marks: ${text}`);
    }
  }
}
