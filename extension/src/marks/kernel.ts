// The page's end of `zkp_nb/stories/in_notebook/marks/comm.py`.

import type { ISessionContext } from '@jupyterlab/apputils';
import type { Kernel } from '@jupyterlab/services';
import type { JSONObject } from '@lumino/coreutils';
import { Signal } from '@lumino/signaling';

const TARGET = 'zkp_nb.marks';
const NO_PACKAGE =
  'This kernel lacks zkp_nb. Install it there from its source or its wheel, or choose another kernel.';

/** Follows the kernel of a session through restarts. It runs no code until `connect` is called. */
export class KernelLink {
  /** A magic asks for "on", "off" or "publish". */
  readonly commanded = new Signal<this, string>(this);
  readonly received = new Signal<this, JSONObject>(this);
  /** The kernel has gone, with all that it was asked. */
  readonly lost = new Signal<this, void>(this);
  private _comm: Kernel.IComm | null = null;

  constructor(private readonly _session: ISessionContext) {
    _session.kernelChanged.connect(() => this._attach());
    _session.statusChanged.connect((_, status) => {
      if (status === 'restarting' || status === 'autorestarting' || status === 'dead') {
        this._lose();
      }
    });
    this._attach();
  }

  get kernel(): Kernel.IKernelConnection | null {
    return this._session.session?.kernel ?? null;
  }

  async connect(): Promise<void> {
    if (this._comm === null || this._comm.isDisposed) {
      await this.call('comm', 'page.open()');
    }
  }

  send(data: JSONObject): void {
    if (this._comm !== null && !this._comm.isDisposed) {
      this._comm.send(data);
    }
  }

  /** Evaluates an expression on a module of `zkp_nb.stories.in_notebook.marks`, between two cells and without a variable. */
  async call(module: string, expression: string): Promise<void> {
    if (this.kernel === null) {
      throw new Error('This notebook has no kernel. Start one first.');
    }
    const code = `__import__("importlib").import_module("zkp_nb.stories.in_notebook.marks.${module}").${expression}`;
    const request = { code, silent: true, store_history: false, allow_stdin: false, stop_on_error: false };
    const { content } = await this.kernel.requestExecute(request).done;
    if (content.status === 'error') {
      const isMissing = content.evalue.startsWith("No module named 'zkp_nb");
      throw new Error(isMissing ? NO_PACKAGE : `${content.ename}: ${content.evalue}`);
    }
    if (content.status !== 'ok') {
      throw new Error('A cell failed while this was waiting for the kernel. Try again.');
    }
  }

  private _attach(): void {
    this._lose();
    if (this.kernel?.handleComms) {
      this.kernel.registerCommTarget(TARGET, (comm, opening) => {
        this._comm = comm;
        comm.onMsg = message => this.received.emit(message.content.data);
        this.commanded.emit(opening.content.data.command as string);
      });
    }
  }

  private _lose(): void {
    this._comm = null;
    this.lost.emit();
  }
}
