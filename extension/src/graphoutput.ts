// The graph that `%zkp_graph` gave out: the live widget as long as the kernel that made it runs, the saved picture from
// then on. JupyterLab by itself prefers the widget for ever, and shows an error once it is gone.

import type { ISessionContext } from '@jupyterlab/apputils';
import type { INotebookTracker, NotebookPanel } from '@jupyterlab/notebook';
import type { IRenderMime } from '@jupyterlab/rendermime-interfaces';
import { Panel } from '@lumino/widgets';

/** MIME type that marks an output as a graph; `GRAPH_TYPE` of zkp_nb/views/graphview.py. */
const GRAPH_TYPE = 'application/vnd.zkp.graph+json';
const WIDGET_TYPE = 'application/vnd.jupyter.widget-view+json';

/** Shows the graphs in outputs of all notebooks. */
export function showGraphOutputs(notebooks: INotebookTracker): void {
  const follow = ({ content, sessionContext }: NotebookPanel) => {
    const createRenderer = () => new GraphOutput(content.rendermime, sessionContext);
    // Before widgets, whose rank is -10.
    content.rendermime.addFactory({ safe: false, mimeTypes: [GRAPH_TYPE], createRenderer }, -20);
  };
  notebooks.forEach(follow);
  notebooks.widgetAdded.connect((_, panel) => follow(panel));
}

class GraphOutput extends Panel implements IRenderMime.IRenderer {
  constructor(
    private readonly _rendermime: NotebookPanel['content']['rendermime'],
    private readonly _session: ISessionContext
  ) {
    super();
  }

  async renderModel(model: IRenderMime.IMimeModel): Promise<void> {
    const { model_id: id } = model.data[GRAPH_TYPE] as { model_id: string };
    if (this._session.session?.kernel?.hasComm(id)) {
      return this._show(WIDGET_TYPE, model);
    }
    await this._show('text/html', model);
    // A page that was loaded anew learns later what its kernel still has.
    void this._session.ready.then(async () => {
      const reply = await this._session.session?.kernel?.requestCommInfo({ target_name: 'jupyter.widget' });
      if (reply?.content.status === 'ok' && id in reply.content.comms && !this.isDisposed) {
        await this._show(WIDGET_TYPE, model);
      }
    });
  }

  private async _show(type: string, model: IRenderMime.IMimeModel): Promise<void> {
    const shown = this._rendermime.createRenderer(type);
    this.widgets.forEach(each => each.dispose());
    this.addWidget(shown);
    await shown.renderModel(model);
  }
}
