// A frame's trail on its card, and the buttons that ask the kernel for more. The lines come from the notebook, and the
// Jupyter server checks only the card's own receipt. So they can lower the mark in the margin, but never raise it.

import type { JSONObject } from '@lumino/coreutils';

import { add, badge, build, prose, type Markup } from '../../zkp_nb/views/static/receipt.js';
import { addDeliveryForm, type IOffer } from './delivery';
import { button, save, showProgress } from './dom';

/** The id and the name of a dataset. */
type Frame = readonly [id: string, name: string];

/** `CardTrail` of zkp_nb/views/card_trail.py. */
export interface ITrail {
  readonly grade: keyof typeof BADGES | '';
  readonly sentence: string;
  readonly problem: string;
  readonly cellId: string;
  readonly reservation: string;
  readonly trust: string;
  readonly isUnderSignersSetup: boolean;
  readonly isDraft: boolean;
  readonly isOutdated: boolean;
  readonly hasFacts: boolean;
  readonly details: readonly string[];
  readonly frames: readonly Frame[];
  readonly unsigned: readonly Frame[];
}

/** What the kernel says to a button; see zkp_nb/notebook/card_actions.py. */
export interface IAnswer {
  readonly shown?: Markup;
  readonly error?: string;
  readonly fileName?: string;
  readonly bytes?: BlobPart;
  readonly offer?: IOffer;
}

/** The event by which a card reaches the kernel of its notebook. A listener sets `answer`. */
export const ASK = 'zkp-ask';
export interface IQuestion {
  readonly request: JSONObject;
  answer?: Promise<IAnswer> | undefined;
}

const BADGES = {
  committed: ['●', 'source'],
  proven: ['✓', 'proven'],
  weak: ['◐', 'partly proven'],
  asserted: ['~', 'not proven'],
  unchecked: ['?', 'not checked']
} as const;
const NO_KERNEL = 'This needs the kernel of the notebook. Run the cells again, down to this one.';
const NOT_CHECKED = 'The trail is according to the notebook. Only its last receipt is checked here.';

/** Reads a trail from an output, which anybody may have written. */
export function trailOf(data: unknown): ITrail {
  const fields = (data ?? {}) as Record<string, unknown>;
  const text = (value: unknown) => (typeof value === 'string' ? value : '');
  const list = (value: unknown): unknown[] => (Array.isArray(value) ? value : []);
  const frames = (value: unknown) => list(value).map((it): Frame => [text(list(it)[0]), text(list(it)[1])]);
  // A card of an earlier release has other fields, and shows its receipt alone unless its trail has a gap.
  const grade = text(fields.grade);
  return {
    grade: Object.keys(BADGES).includes(grade) ? (grade as keyof typeof BADGES) : '',
    sentence: text(fields.sentence),
    problem: text(fields.problem),
    cellId: text(fields.cell_id),
    reservation: text(fields.reservation),
    trust: text(fields.trust),
    isUnderSignersSetup: fields.is_under_signers_setup === true,
    isDraft: fields.is_draft === true,
    isOutdated: fields.is_outdated === true,
    hasFacts: fields.has_facts !== false,
    details: list(fields.details ?? fields.warnings).map(text),
    frames: frames(fields.frames),
    unsigned: frames(fields.unsigned)
  };
}

/**
 * Lets a receipt's card lead with its trail. All but its facts and privacy warnings moves under Details.
 *
 * An output that the user has not run or trusted could claim any trail. So it keeps in view what was checked.
 */
export function showTrail(card: HTMLElement, trail: ITrail, isTrusted: boolean): void {
  const details = card.querySelector(':scope > details');
  const receiptLine = card.querySelector('.zkp-line');
  if (trail.grade === '' || details === null || receiptLine === null) {
    return;
  }
  const block = add(card, 'div', undefined, 'zkp-card-trail');
  const line = add(block, 'p', undefined, 'zkp-line');
  const mark = addBadge(line, trail, trail.grade);
  mark.title = NOT_CHECKED;
  prose(line, 'span', trail.sentence);
  for (const warning of [trail.problem, trail.reservation].filter(Boolean)) {
    prose(block, 'p', warning, 'zkp-warning');
  }
  if (trail.trust !== '') {
    prose(block, 'p', trail.trust, 'zkp-quiet');
  }
  const receipt = [...card.children].filter(part => part !== block && part !== details);
  card.prepend(block);
  const more = add(details as HTMLElement, 'div');
  details.firstElementChild?.after(more);
  trail.details.forEach(sentence => prose(more, 'p', sentence));
  add(isTrusted ? more : block, 'p', NOT_CHECKED, 'zkp-quiet');
  if (isTrusted && trail.hasFacts) {
    receiptLine.querySelector('.zkp-badge')?.replaceWith(mark);
    more.append(...receipt.filter(part => part.matches('.zkp-quiet')));
    card.insertBefore(block, details);
    return;
  }
  receiptLine.prepend(trail.hasFacts ? 'This claim: ' : 'Last step: ');
  if (isTrusted) {
    more.append(...receipt.filter(part => !part.textContent.startsWith('Privacy: ')));
  }
}

/** Appends the badge that `trail_badge` of card_trail.py describes. */
function addBadge(line: HTMLElement, trail: ITrail, grade: keyof typeof BADGES): HTMLElement {
  if (trail.isOutdated && (grade === 'committed' || grade === 'proven')) {
    return badge(line, 'weak', '↻', 'out of date');
  }
  const [shape, label] = BADGES[grade];
  const isDraft = trail.isDraft && grade === 'proven';
  const mark = badge(line, grade, shape, isDraft ? `${label}, draft` : label);
  mark.classList.toggle('zkp-draft', isDraft);
  return mark;
}

/** Appends the buttons of a trail, the next action first. What the kernel answers appears in `reply`. */
export function addTrailButtons(actions: HTMLElement, reply: HTMLElement, trail: ITrail): void {
  if (trail.cellId !== '') {
    const goToCell = new CustomEvent('zkp-go-to-cell', { bubbles: true, detail: trail.cellId });
    button(actions, 'Go to the cell', () => actions.dispatchEvent(goToCell));
  }
  for (const [dataset, name] of trail.unsigned) {
    const label = trail.unsigned.length > 1 ? `Request a signature of ${name}` : 'Request a signature';
    const made = button(actions, label, () => void ask(made, reply, { action: 'signature', dataset }));
  }
  for (const [dataset] of trail.frames.slice(0, 1)) {
    const made = button(actions, 'Deliver…', () => void ask(made, reply, { action: 'offer', dataset }));
  }
  for (const [dataset, name] of trail.frames) {
    const label = trail.frames.length > 1 ? `Save trail of ${name}…` : 'Save trail…';
    const made = button(actions, label, () => void ask(made, reply, { action: 'trail', dataset }));
  }
  actions.firstElementChild?.classList.add('zkp-main');
}

async function ask(origin: HTMLElement, reply: HTMLElement, request: JSONObject): Promise<void> {
  const question: IQuestion = { request };
  origin.dispatchEvent(new CustomEvent(ASK, { bubbles: true, detail: question }));
  showProgress(reply, 'Asking the kernel', 0, 0);
  const close = () => {
    reply.replaceChildren();
    origin.focus();
  };
  // The kernel may have begun to write a folder, and finishes that.
  const waiting = button(reply, request.action === 'deliver' ? 'Stop waiting' : 'Cancel', close);
  const { shown, error, fileName, bytes, offer } = (await question.answer) ?? { error: NO_KERNEL };
  if (waiting.parentElement !== reply) {
    return; // It was cancelled, or another button was pressed.
  }
  reply.replaceChildren();
  if (error !== undefined) {
    prose(reply, 'p', error, 'zkp-warning');
  } else if (shown !== undefined) {
    build(reply, shown);
  }
  if (offer !== undefined) {
    const deliver = (folder: string, names: string[]) => {
      origin.focus();
      void ask(origin, reply, { ...request, action: 'deliver', folder, names });
    };
    addDeliveryForm(reply, offer, deliver, close);
  }
  if (fileName !== undefined && bytes !== undefined) {
    const confirm = button(reply, `Save ${fileName}`, () => {
      save(bytes, fileName);
      close();
    });
    confirm.classList.add('zkp-main');
    button(reply, 'Cancel', close);
    confirm.focus();
  }
}
