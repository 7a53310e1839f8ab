// A frame's trail on its card, and the buttons that ask the kernel for more. The lines come from the notebook, and the
// Jupyter server checks only the card's own receipt. So they can lower a card's standing, but never raise it.

import type { JSONObject } from '@lumino/coreutils';

import { add, badge, build, prose, type Markup } from '../../zkp_nb/views/static/receipt.js';
import { addDeliveryForm, type IOffer } from './delivery';
import { button, save, showProgress } from './dom';

/** The id and the name of a dataset. */
type Frame = readonly [id: string, name: string];

/** `CardTrail` of zkp_nb/views/trail_summary.py. */
export interface ITrail {
  readonly sentence: string;
  readonly grade: keyof typeof BADGES | '';
  readonly warnings: readonly string[];
  readonly lead: string;
  readonly frames: readonly Frame[];
  readonly unsigned: readonly Frame[];
  readonly nextSteps: readonly string[];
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
  weak: ['◐', 'weak trail'],
  asserted: ['~', 'asserted trail'],
  unchecked: ['?', 'trail unknown']
} as const;
const LEADS = ['Last step: ', 'This claim: '];
const NO_KERNEL = 'This needs the kernel of the notebook. Run `%load_ext zkp_nb` first.';
const NOT_CHECKED = 'That is according to the notebook. Only the receipt below is checked here.';

/** Reads a trail from an output, which anybody may have written. */
export function trailOf(data: unknown): ITrail {
  const fields = (data ?? {}) as Record<string, unknown>;
  const text = (value: unknown) => (typeof value === 'string' ? value : '');
  const list = (value: unknown): unknown[] => (Array.isArray(value) ? value : []);
  const frames = (value: unknown) => list(value).map((it): Frame => [text(list(it)[0]), text(list(it)[1])]);
  const grade = text(fields.grade);
  return {
    sentence: text(fields.sentence),
    grade: Object.keys(BADGES).includes(grade) ? (grade as keyof typeof BADGES) : '',
    warnings: list(fields.warnings).map(text),
    lead: LEADS.find(lead => lead === fields.lead) ?? '',
    frames: frames(fields.frames),
    unsigned: frames(fields.unsigned),
    nextSteps: list(fields.next_steps).map(text)
  };
}

/** Puts the trail above the receipt of a card. */
export function showTrail(card: HTMLElement, trail: ITrail): void {
  if (trail.sentence === '' && trail.warnings.length === 0) {
    return;
  }
  card.querySelector('.zkp-line')?.prepend(trail.lead);
  const block = add(card, 'div', undefined, 'zkp-card-trail');
  card.prepend(block);
  if (trail.sentence !== '') {
    const line = add(block, 'p', undefined, 'zkp-line');
    if (trail.grade !== '') {
      const [shape, label] = BADGES[trail.grade];
      badge(line, trail.grade, shape, label);
    }
    prose(line, 'span', trail.sentence);
  }
  for (const warning of trail.warnings) {
    prose(block, 'p', warning, 'zkp-warning');
  }
  for (const step of trail.nextSteps) {
    prose(block, 'p', step, 'zkp-quiet');
  }
  add(block, 'p', NOT_CHECKED, 'zkp-quiet');
}

/** Appends the buttons of a trail. What the kernel answers appears in `reply`. */
export function addTrailButtons(actions: HTMLElement, reply: HTMLElement, trail: ITrail): void {
  for (const [dataset] of trail.frames.slice(0, 1)) {
    const made = button(actions, 'Deliver…', () => void ask(made, reply, { action: 'offer', dataset }));
    made.classList.add('zkp-main');
  }
  for (const [dataset, name] of trail.frames) {
    const label = trail.frames.length > 1 ? `Save trail of ${name}…` : 'Save trail…';
    const made = button(actions, label, () => void ask(made, reply, { action: 'trail', dataset }));
  }
  for (const [dataset] of trail.unsigned) {
    const request = { action: 'signature', dataset };
    const made = button(actions, 'Request a signature', () => void ask(made, reply, request));
  }
}

async function ask(origin: HTMLElement, reply: HTMLElement, request: JSONObject): Promise<void> {
  const question: IQuestion = { request };
  origin.dispatchEvent(new CustomEvent(ASK, { bubbles: true, detail: question }));
  showProgress(reply, 'Asking the kernel', 0, 0);
  const { shown, error, fileName, bytes, offer } = (await question.answer) ?? { error: NO_KERNEL };
  reply.replaceChildren();
  if (error !== undefined) {
    prose(reply, 'p', error, 'zkp-warning');
  } else if (shown !== undefined) {
    build(reply, shown);
  }
  const close = () => {
    reply.replaceChildren();
    origin.focus();
  };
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
