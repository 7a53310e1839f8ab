// @vitest-environment jsdom
import { expect, test } from 'vitest';

import { receiptCard, type IReceiptView, type Shown } from '../../zkp_nb/views/static/receipt.js';

const view: IReceiptView = {
  ok: true,
  status: 'proven',
  exact: true,
  grade: 'proven',
  shape: '✓',
  label: 'proven',
  sentence: '<img src=x onerror=alert(1)> is what it says.',
  tone: 'proven',
  summary: {
    headline: ['span', {}, ['<img src=x onerror=alert(1)>']],
    body: ['div', {}, []],
    complete: true
  },
  checked_by: 'a test',
  checks: [],
  warnings: [],
  trust: [],
  facts: [['Proof', '<b>640</b> bytes']]
};

function drawn(shown: Shown): HTMLElement {
  const parent = document.createElement('div');
  receiptCard(parent, shown);
  return parent;
}

test('what a receipt says enters as text, never as HTML', () => {
  const card = drawn({ kind: 'checked', view });
  expect(card.querySelector('img, b')).toBeNull();
  expect(card.textContent).toContain('<img src=x onerror=alert(1)>');
  expect(card.textContent).toContain('<b>640</b> bytes');
});

test('nothing is called proven before it is checked', () => {
  expect(drawn({ kind: 'checking' }).querySelector('.zkp-proven')).toBeNull();
  const unchecked = drawn({ kind: 'unchecked', why: 'Nobody there.', claim: 'x is y [proven]' });
  expect(unchecked.querySelector('.zkp-proven')).toBeNull();
  expect(unchecked.textContent).toContain('It claims, unchecked: x is y');
});

test('a weak proof does not get the badge of an exact one', () => {
  const weak = { grade: 'weak', tone: 'weak', label: 'proven, weak', warnings: ['Weak: any rows.'] } as const;
  const card = drawn({ kind: 'checked', view: { ...view, ...weak } });
  expect(card.querySelector('.zkp-proven')).toBeNull();
  expect(card.querySelector('.zkp-weak')?.textContent).toContain('proven, weak');
  expect(card.querySelector('.zkp-warning')?.textContent).toBe('Weak: any rows.');
});

test('of a refused receipt no fact is told', () => {
  const refused = {
    ok: false,
    status: 'refused',
    grade: 'refused',
    tone: 'refused',
    label: 'refused'
  } as const;
  const card = drawn({ kind: 'checked', view: { ...view, ...refused } });
  expect(card.querySelector('.zkp-refused')).not.toBeNull();
  expect(card.textContent).not.toContain('640');
});

test('an untrusted setup changes the badge, and fenced names are code', () => {
  const untrusted = { tone: 'untrusted', warnings: ["Weak: `a` has 'x`y`'."] } as const;
  const card = drawn({ kind: 'checked', view: { ...view, ...untrusted } });
  expect(card.querySelector('.zkp-badge.zkp-untrusted')).not.toBeNull();
  expect(card.querySelector('.zkp-warning')?.innerHTML).toBe("Weak: <code>a</code> has 'x`y`'.");
});
