// The drawing code that the page of `zkp page` uses too: zkp_nb/views/static/receipt.js.

declare module '*/static/receipt.js' {
  /** A label and a value, or the cells of a longer row. */
  export type Row = readonly string[];

  /** Text, or an element of zkp_nb/views/markup.py: tag, attributes and children. */
  export type Markup = string | readonly [string, Readonly<Record<string, string>>, readonly Markup[]];

  /** What `receipt_view` of zkp_nb/views/receiptview.py says. */
  export interface IReceiptView {
    readonly ok: boolean;
    readonly status: 'proven' | 'asserted' | 'committed' | 'refused';
    readonly exact: boolean;
    readonly grade: IReceiptView['status'] | 'weak' | 'unchecked';
    readonly shape: string;
    readonly label: string;
    readonly tone: IReceiptView['grade'] | 'untrusted' | 'draft';
    readonly sentence: string;
    readonly summary: { readonly headline: Markup; readonly body: Markup; readonly complete: boolean };
    readonly publishes?: boolean;
    readonly checked_by: string;
    readonly checks: readonly Row[];
    readonly warnings: readonly string[];
    readonly trust: readonly string[];
    readonly if_signers?: Pick<IReceiptView, 'label' | 'tone' | 'trust'>;
    readonly next?: readonly string[];
    readonly facts?: readonly Row[];
    readonly disclosed?: readonly Row[];
    readonly results?: readonly Row[];
    readonly datasets?: readonly {
      readonly name: string;
      readonly rows: string;
      readonly id: string;
      readonly columns: readonly Row[];
      readonly more: number;
    }[];
  }

  /** What there is to show before, instead of, or as a verdict. */
  export type Shown =
    | { readonly kind: 'checking' }
    | { readonly kind: 'unchecked'; readonly why: string; readonly claim: string }
    | { readonly kind: 'checked'; readonly view: IReceiptView };

  /** Appends an element tree; its strings enter as text. */
  export function build(parent: HTMLElement, markup: Markup): void;

  /** Appends an element with a sentence whose fenced names are code. */
  export function prose(parent: HTMLElement, tag: string, text: string, className?: string): HTMLElement;

  /** Appends a status as a shape and words. */
  export function badge(line: HTMLElement, status: string, shape: string, word: string): HTMLElement;

  /** Appends an element; `text` enters as text. */
  export function add<K extends keyof HTMLElementTagNameMap>(
    parent: HTMLElement,
    tag: K,
    text?: string,
    className?: string
  ): HTMLElementTagNameMap[K];

  /**
   * Replaces what `parent` holds by a receipt's card: status, sentence, how far to trust it, and all else, folded
   * unless `whole`.
   */
  export function receiptCard(parent: HTMLElement, shown: Shown, whole?: boolean): HTMLElement;
}
