// A file as a page whose actions run in a kernel of its own. See `zkp_nb/signing/file_pages.py`.

import { PathExt } from '@jupyterlab/coreutils';
import { ABCWidgetFactory, DocumentWidget, type DocumentRegistry } from '@jupyterlab/docregistry';
import type { KernelMessage, ServiceManager, Session } from '@jupyterlab/services';
import type { JSONObject } from '@lumino/coreutils';
import type { Message } from '@lumino/messaging';
import { Widget } from '@lumino/widgets';

import { add, build, prose, type Markup } from '../../zkp_nb/views/static/receipt.js';
import { startSession } from './check';
import { button, showProgress } from './dom';

const MIME_TYPE = 'application/vnd.zkp-nb.page+json';
const NO_PACKAGE =
  'The default kernel lacks zkp_nb. Install it there, or give this file to `zkp` in a terminal.';
// The sender may have put a module beside the file, so nothing is imported from its folder.
const PREAMBLE =
  'import os, sys; sys.path[:] = [path for path in sys.path if os.path.abspath(path) != os.getcwd()]';

interface ICommonUpdate {
  readonly progress?: readonly [stage: string, done: number, total: number];
  readonly error?: string;
}

/** Calls `respond` of a Python module, and draws its progress and its errors. A subclass draws the other updates. */
export abstract class KernelPage<Update> extends Widget {
  protected readonly head = add(this.node, 'div');
  protected readonly body = add(this.node, 'div');
  protected readonly status = add(this.node, 'p');
  protected readonly actions = add(this.node, 'div', undefined, 'zkp-question-actions');
  private _session: Promise<Session.ISessionConnection> | null = null;
  private _folder = '';
  /** When the file that is shown was last modified. The document's context does not keep its size. */
  private _stamp = '';
  private _runningCalls = 0;

  constructor(
    protected readonly context: DocumentRegistry.Context,
    protected readonly services: ServiceManager.IManager,
    private readonly _module: string
  ) {
    super();
    this.addClass('zkp-page');
    this.addClass('zkp-question');
    this.node.tabIndex = 0;
    this.status.setAttribute('role', 'status');
    void context.ready.then(() => {
      this._stamp = context.contentsModel?.last_modified ?? '';
      return this.begin();
    });
  }

  override dispose(): void {
    if (!this.isDisposed) {
      this.endSession();
    }
    super.dispose();
  }

  /** Opening a file again only activates its page, although it may have been replaced by a corrected one. */
  protected override onActivateRequest(message: Message): void {
    super.onActivateRequest(message);
    void this._beginAgainIfReplaced().catch(() => undefined);
  }

  private async _beginAgainIfReplaced(): Promise<void> {
    const { last_modified: stamp } = await this.services.contents.get(this.context.path, { content: false });
    if (this._stamp && stamp !== this._stamp && this._runningCalls === 0 && !this.isDisposed) {
      this._stamp = stamp;
      this.forget();
      await this.begin();
    }
  }

  /** Removes what was shown of the file. */
  protected forget(): void {
    this.body.replaceChildren();
  }

  /** Takes the first action. */
  protected abstract begin(): Promise<void>;

  protected abstract draw(update: Update): void;

  /** Adds the buttons that follow an error. */
  protected offerAfterError(): void {
    button(this.actions, 'Try again', () => void this.begin());
  }

  protected get fileName(): string {
    return PathExt.basename(this.context.path);
  }

  protected async call(action: string, options: JSONObject): Promise<void> {
    showProgress(this.status, 'Starting', 0, 0);
    this.actions.replaceChildren();
    this._runningCalls += 1;
    try {
      const { kernel } = await (this._session ??= this._startSession());
      if (kernel === null) {
        throw new Error('Its kernel has stopped.');
      }
      button(this.actions, 'Stop', () => void kernel.interrupt());
      // A JSON string is also a Python string.
      const call = `respond("${action}", ${JSON.stringify(JSON.stringify(options))})`;
      const enter = `os.chdir(${JSON.stringify(this._folder)})`;
      const code = `${PREAMBLE}\n${enter}\nfrom ${this._module} import respond\n${call}`;
      const future = kernel.requestExecute({ code, store_history: false, allow_stdin: false });
      future.onIOPub = message => {
        const { data } = (message as KernelMessage.IDisplayDataMsg).content;
        this._receive((data?.[MIME_TYPE] ?? {}) as Update & ICommonUpdate);
      };
      const { content } = await future.done;
      if (content.status === 'error') {
        const isMissing = content.evalue.startsWith("No module named 'zkp_nb");
        throw new Error(isMissing ? NO_PACKAGE : `${content.ename}: ${content.evalue}`);
      }
    } catch (error) {
      this._session?.catch(() => (this._session = null));
      this._showError((error as Error).message);
    } finally {
      this._runningCalls -= 1;
    }
  }

  protected showCard(card: Markup): void {
    for (const part of [this.body, this.status, this.actions]) {
      part.replaceChildren();
    }
    build(this.body, card);
  }

  protected endSession(): void {
    void this._session?.then(session => session.shutdown()).catch(() => undefined);
    this._session = null;
  }

  /** A session with the file's path is found again after the page is reloaded. */
  private async _startSession(): Promise<Session.ISessionConnection> {
    await this.services.ready;
    const { model, folder } = await startSession(this.context.path);
    this._folder = folder;
    return this.services.sessions.connectTo({ model });
  }

  private _receive(update: Update & ICommonUpdate): void {
    if (update.progress) {
      showProgress(this.status, ...update.progress);
    } else if (update.error) {
      this._showError(update.error);
    } else {
      this.draw(update);
    }
  }

  private _showError(error: string): void {
    this.status.replaceChildren();
    this.actions.replaceChildren();
    prose(this.status, 'span', error, 'zkp-publish-error');
    this.offerAfterError();
  }
}

type PageClass = new (context: DocumentRegistry.Context, services: ServiceManager.IManager) => Widget;

/** Makes the pages of one kind of file. */
export class KernelPageFactory extends ABCWidgetFactory<DocumentWidget> {
  constructor(
    options: DocumentRegistry.IWidgetFactoryOptions<DocumentWidget>,
    private readonly _services: ServiceManager.IManager,
    private readonly _pageClass: PageClass
  ) {
    super(options);
  }

  protected createNewWidget(context: DocumentRegistry.Context): DocumentWidget {
    // JupyterLab copies each file that it opens into a hidden folder, where confidential data would be forgotten.
    context.createCheckpoint = () => Promise.resolve({ id: '', last_modified: '' });
    return new DocumentWidget({ content: new this._pageClass(context, this._services), context });
  }
}
