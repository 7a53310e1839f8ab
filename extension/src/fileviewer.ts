// A method, a slip, an agreement, a handover or a result as a page, with fields for what the reader has confirmed.

import { PathExt } from '@jupyterlab/coreutils';
import { ABCWidgetFactory, DocumentWidget, type DocumentRegistry } from '@jupyterlab/docregistry';
import type { Contents } from '@jupyterlab/services';
import { Widget } from '@lumino/widgets';

import { add, build } from '../../zkp_nb/views/static/receipt.js';
import { viewFile } from './check';

/** The kinds of file, which are also their suffixes. */
export const KINDS = ['method', 'slip', 'agreement', 'handover', 'result'];

class FilePage extends Widget {
  private readonly _form: HTMLFormElement;
  private readonly _verdict: HTMLElement;
  private readonly _kind: string;
  private _latest = 0;

  constructor(
    private readonly _context: DocumentRegistry.Context,
    private readonly _contents: Contents.IManager
  ) {
    super();
    this.addClass('zkp-page');
    this.node.tabIndex = 0;
    this._kind = PathExt.extname(_context.path).slice(1).toLowerCase();
    this._form = add(this.node, 'form', undefined, 'zkp-confirmations');
    if (this._kind === 'slip') {
      this._addField('custodian', 'Key of the custodian', 'name+id+key');
      this._addField('result', 'Result file', 'Its path from the folder of the slip');
    }
    this._addField('method_id', 'Agreement id', 'From a party that you trust');
    if (this._kind === 'result') {
      this._addField('signer', 'Signer of the data, if you know one', 'Their key or web domain');
    }
    add(this._form, 'button', 'Check', 'zkp-button');
    this._verdict = add(this.node, 'div', 'Checking…', 'zkp-card');
    this._verdict.setAttribute('aria-live', 'polite');
    this._form.addEventListener('submit', event => {
      event.preventDefault();
      void this._check();
    });
    // A verdict must not stand beside entries that it is not about.
    this._form.addEventListener('input', () => this._clear('Press Check.'));
    _context.model.contentChanged.connect(() => void (_context.isReady && this._check()), this);
    void _context.ready.then(() => this._check(_context.model.toString()));
  }

  private _addField(name: string, label: string, placeholder: string): void {
    const input = add(add(this._form, 'label', label), 'input');
    Object.assign(input, { name, placeholder, autocomplete: 'off', spellcheck: false });
  }

  private _entry(name: string): string {
    return this._form.querySelector<HTMLInputElement>(`[name=${name}]`)?.value.trim() ?? '';
  }

  /** Replaces the verdict, and outdates any that is on its way. */
  private _clear(text: string): number {
    this._verdict.textContent = text;
    return ++this._latest;
  }

  private async _read(path: string): Promise<string> {
    const file = await this._contents.get(path, { type: 'file', format: 'base64', content: true });
    return file.content as string;
  }

  private async _check(data?: string): Promise<void> {
    const turn = this._clear('Checking…');
    const { path } = this._context;
    const result = this._entry('result');
    try {
      const view = await viewFile({
        kind: this._kind,
        data: data ?? (await this._read(path)),
        method_id: this._entry('method_id'),
        custodian: this._entry('custodian'),
        signer: this._entry('signer'),
        result: result ? await this._read(PathExt.join(PathExt.dirname(path), result)) : null
      });
      if (turn === this._latest) {
        this._clear('');
        build(this._verdict, view);
      }
    } catch (error) {
      if (turn === this._latest) {
        this._clear(`Nothing was checked. ${error instanceof Error ? error.message : ''}`);
      }
    }
  }
}

/** Makes the pages of these files. */
export class FilePageFactory extends ABCWidgetFactory<DocumentWidget> {
  constructor(
    options: DocumentRegistry.IWidgetFactoryOptions<DocumentWidget>,
    private readonly _contents: Contents.IManager
  ) {
    super(options);
  }

  protected createNewWidget(context: DocumentRegistry.Context): DocumentWidget {
    // JupyterLab copies each file that it opens into a hidden folder, where confidential data would be forgotten.
    context.createCheckpoint = () => Promise.resolve({ id: '', last_modified: '' });
    return new DocumentWidget({ content: new FilePage(context, this._contents), context });
  }
}
