// The drawing code that the widget in a notebook uses too: zkp_nb/views/static/graph.js.

declare module '*/static/graph.js' {
  /** `graph_json` of zkp_nb/views/graphview.py. */
  export interface IGraph {
    readonly svg: string;
    readonly nodes: readonly object[];
  }

  /** Draws a graph into an element. It has a button for each of the actions that are given. */
  export function showGraph(
    element: HTMLElement,
    graph: IGraph,
    actions?: {
      saveReceipt?: (entry: number) => void;
      goToCell?: (id: string) => void;
      showWhole?: (isWanted: boolean) => void;
    }
  ): { update(graph: IGraph): void; remove(): void };

  /** Keeps keys without Ctrl, Cmd or Alt from the notebook, whose commands they are. */
  export function keepKeys(element: HTMLElement): void;
}
