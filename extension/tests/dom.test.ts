// @vitest-environment jsdom
import { expect, test } from 'vitest';

import { button } from '../src/dom';

function click(parent: HTMLElement, detail: number): void {
  parent.firstElementChild?.dispatchEvent(new MouseEvent('click', { detail }));
}

test('the second half of a double click does not press the button that the first one made', () => {
  const parent = document.createElement('div');
  const pressed: string[] = [];
  button(parent, 'Sign', () => {
    pressed.push('Sign');
    parent.replaceChildren();
    button(parent, 'Stop', () => pressed.push('Stop'));
  });
  click(parent, 1);
  click(parent, 2);
  expect(pressed).toEqual(['Sign']);
  click(parent, 0); // The keyboard
  click(parent, 2);
  expect(pressed).toEqual(['Sign', 'Stop', 'Stop']);
});
