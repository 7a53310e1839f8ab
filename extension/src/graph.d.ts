// The drawing code that the widget in a notebook uses too: zkp_nb/views/static/graph.js.

declare module '*/static/graph.js' {
  /** `graph_json` of zkp_nb/views/graphview.py. */
  export interface IGraph {
    readonly svg: string;
    readonly nodes: readonly object[];
  }

  /** Draws a graph into an element. With more than `listAbove` frames it opens as a list. `fitsWidth` is for a narrow element. */
  export function showGraph(
    element: HTMLElement,
    graph: IGraph,
    actions?: { saveReceipt?: (entry: number) => void; listAbove?: number; fitsWidth?: boolean }
  ): { update(graph: IGraph): void; remove(): void };

  /** Keeps keys without Ctrl, Cmd or Alt from the notebook, whose commands they are. */
  export function keepKeys(element: HTMLElement): void;
}
