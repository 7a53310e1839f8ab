// The open notebook as the kernel gets it, saved or not.

import type { CodeCell } from '@jupyterlab/cells';
import type { NotebookPanel } from '@jupyterlab/notebook';

const TEXT_TYPES = ['text/plain', 'text/html', 'text/markdown'];

/** Marks number these from 1. */
export function codeCells(panel: NotebookPanel): CodeCell[] {
  return panel.content.widgets.filter(cell => cell.model.type === 'code') as CodeCell[];
}

/** The notebook's name and its JSON without pictures, and the code cells that have not run as they stand. */
export function snapshot(panel: NotebookPanel): { name: string; content: string; edited: number[] } {
  const cells = panel.content.widgets.map(cell => cell.model.toJSON());
  const content = JSON.stringify({ cells }, (key, value: unknown) =>
    key.includes('/') && !TEXT_TYPES.includes(key) ? undefined : value
  );
  const edited = codeCells(panel).flatMap(({ model }, index) => {
    const hasCode = /^\s*[^\s#]/m.test(model.sharedModel.getSource());
    return hasCode && (model.isDirty || model.executionCount === null) ? [index + 1] : [];
  });
  return { name: panel.context.localPath, content, edited };
}
