// The side panel: the provenance graph of the notebook in front, live.

import type { Message } from '@lumino/messaging';
import { Widget } from '@lumino/widgets';

import { showGraph, type IGraph } from '../../zkp_nb/views/static/graph.js';
import { add } from '../../zkp_nb/views/static/receipt.js';
import type { Graphs } from './graphs';
import type { KernelGraph } from './kernelgraph';

/** Shows the graph of whatever notebook is in front. */
export class GraphPanel extends Widget {
  private _graph: IGraph | null = null;
  private _looked: KernelGraph | null = null;
  private _drawn: {
    of: KernelGraph;
    server: string;
    isLive: boolean;
    shown: ReturnType<typeof showGraph>;
  } | null = null;

  constructor(private readonly _graphs: Graphs) {
    super();
    this.addClass('zkp-side');
    this.node.tabIndex = -1;
    _graphs.changed.connect(this._show, this);
    this._show();
  }

  protected override onAfterShow(message: Message): void {
    super.onAfterShow(message);
    this._show();
  }

  protected override onAfterHide(message: Message): void {
    super.onAfterHide(message);
    this._show();
  }

  protected override onActivateRequest(message: Message): void {
    super.onActivateRequest(message);
    this._focus();
    // The command palette gives the focus back to where it was when it closes, which is after this.
    window.setTimeout(() => this._focus(), 150);
  }

  private _focus(): void {
    if (this.isVisible && !this.node.contains(document.activeElement)) {
      this.node.focus();
    }
    this._enter();
  }

  /** Hands the focus on to the picture. */
  private _enter(): void {
    if (document.activeElement === this.node) {
      this.node.querySelector<SVGElement>('.zkp-node[tabindex="0"]')?.focus();
    }
  }

  private _show(): void {
    const now = this.isVisible ? this._graphs.current : null;
    if (this._looked !== null && this._looked !== now) {
      this._looked.wanted = false;
    }
    this._looked = now;
    if (now !== null) {
      now.wanted = true;
    }
    const graph = now?.graph ?? null;
    const isLive = now?.counts !== null;
    const drawn = this._drawn;
    if (graph !== null && drawn?.of === now && drawn.server === now.server && drawn.isLive === isLive) {
      if (graph !== this._graph) {
        drawn.shown.update(graph);
      }
      this._graph = graph;
      return;
    }
    this._graph = graph;
    drawn?.shown.remove();
    this._drawn = null;
    this.node.replaceChildren();
    const title = add(this.node, 'h2', 'Where the frames came from');
    if (now === null || graph === null) {
      add(this.node, 'p', whyEmpty(now), 'zkp-quiet');
      return;
    }
    add(title, 'small', ` ${this._graphs.title}`);
    if (now.server !== '') {
      add(this.node, 'p', `Logged on ${now.server}`, 'zkp-quiet');
    }
    const goToCell = (id: string) => this._graphs.goToCell(id);
    const saveReceipt = (entry: number) => now.saveReceipt(entry);
    const showWhole = (isWanted: boolean) => (now.isWhole = isWanted);
    const actions = isLive ? { goToCell, saveReceipt, showWhole } : { goToCell };
    now.isWhole = false;
    this._drawn = {
      of: now,
      server: now.server,
      isLive,
      shown: showGraph(add(this.node, 'div'), graph, actions)
    };
    this._enter();
  }
}

function whyEmpty(graph: KernelGraph | null): string {
  if (graph === null) {
    return 'Open a notebook to see its graph.';
  }
  if (graph.counts === null) {
    return 'Run “%load_ext zkp_nb” in the notebook. The graph grows here as you commit and prove.';
  }
  return 'The graph is on its way.';
}
