import { expect, test } from 'vitest';

import { countWords } from '../src/counts';
import cases from './counts.json';

test.each(Object.entries(cases))('the status bar says "%s", as the graph does', (words, counts) => {
  expect(countWords(counts)).toBe(words);
});
