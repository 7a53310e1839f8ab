// The marks below one cell. They are no output, so they are never saved with the notebook.

import { add } from '../../../zkp_nb/views/static/receipt.js';
import { button } from '../dom';

/** A `Mark` of zkp_nb/stories/methods/marks/mark.py. */
export interface IMark {
  readonly name: string;
  readonly cell: number;
  readonly line: number;
  readonly kind: string;
  readonly state: string;
  readonly label: string;
  readonly detail: string;
  readonly told?: string;
  readonly cause: readonly [cell: number, line: number] | null;
}

/** A mark, with the line that causes it. */
export interface IPlacedMark extends IMark {
  readonly source?: { readonly code: string; readonly reveal: () => void };
}

/** Appends text in which backticks enclose code. */
export function addProse(parent: HTMLElement, text: string): void {
  text.split('`').forEach((part, index) => add(parent, index % 2 ? 'code' : 'span', part));
}

/** Replaces the content of a list. Marks that say the same share an item. */
export function drawMarks(list: HTMLElement, marks: readonly IPlacedMark[]): void {
  const groups = new Map<string, { mark: IPlacedMark; lines: Set<number> }>();
  for (const mark of marks) {
    const key = JSON.stringify([mark.state, mark.detail, mark.cause, mark.told]);
    const group = groups.get(key) ?? { mark, lines: new Set<number>() };
    group.lines.add(mark.line);
    groups.set(key, group);
  }
  list.replaceChildren();
  for (const { mark, lines } of groups.values()) {
    const item = add(list, 'li');
    item.dataset.state = mark.state;
    add(item, 'strong', mark.label);
    if (mark.state === 'prepared' || (mark.state === 'confirmable' && mark.detail === '')) {
      add(item, 'span', mark.name, 'zkp-marks-name'); // The dialog for publishing lists these names.
    }
    if (marks.length > 1) {
      add(item, 'span', `${lines.size > 1 ? 'Lines' : 'Line'} ${[...lines].join(', ')}. `);
    }
    addProse(item, [mark.told, mark.detail].filter(Boolean).join(' '));
    if (mark.source && mark.cause) {
      const [cell, line] = mark.cause;
      const place = add(item, 'div');
      button(place, `Go to line ${line}${cell === mark.cell ? '' : ' of its cell'}`, mark.source.reveal);
      add(place, 'code', mark.source.code);
    }
  }
}
