// Keeps the cards of a notebook up to date. The kernel words their trails again, and this writes them into the outputs,
// so that a saved notebook has what was last on screen.

import type { ICodeCellModel } from '@jupyterlab/cells';
import type { INotebookModel } from '@jupyterlab/notebook';
import type { IRenderMime } from '@jupyterlab/rendermime-interfaces';
import { JSONExt, type JSONObject, type JSONValue } from '@lumino/coreutils';

import { NOTES_TYPE } from './output';

interface ICard {
  readonly output: IRenderMime.IMimeModel;
  readonly notes: JSONObject;
  readonly trail: JSONObject;
}

/** The `CardKey` of each card; see zkp_nb/notebook/live_cards.py. */
export function cardKeys(notebook: INotebookModel): JSONValue[] {
  return cardsOf(notebook).map(({ trail }) => keyOf(trail));
}

/** Gives each card its trail among these, if that differs from the one it shows. */
export function updateCards(notebook: INotebookModel, trails: readonly JSONObject[]): void {
  const byKey = new Map(trails.map(trail => [JSON.stringify(keyOf(trail)), trail]));
  for (const { output, notes, trail } of cardsOf(notebook)) {
    const current = byKey.get(JSON.stringify(keyOf(trail)));
    if (current !== undefined && !JSONExt.deepEqual(current, trail)) {
      output.setData({ data: { ...output.data, [NOTES_TYPE]: { ...notes, trail: current } } });
    }
  }
}

function keyOf(trail: JSONObject): JSONValue {
  return [trail.ledger ?? null, trail.entry ?? null, trail.has_facts ?? null];
}

/** Only trusted outputs count: a stranger's notebook could name any entry, and would get the names of its files. */
function cardsOf(notebook: INotebookModel): ICard[] {
  const cards: ICard[] = [];
  for (const cell of notebook.cells) {
    const outputs = cell.type === 'code' ? (cell as ICodeCellModel).outputs : null;
    for (let index = 0; outputs !== null && index < outputs.length; index++) {
      const output = outputs.get(index);
      const notes = output.data[NOTES_TYPE] as JSONObject | null | undefined;
      const trail = notes?.trail as JSONObject | null | undefined;
      if (output.trusted && notes && typeof trail?.entry === 'number') {
        cards.push({ output, notes, trail });
      }
    }
  }
  return cards;
}
