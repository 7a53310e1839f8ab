// The graph, the status and the cards of one kernel, as the kernel tells it through a comm (`zkp_nb/notebook/graphcomm.py`).

import type { ISessionContext } from '@jupyterlab/apputils';
import type { Kernel, KernelMessage } from '@jupyterlab/services';
import { JSONExt, type JSONObject, type JSONValue } from '@lumino/coreutils';
import type { IDisposable } from '@lumino/disposable';
import { Signal, type ISignal } from '@lumino/signaling';
import type { IGraph } from '../../zkp_nb/views/static/graph.js';

import type { Counts } from './counts';
import { save } from './dom';
import type { IAnswer } from './trail';

/** Name of the comm's target; the kernel opens the comm at `%load_ext zkp_nb`. */
export const TARGET = 'zkp_nb.graph';

const SAVED_GRAPH = '__import__("importlib").import_module("zkp_nb.notebook.graphcomm").saved_graph';

/** The id of a cell, and its name such as "cell 7". */
export type ICell = readonly [id: string, place: string];

interface IExpression {
  readonly data?: { readonly 'application/json'?: IGraph };
}

/** Follows the kernel of a session, through restarts and changes of kernel. */
export class KernelGraph implements IDisposable {
  private _kernel: Kernel.IKernelConnection | null = null;
  private _comm: Kernel.IComm | null = null;
  private _counts: Counts = {};
  private _graph: IGraph | null = null;
  /** What the project's folder has, until the kernel tells more. Undefined until it was asked for. */
  private _saved: IGraph | null | undefined;
  private _server = '';
  private _away = false;
  private _limited = false;
  private _problem: ICell | null = null;
  private _wanted = false;
  private _whole = false;
  private _cards: JSONValue[] = [];
  // Other pages of this kernel get the answers too, so the numbers begin at a random one.
  private _lastQuestion = Math.floor(Math.random() * 2 ** 40);
  private readonly _waiting = new Map<number, (answer: IAnswer) => void>();
  private readonly _changed = new Signal<this, void>(this);
  private readonly _worded = new Signal<this, readonly JSONObject[]>(this);
  private _disposed = false;

  /** `_notebook` gives the notebook's name, and the ids and the code of its cells; nothing until it is loaded. */
  constructor(
    private readonly _session: ISessionContext,
    private readonly _notebook: () => JSONObject
  ) {
    _session.kernelChanged.connect(this._attach, this);
    _session.statusChanged.connect(this._onStatus, this);
    this._attach();
  }

  /** Emitted when there is another graph, or none any more. */
  get changed(): ISignal<this, void> {
    return this._changed;
  }

  /** Emitted with the trails that the kernel has now for the cards that it follows. */
  get worded(): ISignal<this, readonly JSONObject[]> {
    return this._worded;
  }

  get isDisposed(): boolean {
    return this._disposed;
  }

  /** Frames by state; null where the kernel has not loaded zkp_nb. */
  get counts(): Counts | null {
    return this._comm === null ? null : this._counts;
  }

  /** The picture; null until it has come. */
  get graph(): IGraph | null {
    return (this._comm === null ? null : this._graph) ?? this._saved ?? null;
  }

  /** The address of the server whose ledger the kernel uses; empty for a local ledger. */
  get server(): string {
    return this._comm === null ? '' : this._server;
  }

  /** The cell to run again, or else the first with a step that is not exact. */
  get problem(): ICell | null {
    return this._comm === null ? null : this._problem;
  }

  /** Whether that server does not answer. */
  get isServerAway(): boolean {
    return this._comm !== null && this._away;
  }

  /** Whether a step waits for that server's rate limit. */
  get isRateLimited(): boolean {
    return this._comm !== null && this._limited;
  }

  /** Says whether anybody looks: the kernel draws only then. */
  set wanted(wanted: boolean) {
    if (wanted !== this._wanted) {
      this._wanted = wanted;
      this._tellWanted();
      void this._askForSaved();
    }
  }

  /** Says whether the graph is to have earlier runs and other notebooks too. */
  set isWhole(isWhole: boolean) {
    if (isWhole !== this._whole) {
      this._whole = isWhole;
      this._tellWanted();
    }
  }

  /** Tells the kernel what the notebook has now, by which it knows its own steps. */
  describe(): void {
    this._send(this._notebook());
    if (this._comm === null) {
      this._saved = this._saved && undefined;
      void this._askForSaved();
    }
  }

  /** Tells the kernel which cards to keep up to date, unless it knows. */
  followCards(cards: JSONValue[]): void {
    if (!JSONExt.deepEqual(cards, this._cards)) {
      this._cards = cards;
      this._send({ cards });
    }
  }

  /** Asks for the receipt of an entry of the log, which is saved when it comes. */
  saveReceipt(entry: number): void {
    this._send({ receipt: entry });
  }

  /** Passes on what a card's button asks for. There is no answer where the kernel has not loaded zkp_nb. */
  ask(request: JSONObject): Promise<IAnswer> | undefined {
    if (this._comm === null) {
      return undefined;
    }
    const question = ++this._lastQuestion;
    this._send({ ...request, question });
    return new Promise(resolve => this._waiting.set(question, resolve));
  }

  dispose(): void {
    if (!this._disposed) {
      this._disposed = true;
      this._comm = null;
      Signal.clearData(this);
    }
  }

  private _attach(): void {
    this._comm = null;
    this._saved = undefined;
    this._kernel = this._session.session?.kernel ?? null;
    const kernel = this._kernel;
    // Of several connections to a kernel one gets its comms.
    if (kernel?.handleComms) {
      kernel.registerCommTarget(TARGET, comm => this._adopt(comm));
      void this._find(kernel);
    }
    this._changed.emit();
  }

  /** Finds the comm that a kernel opened before this page was loaded. */
  private async _find(kernel: Kernel.IKernelConnection): Promise<void> {
    const { content } = await kernel.requestCommInfo({ target_name: TARGET });
    if (content.status === 'ok' && kernel === this._kernel && this._comm === null) {
      const id = Object.keys(content.comms).pop();
      if (id !== undefined) {
        this._adopt(kernel.createComm(TARGET, id));
      }
    }
  }

  /** Gets the graph before any cell has run. A kernel without zkp_nb answers with an error, which nobody sees. */
  private async _askForSaved(): Promise<void> {
    const kernel = this._kernel;
    if (!this._wanted || this._comm !== null || this._saved !== undefined || kernel?.status !== 'idle') {
      return;
    }
    this._saved = null;
    try {
      if ((await kernel.info).language_info.name !== 'python') {
        return;
      }
      // A JSON string is also a string of Python.
      const described = JSON.stringify(JSON.stringify(this._notebook()));
      const request = {
        code: '',
        silent: true,
        stop_on_error: false,
        user_expressions: { graph: `${SAVED_GRAPH}(${described})` }
      };
      const { content } = await kernel.requestExecute(request).done;
      const value =
        content.status === 'ok' ? (content.user_expressions.graph as IExpression | undefined) : undefined;
      if (kernel === this._kernel) {
        this._saved = value?.data?.['application/json'] ?? null;
        this._changed.emit();
      }
    } catch {
      this._saved = undefined; // The kernel was restarted meanwhile.
    }
  }

  private _adopt(comm: Kernel.IComm): void {
    this._comm = comm;
    this._counts = {};
    this._problem = null;
    this._graph = null;
    comm.onMsg = message => this._onMessage(message);
    comm.onClose = () => this._lose(comm);
    this._send({ ...this._notebook(), cards: this._cards, show: this._wanted, whole: this._whole });
    this._changed.emit();
  }

  private _tellWanted(): void {
    this._send({ show: this._wanted, whole: this._whole });
  }

  private _send(data: JSONObject): void {
    if (this._comm !== null && !this._comm.isDisposed) {
      void this._comm.send(data);
    }
  }

  private _onMessage({ content, buffers }: KernelMessage.ICommMsgMsg): void {
    const data = content.data as { counts?: Counts; graph?: IGraph; receipt?: number; problem?: ICell };
    const bytes = buffers?.[0];
    const { answer } = content.data;
    if (typeof answer === 'number') {
      this._waiting.get(answer)?.({ ...content.data, ...(bytes && { bytes: bytes as BlobPart }) });
      this._waiting.delete(answer);
      return;
    }
    if (data.receipt !== undefined && bytes !== undefined) {
      save(bytes as BlobPart, `entry-${data.receipt}.zkp`);
      return;
    }
    this._counts = data.counts ?? this._counts;
    this._graph = data.graph ?? this._graph;
    this._server = typeof content.data.server === 'string' ? content.data.server : '';
    this._problem = data.problem ?? null;
    this._away = content.data.away === true;
    this._limited = content.data.limited === true;
    if (Array.isArray(content.data.cards)) {
      this._worded.emit(content.data.cards as JSONObject[]);
    }
    this._changed.emit();
  }

  private _onStatus(_: ISessionContext, status: Kernel.Status): void {
    if (status === 'restarting' || status === 'autorestarting' || status === 'dead') {
      this._saved = undefined;
      this._lose(this._comm);
    } else if (status === 'idle') {
      void this._askForSaved();
    }
  }

  private _lose(comm: Kernel.IComm | null): void {
    if (comm !== null && comm === this._comm) {
      this._comm = null;
      this._waiting.forEach(resolve => resolve({ error: 'The kernel has stopped.' }));
      this._waiting.clear();
      this._changed.emit();
    }
  }
}
