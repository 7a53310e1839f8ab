// A question about an article as a page, on which its author answers or declines. See `zkp_nb/parties/questions/page.py`.

import { PathExt } from '@jupyterlab/coreutils';
import { ABCWidgetFactory, DocumentWidget, type DocumentRegistry } from '@jupyterlab/docregistry';
import type { KernelMessage, ServiceManager, Session } from '@jupyterlab/services';
import type { JSONObject } from '@lumino/coreutils';
import { Widget } from '@lumino/widgets';

import { add, build, prose, type Markup } from '../../zkp_nb/views/static/receipt.js';
import { button, showProgress } from './dom';

const MIME_TYPE = 'application/vnd.zkp-nb.question+json';
const NO_PACKAGE =
  'The default kernel lacks zkp_nb. Install it there, or run `zkp prove` on this file in a terminal.';
// The asker may have sent a module along with the question, so nothing is imported from the question's folder.
const PREAMBLE =
  'import os, sys; sys.path[:] = [path for path in sys.path if os.path.abspath(path) != os.getcwd()]\n' +
  'from zkp_nb.parties.questions.page import respond\n';

interface IUpdate {
  readonly progress?: readonly [stage: string, done: number, total: number];
  readonly question?: Markup;
  readonly consents?: { readonly card: Markup; readonly items: readonly string[] };
  readonly answer?: { readonly card: Markup; readonly has_warnings: boolean };
  /** `page` is the name of the reader's page in the question's folder. */
  readonly outcome?: { readonly card: Markup; readonly page: string; readonly link: string };
  readonly error?: string;
}

/** Nothing is written until the author has seen the answer with its review, and pressed a button. */
class QuestionPage extends Widget {
  private readonly _question = add(this.node, 'div');
  private readonly _body = add(this.node, 'div');
  private readonly _status = add(this.node, 'p');
  private readonly _actions = add(this.node, 'div', undefined, 'zkp-question-actions');
  private _session: Promise<Session.ISessionConnection> | null = null;

  constructor(
    private readonly _context: DocumentRegistry.Context,
    private readonly _services: ServiceManager.IManager
  ) {
    super();
    this.addClass('zkp-page');
    this.addClass('zkp-question');
    this.node.tabIndex = 0;
    this._status.setAttribute('role', 'status');
    void _context.ready.then(() => this._review([]));
  }

  override dispose(): void {
    if (!this.isDisposed) {
      this._endSession();
    }
    super.dispose();
  }

  private _review(allowed: string[]): Promise<void> {
    this._body.replaceChildren();
    return this._call('review', { name: PathExt.basename(this._context.path), allowed });
  }

  private async _call(action: string, options: JSONObject): Promise<void> {
    showProgress(this._status, 'Starting', 0, 0);
    this._actions.replaceChildren();
    try {
      const { kernel } = await (this._session ??= this._startSession());
      if (kernel === null) {
        throw new Error('Its kernel has stopped.');
      }
      button(this._actions, 'Stop', () => void kernel.interrupt());
      // A JSON string is also a Python string.
      const code = `${PREAMBLE}respond("${action}", ${JSON.stringify(JSON.stringify(options))})`;
      const future = kernel.requestExecute({ code, store_history: false, allow_stdin: false });
      future.onIOPub = message => {
        const { data } = (message as KernelMessage.IDisplayDataMsg).content;
        this._update((data?.[MIME_TYPE] ?? {}) as IUpdate);
      };
      const { content } = await future.done;
      if (content.status === 'error') {
        const isMissing = content.evalue.startsWith("No module named 'zkp_nb");
        throw new Error(isMissing ? NO_PACKAGE : `${content.ename}: ${content.evalue}`);
      }
    } catch (error) {
      this._update({ error: (error as Error).message });
    }
  }

  /** A session with the file's path starts in its folder, and is found again after the page is reloaded. */
  private async _startSession(): Promise<Session.ISessionConnection> {
    await this._services.ready;
    const { path } = this._context;
    const kernel = { name: this._services.kernelspecs.specs?.default };
    return this._services.sessions.startNew({
      path,
      name: PathExt.basename(path),
      type: 'zkp-question',
      kernel
    });
  }

  private _endSession(): void {
    void this._session?.then(session => session.shutdown()).catch(() => undefined);
    this._session = null;
  }

  private _update({ progress, question, consents, answer, outcome, error }: IUpdate): void {
    if (progress) {
      showProgress(this._status, ...progress);
    } else if (question) {
      this._question.replaceChildren();
      build(this._question, question);
    } else if (consents) {
      this._showConsents(consents.card, consents.items);
    } else if (answer) {
      this._showCard(answer.card);
      const label = answer.has_warnings ? 'Publish despite the warnings' : 'Publish the answer';
      button(this._actions, label, () => void this._call('publish', {}));
      this._addDecline();
    } else if (outcome) {
      this._showCard(outcome.card);
      void this._addLink(outcome.page, outcome.link);
    } else if (error) {
      this._status.replaceChildren();
      this._actions.replaceChildren();
      prose(this._status, 'span', error, 'zkp-publish-error');
      button(this._actions, 'Try again', () => void this._review([]));
    }
  }

  private _showCard(card: Markup): void {
    for (const part of [this._body, this._status, this._actions]) {
      part.replaceChildren();
    }
    build(this._body, card);
  }

  private _showConsents(card: Markup, items: readonly string[]): void {
    this._showCard(card);
    const list = add(this._body, 'div', undefined, 'zkp-card');
    const boxes = items.map(item => {
      const label = add(list, 'label');
      const box = Object.assign(add(label, 'input'), { type: 'checkbox' });
      prose(label, 'span', `Allow this. ${item}`);
      return box;
    });
    button(this._actions, 'Compute the answer', () => void this._review([...items]));
    const compute = this._actions.firstElementChild as HTMLButtonElement;
    compute.disabled = true;
    list.addEventListener('change', () => (compute.disabled = !boxes.every(box => box.checked)));
    this._addDecline();
  }

  private _addDecline(): void {
    button(this._actions, 'Decline', () => {
      this._body.replaceChildren();
      this._actions.replaceChildren();
      this._status.textContent = 'You declined. Nothing was published or sent.';
      this._endSession();
    });
  }

  private async _addLink(page: string, link: string): Promise<void> {
    if (page || link) {
      const path = PathExt.join(PathExt.dirname(this._context.path), page);
      const address = /^https?:\/\//.test(link) ? link : await this._services.contents.getDownloadUrl(path);
      const anchor = add(this._actions, 'a', 'Open as a reader', 'zkp-button');
      Object.assign(anchor, { href: address, target: '_blank', rel: 'noopener' });
    }
  }
}

/** Makes the pages of questions. */
export class QuestionPageFactory extends ABCWidgetFactory<DocumentWidget> {
  constructor(
    options: DocumentRegistry.IWidgetFactoryOptions<DocumentWidget>,
    private readonly _services: ServiceManager.IManager
  ) {
    super(options);
  }

  protected createNewWidget(context: DocumentRegistry.Context): DocumentWidget {
    return new DocumentWidget({ content: new QuestionPage(context, this._services), context });
  }
}
