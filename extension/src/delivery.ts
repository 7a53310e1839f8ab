// The form with which a card delivers some frames as one folder; see `zkp.deliver`.

import { keepKeys } from '../../zkp_nb/views/static/graph.js';
import { add } from '../../zkp_nb/views/static/receipt.js';
import { button } from './dom';

/** `DeliveryOffer` of zkp_nb/notebook/card_actions.py. */
export interface IOffer {
  readonly folder: string;
  readonly frames: readonly (readonly [name: string, size: string, isChosen: boolean])[];
}

/** Appends the form, and gives it the focus. */
export function addDeliveryForm(
  parent: HTMLElement,
  offer: IOffer,
  deliver: (folder: string, names: string[]) => void,
  cancel: () => void
): void {
  const form = add(parent, 'div', undefined, 'zkp-delivery');
  const group = add(form, 'fieldset');
  add(group, 'legend', 'Frames to deliver, with all their rows');
  const boxes = offer.frames.map(([name, size, isChosen]) => {
    const label = add(group, 'label');
    const box = input(label, 'checkbox', name);
    box.checked = isChosen;
    add(label, 'code', name);
    add(label, 'span', ` ${size}`, 'zkp-quiet');
    return box;
  });
  const folder = input(add(form, 'label', 'Folder '), 'text', offer.folder);
  const submit = () => {
    const names = boxes.filter(box => box.checked).map(box => box.value);
    deliver(folder.value, names);
  };
  // In a notebook, Enter submits no form.
  folder.addEventListener('keydown', event => {
    if (event.key === 'Enter') {
      event.preventDefault();
      submit();
    }
  });
  form.addEventListener('keydown', event => {
    if (event.key === 'Escape') {
      event.stopPropagation();
      cancel();
    }
  });
  const actions = add(form, 'div');
  const confirm = button(actions, 'Write the folder', submit);
  confirm.classList.add('zkp-main');
  button(actions, 'Cancel', cancel);
  confirm.focus();
}

function input(parent: HTMLElement, type: string, value: string): HTMLInputElement {
  const field = add(parent, 'input');
  field.type = type;
  field.value = value;
  keepKeys(field);
  return field;
}
