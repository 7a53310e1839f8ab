// A question about an article as a page, on which its author answers or declines. See `zkp_nb/stories/questions/page.py`.

import { PathExt } from '@jupyterlab/coreutils';
import type { DocumentRegistry } from '@jupyterlab/docregistry';
import type { ServiceManager } from '@jupyterlab/services';

import { add, build, prose, type Markup } from '../../zkp_nb/views/static/receipt.js';
import { button } from './dom';
import { KernelPage } from './kernelpage';

interface IUpdate {
  readonly question?: Markup;
  readonly consents?: { readonly card: Markup; readonly items: readonly string[] };
  readonly answer?: { readonly card: Markup; readonly has_warnings: boolean };
  /** `page` is the name of the reader's page in the question's folder. */
  readonly outcome?: { readonly card: Markup; readonly page: string; readonly link: string };
}

/** Nothing is written until the author has seen the answer with its review, and pressed a button. */
export class QuestionPage extends KernelPage<IUpdate> {
  constructor(context: DocumentRegistry.Context, services: ServiceManager.IManager) {
    super(context, services, 'zkp_nb.stories.questions.page');
  }

  protected begin(): Promise<void> {
    return this._review([]);
  }

  protected draw({ question, consents, answer, outcome }: IUpdate): void {
    if (question) {
      this.head.replaceChildren();
      build(this.head, question);
    } else if (consents) {
      this._showConsents(consents.card, consents.items);
    } else if (answer) {
      this.showCard(answer.card);
      const label = answer.has_warnings ? 'Publish despite the warnings' : 'Publish the answer';
      button(this.actions, label, () => void this.call('publish', {}));
      this._addDecline();
    } else if (outcome) {
      this.showCard(outcome.card);
      void this._addLink(outcome.page, outcome.link);
    }
  }

  private _review(allowed: string[]): Promise<void> {
    this.body.replaceChildren();
    return this.call('review', { name: this.fileName, allowed });
  }

  private _showConsents(card: Markup, items: readonly string[]): void {
    this.showCard(card);
    const list = add(this.body, 'div', undefined, 'zkp-card');
    const boxes = items.map(item => {
      const label = add(list, 'label');
      const box = Object.assign(add(label, 'input'), { type: 'checkbox' });
      prose(label, 'span', `Allow this. ${item}`);
      return box;
    });
    button(this.actions, 'Compute the answer', () => void this._review([...items]));
    const compute = this.actions.firstElementChild as HTMLButtonElement;
    compute.disabled = true;
    list.addEventListener('change', () => (compute.disabled = !boxes.every(box => box.checked)));
    this._addDecline();
  }

  private _addDecline(): void {
    button(this.actions, 'Decline', () => {
      this.body.replaceChildren();
      this.actions.replaceChildren();
      this.status.textContent = 'You declined. Nothing was published or sent.';
      this.endSession();
    });
  }

  private async _addLink(page: string, link: string): Promise<void> {
    if (page || link) {
      const path = PathExt.join(PathExt.dirname(this.context.path), page);
      const address = /^https?:\/\//.test(link) ? link : await this.services.contents.getDownloadUrl(path);
      const anchor = add(this.actions, 'a', 'Open as a reader', 'zkp-button');
      Object.assign(anchor, { href: address, target: '_blank', rel: 'noopener' });
    }
  }
}
