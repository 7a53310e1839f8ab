// A request for a signature and its reply as pages. See `zkp_nb/parties/publication/signing_pages.py`.

import type { DocumentRegistry } from '@jupyterlab/docregistry';
import type { ServiceManager } from '@jupyterlab/services';

import { add, build, type Markup } from '../../zkp_nb/views/static/receipt.js';
import { button } from './dom';
import { KernelPage } from './kernelpage';

const MODULE = 'zkp_nb.parties.publication.signing_pages';
const MAX_STATEMENT = 300;

interface IRequest {
  readonly card: Markup;
  readonly tables: readonly { readonly name: string; readonly card: Markup }[];
  readonly notice: string;
  readonly domain: string;
  /** The name to offer for a new key; null if the signer has one. */
  readonly newName: string | null;
}

interface IRequestUpdate {
  readonly request?: IRequest;
  readonly saved?: string;
  readonly outcome?: Markup;
}

/** Nothing is signed until the signer has written a statement, and pressed a button. */
export class RequestPage extends KernelPage<IRequestUpdate> {
  /** It outlasts an error, so that nothing has to be typed again. */
  private _form: HTMLFormElement | null = null;

  constructor(context: DocumentRegistry.Context, services: ServiceManager.IManager) {
    super(context, services, MODULE);
  }

  protected begin(): Promise<void> {
    return this.call('inspect', { name: this.fileName });
  }

  protected draw({ request, saved, outcome }: IRequestUpdate): void {
    if (request) {
      this._showRequest(request);
    } else if (saved) {
      this.status.textContent = saved;
      this._offerSigning();
    } else if (outcome) {
      this._form = null;
      this.showCard(outcome);
      this.endSession();
    }
  }

  protected override offerAfterError(): void {
    if (this._form === null) {
      super.offerAfterError();
    } else {
      this._offerSigning();
    }
  }

  private _showRequest({ card, tables, notice, domain, newName }: IRequest): void {
    this.showCard(card);
    const form = (this._form = add(this.body, 'form', undefined, 'zkp-signing'));
    const fields = add(form, 'fieldset');
    for (const table of tables) {
      build(fields, table.card);
      const choices = add(fields.lastElementChild as HTMLElement, 'div', undefined, 'zkp-signing-table');
      const label = add(choices, 'label');
      Object.assign(add(label, 'input'), {
        type: 'checkbox',
        name: 'table',
        value: table.name,
        checked: true
      });
      add(label, 'span', `Sign ${table.name}`);
      const save = button(choices, `Save the values of ${table.name}`, () =>
        this._act('save', { table: table.name })
      );
      save.setAttribute('type', 'button');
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

  private _offerSigning(): void {
    this._setDisabled(false);
    this.actions.replaceChildren();
    button(this.actions, 'Sign', () => this._sign());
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
