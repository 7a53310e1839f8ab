// Which graph is looked at: that of the notebook in front.

import { Notification, type ISessionContext } from '@jupyterlab/apputils';
import type { INotebookTracker, NotebookPanel } from '@jupyterlab/notebook';
import type { JSONObject } from '@lumino/coreutils';
import { Signal, type ISignal } from '@lumino/signaling';

import { cardKeys, updateCards } from './cards';
import { KernelGraph } from './kernelgraph';
import { ASK, type IQuestion } from './trail';

/** The graphs of all open notebooks. */
export class Graphs {
  private readonly _all = new Map<ISessionContext, KernelGraph>();
  private readonly _changed = new Signal<this, void>(this);

  constructor(private readonly _notebooks: INotebookTracker) {
    _notebooks.forEach(panel => this._follow(panel));
    _notebooks.widgetAdded.connect((_, panel) => this._follow(panel));
    _notebooks.currentChanged.connect(() => this._changed.emit());
  }

  /** Emitted when another notebook comes to the front, or its graph changes. */
  get changed(): ISignal<this, void> {
    return this._changed;
  }

  /** The graph of the notebook in front; null where there is none. */
  get current(): KernelGraph | null {
    const panel = this._notebooks.currentWidget;
    return panel === null ? null : (this._all.get(panel.sessionContext) ?? null);
  }

  /** Name of the notebook in front. */
  get title(): string {
    return this._notebooks.currentWidget?.title.label ?? '';
  }

  /** Goes to a cell of the notebook in front. */
  goToCell(id: string): void {
    if (this._notebooks.currentWidget !== null) {
      goToCell(this._notebooks.currentWidget, id);
    }
  }

  private _follow(panel: NotebookPanel): void {
    const session = panel.sessionContext;
    // A graph in an output offers its button only below this attribute; see `render` in graph.js.
    panel.node.toggleAttribute('data-zkp-cells', true);
    panel.node.addEventListener('zkp-go-to-cell', event =>
      goToCell(panel, (event as CustomEvent<string>).detail)
    );
    panel.node.addEventListener(ASK, event => {
      const question = (event as CustomEvent<IQuestion>).detail;
      question.answer = this._all.get(session)?.ask(question.request);
    });
    if (this._all.has(session)) {
      return; // another view of the same notebook
    }
    const { context } = panel;
    const graph = new KernelGraph(session, () => (context.isReady ? described(context) : {}));
    this._all.set(session, graph);
    // Merging or moving cells takes several changes, and the kernel must not hear of the states in between.
    const describe = afterChanges(() => graph.isDisposed || graph.describe());
    const followCards = afterChanges(() => graph.isDisposed || graph.followCards(cardKeys(context.model)));
    void context.ready.then(() => {
      context.pathChanged.connect(describe, graph);
      context.model.cells.changed.connect(describe, graph);
      context.model.contentChanged.connect(followCards, graph);
      graph.worded.connect((_, trails) => updateCards(context.model, trails));
      describe();
      followCards();
    });
    graph.changed.connect(() => {
      if (graph === this.current) {
        this._changed.emit();
      }
    });
    session.disposed.connect(() => {
      this._all.delete(session);
      graph.dispose();
      this._changed.emit();
    });
    this._changed.emit();
  }
}

function described({ localPath, model }: NotebookPanel['context']): JSONObject {
  const cells = [...model.cells].filter(cell => cell.type === 'code');
  return {
    notebook: localPath,
    cells: cells.map(cell => cell.id),
    code: cells.map(cell => cell.sharedModel.getSource())
  };
}

/** Returns a function that does some work once, after all calls of the same turn of the event loop. */
function afterChanges(work: () => void): () => void {
  let isDue = false;
  return () => {
    if (!isDue) {
      isDue = true;
      queueMicrotask(() => {
        isDue = false;
        work();
      });
    }
  };
}

function goToCell({ content }: NotebookPanel, id: string): void {
  const index = content.widgets.findIndex(cell => cell.model.id === id);
  if (index < 0) {
    Notification.info('That cell is no longer in this notebook.', { autoClose: 4000 });
    return;
  }
  content.deselectAll();
  content.activeCellIndex = index;
  void content.scrollToItem(index, 'start').then(() => content.activate());
}
