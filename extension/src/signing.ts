// A request for a signature and its reply as pages. See `zkp_nb/signing/signing_pages.py`.

import type { DocumentRegistry } from '@jupyterlab/docregistry';
import type { ServiceManager } from '@jupyterlab/services';

import { add, build, type Markup } from '../../zkp_nb/views/static/receipt.js';
import { button } from './dom';
import { KernelPage } from './kernelpage';

const MODULE = 'zkp_nb.signing.signing_pages';
const MAX_STATEMENT = 300;
/** The bytes of a file that go to the kernel at once. Jupyter's server refuses a message of over 10 MiB. */
const PART_BYTES = 3 * 2 ** 20;

interface ITable {
  readonly name: string;
  readonly card: Markup;
  /** Says that no comparison was made. */
  readonly comparison: Markup;
}

interface IRequest {
  readonly card: Markup;
  readonly tables: readonly ITable[];
  readonly notice: string;
  readonly domain: string;
  /** The name to offer for a new key; null if the signer has one. */
  readonly newName: string | null;
}

interface IRequestUpdate {
  readonly request?: IRequest;
  /** The table that `saved` or `comparison` is about. */
  readonly table?: string;
  readonly saved?: Markup;
  readonly comparison?: Markup;
  readonly matches?: boolean;
  readonly outcome?: Markup;
}

/** Where the form reports on one table. */
interface ITableParts {
  readonly comparison: HTMLElement;
  readonly saved: HTMLElement;
  readonly options: HTMLDetailsElement;
}

/** Nothing is signed until the signer has written a statement, and pressed a button. */
export class RequestPage extends KernelPage<IRequestUpdate> {
  /** It outlasts an error, so that nothing has to be typed again. */
  private _form: HTMLFormElement | null = null;
  private readonly _tables = new Map<string, ITableParts>();
  /** The table that is being compared. */
  private _comparing: ITableParts | null = null;

  constructor(context: DocumentRegistry.Context, services: ServiceManager.IManager) {
    super(context, services, MODULE);
  }

  protected begin(): Promise<void> {
    return this.call('inspect', { name: this.fileName });
  }

  protected draw({ request, table, saved, comparison, matches, outcome }: IRequestUpdate): void {
    const parts = this._tables.get(table ?? '');
    if (request) {
      this._showRequest(request);
    } else if (parts && saved) {
      this._report(parts.saved, saved);
    } else if (parts && comparison) {
      parts.comparison.dataset.matches = String(matches);
      this._report(parts.comparison, comparison);
    } else if (outcome) {
      this._form = null;
      this.showCard(outcome);
      this.endSession();
    }
  }

  protected override forget(): void {
    super.forget();
    this._form = null;
  }

  protected override offerAfterError(): void {
    if (this._form === null) {
      super.offerAfterError();
      return;
    }
    if (this._comparing) {
      // The error may ask for a reading option, so it belongs beside that field.
      this._comparing.comparison.append(...Array.from(this.status.childNodes));
      this._comparing.options.open = true;
    }
    this._offerSigning();
  }

  private _report(place: HTMLElement, markup: Markup): void {
    place.replaceChildren();
    build(place, markup);
    this.status.replaceChildren();
    this._offerSigning();
  }

  private _showRequest({ card, tables, notice, domain, newName }: IRequest): void {
    this.showCard(card);
    const form = (this._form = add(this.body, 'form', undefined, 'zkp-signing'));
    const fields = add(form, 'fieldset');
    this._tables.clear();
    for (const table of tables) {
      build(fields, table.card);
      this._addTableActions(fields.lastElementChild as HTMLElement, table);
    }
    const statement = addField(fields, 'statement', 'What did you do? Readers see this sentence', '');
    Object.assign(statement, {
      required: true,
      maxLength: MAX_STATEMENT,
      placeholder: "Compared with the payroll system's export of 3 May"
    });
    addField(fields, 'domain', 'Your web domain, if it lists your key', domain).placeholder = 'example.org';
    if (newName !== null) {
      addField(fields, 'name', 'Your public name, for your new signing key', newName);
    }
    add(fields, 'p', notice);
    this._offerSigning();
    statement.focus({ preventScroll: true });
  }

  private _addTableActions(card: HTMLElement, table: ITable): void {
    const choices = add(card, 'div', undefined, 'zkp-signing-table');
    const label = add(choices, 'label');
    const tick = add(label, 'input');
    Object.assign(tick, { type: 'checkbox', name: 'table', value: table.name, checked: true });
    tick.addEventListener('change', () => this._offerSigning());
    add(label, 'span', `Sign ${table.name}`);
    const picker = Object.assign(add(choices, 'input'), { type: 'file', hidden: true });
    const choose = button(choices, `Compare ${table.name} with your own file…`, () => picker.click());
    const save = button(choices, `Save the values of ${table.name}`, () =>
      this._act('save', { table: table.name })
    );
    const comparison = add(card, 'div', undefined, 'zkp-signing-comparison');
    build(comparison, table.comparison);
    const options = add(card, 'details');
    add(options, 'summary', 'Reading options for your file');
    const flags = addField(options, '', 'Add those that a message asks for', '');
    flags.placeholder = '--sheet June --decimal comma';
    const parts = { comparison, options, saved: add(card, 'div') };
    this._tables.set(table.name, parts);

    let chosen: File | undefined;
    const compare = () => (chosen ? void this._compare(table, parts, chosen, flags.value) : picker.click());
    const again = button(options, 'Compare again', compare);
    picker.addEventListener('change', () => {
      chosen = picker.files?.[0] ?? chosen;
      picker.value = ''; // Otherwise choosing the same file after a correction would do nothing.
      compare();
    });
    for (const action of [choose, save, again]) {
      action.setAttribute('type', 'button');
    }
    for (const report of [comparison, parts.saved]) {
      report.setAttribute('role', 'status');
    }
  }

  private async _compare(table: ITable, parts: ITableParts, file: File, flags: string): Promise<void> {
    this._setDisabled(true);
    this._comparing = parts;
    delete parts.comparison.dataset.matches;
    parts.comparison.replaceChildren();
    build(parts.comparison, table.comparison);
    try {
      for (let offset = 0; offset < file.size && this._comparing; offset += PART_BYTES) {
        await this.call('receive', {
          offset,
          content: await toBase64(file.slice(offset, offset + PART_BYTES))
        });
      }
    } catch {
      add(parts.comparison, 'p', `${file.name} has changed or cannot be read. Choose it again.`);
      this._offerSigning();
    }
    if (this._comparing) {
      await this.call('compare', { table: table.name, name: file.name, size: file.size, flags });
    }
  }

  private _offerSigning(): void {
    this._comparing = null;
    this._setDisabled(false);
    this.actions.replaceChildren();
    button(this.actions, this._signLabel(), () => this._sign());
  }

  private _signLabel(): string {
    const ticked = this._form ? (new FormData(this._form).getAll('table') as string[]) : [];
    const differs = ticked.some(name => this._tables.get(name)?.comparison.dataset.matches === 'false');
    return differs ? 'Sign without a match' : 'Sign';
  }

  private _sign(): void {
    if (this._form?.reportValidity()) {
      const entered = new FormData(this._form);
      const text = (name: string) => (entered.get(name) as string | null) ?? '';
      const tables = entered.getAll('table') as string[];
      this._act('sign', { statement: text('statement'), tables, domain: text('domain'), name: text('name') });
    }
  }

  private _act(action: string, options: Record<string, string | string[]>): void {
    this._setDisabled(true);
    void this.call(action, options);
  }

  private _setDisabled(isDisabled: boolean): void {
    this._form?.querySelector('fieldset')?.toggleAttribute('disabled', isDisabled);
  }
}

function toBase64(part: Blob): Promise<string> {
  return new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve((reader.result as string).replace(/^.*,/, ''));
    reader.onerror = () => reject(new Error('The file cannot be read.'));
    reader.readAsDataURL(part);
  });
}

interface IReplyUpdate {
  readonly reply?: Markup;
  readonly outcome?: Markup;
}

/** The author sees who signed what, before their stories carry it. */
export class ReplyPage extends KernelPage<IReplyUpdate> {
  constructor(context: DocumentRegistry.Context, services: ServiceManager.IManager) {
    super(context, services, MODULE);
  }

  protected begin(): Promise<void> {
    return this.call('check', { name: this.fileName });
  }

  protected draw({ reply, outcome }: IReplyUpdate): void {
    if (reply) {
      this.showCard(reply);
      button(this.actions, 'Use this signature', () => void this.call('adopt', { name: this.fileName }));
    } else if (outcome) {
      this.showCard(outcome);
      this.endSession();
    }
  }
}

function addField(parent: HTMLElement, name: string, label: string, value: string): HTMLInputElement {
  const input = add(add(parent, 'label', label, 'zkp-signing-field'), 'input');
  return Object.assign(input, { name, value, autocomplete: 'off' });
}
