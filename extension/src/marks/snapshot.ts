// The open notebook as the kernel gets it, saved or not.

import type { CodeCell } from '@jupyterlab/cells';
import type { NotebookPanel } from '@jupyterlab/notebook';

const COMPARED = ['text/plain', 'text/html', 'text/markdown', 'image/png', 'application/vnd.plotly.v1+json'];

/** Marks number these from 1. */
export function codeCells(panel: NotebookPanel): CodeCell[] {
  return panel.content.widgets.filter(cell => cell.model.type === 'code') as CodeCell[];
}

/** The notebook's name, its JSON with the compared outputs, and the code cells that have not run as they stand. */
export function snapshot(panel: NotebookPanel): { name: string; content: string; edited: number[] } {
  const cells = panel.content.widgets.map(cell => cell.model.toJSON());
  const content = JSON.stringify({ cells }, (key, value: unknown) =>
    key.includes('/') && !COMPARED.includes(key) ? undefined : value
  );
  const edited = codeCells(panel).flatMap(({ model }, index) => {
    const hasCode = /^\s*[^\s#]/m.test(model.sharedModel.getSource());
    return hasCode && (model.isDirty || model.executionCount === null) ? [index + 1] : [];
  });
  return { name: panel.context.localPath, content, edited };
}
