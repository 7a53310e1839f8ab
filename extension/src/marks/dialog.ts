// The dialog that shows what will become public, and publishes it. See `zkp_nb/stories/publication/dialog.py`.

import { PathExt } from '@jupyterlab/coreutils';
import type { NotebookPanel } from '@jupyterlab/notebook';
import type { Contents } from '@jupyterlab/services';
import type { JSONObject } from '@lumino/coreutils';
import { Signal } from '@lumino/signaling';

import { add, build, type Markup } from '../../../zkp_nb/views/static/receipt.js';
import { button, showProgress } from '../dom';
import type { KernelLink } from './kernel';
import { snapshot } from './snapshot';
import { addProse } from './view';

interface IReview {
  readonly card: Markup;
  readonly author: string;
  /** The results that have a warning. */
  readonly flagged: readonly string[];
  /** The warnings, each of which needs a tick. */
  readonly findings: readonly string[];
  /** What is left out. */
  readonly without: readonly string[];
  /** The results that the earlier edition serves, and this one lacks or changes after a warning. */
  readonly removed: readonly string[];
  readonly setups: readonly (readonly [value: string, label: string])[];
  /** The story's tables, and whether a signer usually gets each. */
  readonly tables: readonly (readonly [name: string, isUsual: boolean])[];
  /** The site that the notebook was last published to. Both are empty if there is none. */
  readonly site: readonly [folder: string, url: string];
}

interface IOutcome {
  readonly card: Markup;
  /** The name of the reader's page in the notebook's folder. */
  readonly page: string;
  readonly link: string;
}

interface IUpdate {
  /** The action runs like a cell, since it needs a prover of the session. */
  readonly blocksKernel?: boolean;
  readonly progress?: readonly [stage: string, done: number, total: number];
  /** The headline of the publication that an edition would replace, or an empty text. */
  readonly earlier?: string;
  /** That publication is in a site or on a server, and so has a link. */
  readonly isFiled?: boolean;
  /** The headline of the story that can be withdrawn, or an empty text. */
  readonly withdrawable?: string;
  readonly review?: IReview;
  readonly outcome?: IOutcome;
  readonly error?: string;
}

const MAX_REASON = 300;
const WRITING = ['publish', 'propose', 'request'];
const DOCKED = 'zkp-publish-docked';

/** Nothing is written until the author has seen the review and pressed a button. */
export class PublishDialog {
  private readonly _node = add(document.body, 'dialog', undefined, 'zkp-publish');
  private readonly _title = add(this._node, 'h2');
  private readonly _body = add(this._node, 'div', undefined, 'zkp-publish-body');
  private readonly _choices = add(this._node, 'fieldset');
  private readonly _findings = add(this._node, 'fieldset', undefined, 'zkp-publish-findings');
  private readonly _status = add(this._node, 'p');
  private readonly _footer = add(this._node, 'footer');
  private readonly _actions = add(this._footer, 'fieldset');
  private readonly _withdrawal = add(this._footer, 'fieldset');
  private _earlier = '';
  private _isFiled = false;
  private _site: [folder: string, url: string] | null = null;
  private _name: string | null = null;
  private _setup = '';
  private _reason = '';
  private _isSeparate = false;
  private readonly _dismissal = button(this._footer, 'Close', () => this._dismiss());
  /** Ends the wait for the running action. */
  private _settle: (() => void) | null = null;
  private _blocksKernel = false;
  private _isWriting = false;
  private _without: string[] = [];

  static open(panel: NotebookPanel, link: KernelLink, contents: Contents.IManager): void {
    document.querySelector<HTMLDialogElement>(`dialog.${DOCKED}:not([aria-busy='true'])`)?.close();
    if (!document.querySelector('body > dialog.zkp-publish[open]')) {
      void new PublishDialog(panel, link, contents)._review(null);
    }
  }

  private constructor(
    private readonly _panel: NotebookPanel,
    private readonly _link: KernelLink,
    private readonly _contents: Contents.IManager
  ) {
    this._title.textContent = `Publish ${_panel.title.label}`;
    this._node.setAttribute('aria-label', this._title.textContent);
    this._node.dataset.lmSuppressShortcuts = 'true';
    this._status.setAttribute('role', 'status');
    this._body.tabIndex = 0;
    this._body.addEventListener('change', event => void this._switch(event.target as HTMLInputElement));
    this._title.tabIndex = -1;
    this._node.addEventListener('close', () => this._node.open || this._dispose());
    _link.received.connect((_, data) => this._update((data.dialog ?? {}) as IUpdate), this);
    _link.lost.connect(() => this._settle && this._update({ error: 'The kernel has stopped.' }), this);
    this._node.showModal();
  }

  /** Without a list, the kernel leaves out what the last publication left out. */
  private async _review(without: string[] | null): Promise<void> {
    this._without = without ?? [];
    this._actions.replaceChildren(); // If this review fails, the earlier one must not be published.
    await this._call('review', () => {
      const { name, content } = snapshot(this._panel);
      return { name, content, without };
    });
  }

  /** Reviews again, so that the article in the dialog is always the one that Publish would write. */
  private async _switch({ checked, dataset }: HTMLInputElement): Promise<void> {
    const results = (dataset.results ?? '').split(' ');
    const others = this._without.filter(name => !results.includes(name));
    const position = this._body.scrollTop;
    await this._review(checked ? others : [...others, ...results]);
    this._body.scrollTop = position;
    this._body.querySelector<HTMLInputElement>(`[data-results~="${results[0]}"]`)?.focus();
  }

  /** Resolves when the action has ended. The kernel only starts it. */
  private async _call(action: string, options: () => JSONObject): Promise<void> {
    this._setEnabled(false);
    showProgress(this._status, 'Waiting for the kernel', 0, 0);
    try {
      await this._link.connect();
      await this._link.call('comm', 'page'); // Queued cells run first, so their outputs are complete.
      if (this._node.open) {
        const ended = new Promise<void>(resolve => (this._settle = resolve));
        this._setWriting(WRITING.includes(action));
        // A JSON string is also a Python string.
        await this._link.call('dialog', `answer("${action}", ${JSON.stringify(JSON.stringify(options()))})`);
        await ended;
      }
    } catch (error) {
      this._update({ error: (error as Error).message });
    }
    this._setEnabled(true);
  }

  /** While it proves, the dialog moves to a corner. It comes back unless the author has gone on working. */
  private _setWriting(isWriting: boolean): void {
    if (isWriting === this._isWriting) {
      return;
    }
    this._isWriting = isWriting;
    this._dismissal.textContent = isWriting ? 'Cancel' : 'Close';
    this._node.setAttribute('aria-busy', `${isWriting}`);
    if (isWriting || this._node.contains(document.activeElement)) {
      this._node.close();
      this._node.classList.toggle(DOCKED, isWriting);
      this._node[isWriting ? 'show' : 'showModal']();
      this._title.focus();
    } else {
      // The notebook may have changed since the review.
      this._showCard(['p', {}, []]);
      this._withdrawal.replaceChildren();
    }
  }

  private _dismiss(): void {
    if (!this._isWriting) {
      this._node.close();
    } else if (this._blocksKernel) {
      void this._link.kernel?.interrupt();
    } else {
      showProgress(this._status, 'Cancelling', 0, 0);
      this._link.send({ dialog: 'cancel' });
    }
  }

  private _setEnabled(isEnabled: boolean): void {
    this._choices.disabled = !isEnabled;
    this._findings.disabled = !isEnabled;
    this._actions.disabled = !isEnabled;
    this._withdrawal.disabled = !isEnabled;
    this._body.querySelectorAll('input').forEach(input => (input.disabled = !isEnabled));
  }

  private _update({
    blocksKernel,
    progress,
    earlier,
    isFiled,
    withdrawable,
    review,
    outcome,
    error
  }: IUpdate): void {
    if (review || outcome || error) {
      this._settle?.();
      this._settle = null;
      this._blocksKernel = false;
      this._setWriting(false);
    }
    if (blocksKernel) {
      this._blocksKernel = true;
    } else if (progress) {
      showProgress(this._status, ...progress);
    } else if (earlier !== undefined) {
      this._earlier = earlier;
      this._isFiled = isFiled ?? false;
      this._withdrawal.replaceChildren();
      if (withdrawable) {
        button(this._withdrawal, 'Withdraw…', () => this._showWithdrawal(withdrawable));
      }
    } else if (review) {
      this._showReview(review);
    } else if (outcome) {
      void this._showOutcome(outcome);
    } else if (error) {
      this._status.replaceChildren();
      addProse(add(this._status, 'span', undefined, 'zkp-publish-error'), error);
    }
  }

  private _showCard(card: Markup): void {
    for (const part of [this._body, this._choices, this._findings, this._status, this._actions]) {
      part.replaceChildren();
    }
    build(this._body, card);
    if (!this._node.classList.contains(DOCKED)) {
      this._body.focus();
    }
  }

  private _showReview(review: IReview): void {
    const { card, flagged } = review;
    this._without = [...review.without];
    this._showCard(card);
    const choices = this._addNameAndSetup(review);
    const site = this._addSiteChoice(review);
    const reason = this._earlier ? this._addEditionChoice() : null;
    const figures = reason && this._isFiled ? this._addFiguresChoice(review.removed) : null;
    const consents = review.findings.map(finding => this._addConsent(finding));
    button(this._actions, 'Publish', () => {
      const options = { ...choices(), folder: site[0], url: site[1], accepted: [...review.findings] };
      const unticked = consents.find(box => !box.checked);
      if (unticked) {
        this._update({ error: 'Nothing was published. Tick each warning, or leave its results out.' });
        unticked.focus();
      } else if (reason === null || reason.disabled) {
        void this._call('publish', () => options);
      } else if (reason.reportValidity() && (figures?.reportValidity() ?? true)) {
        const edition = { reason: reason.value, earlier_figures: figures?.value ?? null };
        void this._call('publish', () => ({ ...options, ...edition }));
      }
    });
    if (flagged.length > 0) {
      const without = [...this._without, ...flagged];
      button(this._actions, 'Leave out results with warnings', () => void this._review(without));
    }
    button(this._actions, 'Ask a signer…', () => this._showRequest(review, choices()));
    button(this._actions, 'Write a proposal instead', () => void this._call('propose', () => ({})));
  }

  /** Returns the box of a warning. It stands beside the buttons, since the preview may have scrolled away. */
  private _addConsent(finding: string): HTMLInputElement {
    const label = add(this._findings, 'label');
    const box = Object.assign(add(label, 'input'), { type: 'checkbox' });
    addProse(add(label, 'span'), `Publish in spite of this: ${finding}`);
    return box;
  }

  private _showRequest(review: IReview, choices: JSONObject): void {
    const explanation =
      'This writes one private file for an editor or an auditor, and publishes nothing. The file holds the DATA: ' +
      'the whole files of the tables that you choose. Once they have signed, every story on these values shows that.';
    this._showCard(['p', {}, [explanation]]);
    const boxes = review.tables.map(([name, isUsual]) => {
      const label = add(this._choices, 'label', undefined, 'zkp-publish-table');
      const box = Object.assign(add(label, 'input'), { type: 'checkbox', value: name, checked: isUsual });
      add(label, 'span', isUsual ? name : `${name} (prepared data)`);
      return box;
    });
    const keyLabel = "The signer's encryption key. Without one, the file is not encrypted";
    const key = add(add(this._choices, 'label', keyLabel, 'zkp-publish-reason'), 'input');
    key.placeholder = 'age1…';
    button(this._actions, 'Write the request', () => {
      const tables = boxes.filter(box => box.checked).map(box => box.value);
      if (tables.length > 0) {
        void this._call('request', () => ({ ...choices, tables, to: key.value }));
      } else {
        this._update({ error: 'Choose at least one table.' });
      }
    });
    button(this._actions, 'Back', () => this._showReview(review));
  }

  /** Returns what the fields for the name and the setup hold. The author's choices outlast a new review. */
  private _addNameAndSetup({ author, setups }: IReview): () => JSONObject {
    const name = add(add(this._choices, 'label', 'Your public name'), 'input');
    name.value = this._name ?? author;
    name.oninput = () => (this._name = name.value);
    const setup = add(add(this._choices, 'label', 'Trusted setup'), 'select');
    setups.forEach(([value, label]) => setup.add(new Option(label, value, false, value === this._setup)));
    setup.onchange = () => (this._setup = setup.value);
    return () => ({ author: name.value, setup: setup.value });
  }

  /** Returns the values of its two fields, which follow the author's typing and outlast a new review. */
  private _addSiteChoice(review: IReview): readonly [folder: string, url: string] {
    const site = (this._site ??= [...review.site]);
    const fields = [
      ['Site folder, for any web host', 'Optional'],
      ['Its permanent address', 'https://…']
    ];
    fields.forEach(([label, placeholder], place) => {
      const field = add(add(this._choices, 'label', label), 'input');
      Object.assign(field, { placeholder, value: site[place], spellcheck: false });
      field.oninput = () => (site[place] = field.value);
    });
    return site;
  }

  /** Returns the field for the reason, which is disabled for a separate publication. Both outlast a new review. */
  private _addEditionChoice(): HTMLInputElement {
    const kind = add(add(this._choices, 'label', 'Publish as'), 'select');
    kind.add(new Option(`A new edition of “${this._earlier}”${this._isFiled ? ', at the same link' : ''}`));
    kind.add(new Option('A separate publication', undefined, false, this._isSeparate));
    const reason = this._addReason('What changed, and why? Readers see this');
    reason.value = this._reason;
    reason.disabled = this._isSeparate;
    reason.oninput = () => (this._reason = reason.value);
    kind.onchange = () => (reason.disabled = this._isSeparate = kind.selectedIndex > 0);
    return reason;
  }

  /** Returns the field for what becomes of the earlier figures. It has no default if some were removed. */
  private _addFiguresChoice(removed: readonly string[]): HTMLSelectElement {
    const hasRemoved = removed.length > 0;
    const label = hasRemoved ? `The earlier edition still has ${removed.join(', ')}` : 'The earlier figures';
    const field = add(add(this._choices, 'label', label), 'select');
    field.add(new Option('Choose…', ''));
    field.add(new Option('Delete the earlier figures', 'delete'));
    field.add(new Option('Keep them public', 'keep'));
    return Object.assign(field, { required: true, value: hasRemoved ? '' : 'keep' });
  }

  private _addReason(label: string): HTMLInputElement {
    const reason = add(add(this._choices, 'label', label, 'zkp-publish-reason'), 'input');
    return Object.assign(reason, { required: true, maxLength: MAX_REASON });
  }

  private _showWithdrawal(headline: string): void {
    const warning =
      `This withdraws “${headline}” with all its editions and answers, and cannot be undone. ` +
      'Its link will say when and why. Its text and steps stay in the register.';
    this._title.textContent = `Withdraw ${this._panel.title.label}`;
    this._showCard(['p', {}, [warning]]);
    this._withdrawal.replaceChildren();
    const reason = this._addReason('Why do you withdraw it? Readers see this');
    button(this._actions, 'Withdraw', () => {
      if (reason.reportValidity()) {
        void this._call('withdraw', () => ({ reason: reason.value }));
      }
    });
    reason.focus();
  }

  private async _showOutcome({ card, page, link }: IOutcome): Promise<void> {
    this._showCard(card);
    this._withdrawal.replaceChildren();
    if (page || link) {
      const path = PathExt.join(PathExt.dirname(this._panel.context.path), page);
      const address = /^https?:\/\//.test(link) ? link : await this._contents.getDownloadUrl(path);
      const anchor = add(this._actions, 'a', 'Open as a reader', 'zkp-button');
      anchor.href = address;
      anchor.target = '_blank';
      anchor.rel = 'noopener';
    }
  }

  private _dispose(): void {
    if (this._blocksKernel) {
      void this._link.kernel?.interrupt();
    }
    this._link.send({ dialog: 'closed' });
    Signal.clearData(this);
    this._node.remove();
  }
}
