// The extension for JupyterLab 4 and Notebook 7: pages for its files, the graph of the running kernel, a status
// item. Receipts in outputs are shown by `mime.ts`.

import { ILayoutRestorer, type JupyterFrontEnd, type JupyterFrontEndPlugin } from '@jupyterlab/application';
import { ICommandPalette, WidgetTracker } from '@jupyterlab/apputils';
import type { ABCWidgetFactory, DocumentWidget } from '@jupyterlab/docregistry';
import { INotebookTracker } from '@jupyterlab/notebook';
import { IStatusBar } from '@jupyterlab/statusbar';

import { FilePageFactory, KINDS } from './fileviewer';
import { showGraphOutputs } from './graphoutput';
import { Graphs } from './graphs';
import { graphIcon } from './icon';
import { KernelPageFactory } from './kernelpage';
import { marks } from './marks/plugin';
import { RECEIPT_TYPE } from './output';
import { GraphPanel } from './panel';
import { QuestionPage } from './question';
import { ReplyPage, RequestPage } from './signing';
import { StatusItem } from './status';
import { ReceiptPageFactory } from './viewer';

const FILE_TYPE = 'zkp-receipt';
const SHOW_GRAPH = 'zkp-nb:show-graph';
/** The suffix of each file whose page has actions, the name of its viewer, and its page. */
const KERNEL_PAGES = [
  ['question', 'Question', QuestionPage],
  ['request', 'Request for a Signature', RequestPage],
  ['signed', "Signer's Reply", ReplyPage]
] as const;

const viewer: JupyterFrontEndPlugin<void> = {
  id: 'zkp-nb:viewer',
  description: 'Opens receipts, methods, slips and bundles, checked.',
  autoStart: true,
  optional: [ILayoutRestorer],
  activate: (app: JupyterFrontEnd, restorer: ILayoutRestorer | null) => {
    app.docRegistry.addFileType({
      name: FILE_TYPE,
      displayName: 'Receipt',
      extensions: ['.zkp'],
      mimeTypes: [RECEIPT_TYPE],
      // As bytes: a receipt that is no longer text must still be opened, and refused.
      fileFormat: 'base64',
      contentType: 'file',
      icon: graphIcon
    });
    for (const kind of [...KINDS, ...KERNEL_PAGES.map(([kind]) => kind)]) {
      app.docRegistry.addFileType({
        name: `zkp-${kind}`,
        displayName: `zkp ${kind}`,
        extensions: [`.${kind}`],
        fileFormat: 'base64',
        contentType: 'file',
        icon: graphIcon
      });
    }
    const options = (name: string, fileTypes: string[]) => ({
      name,
      modelName: 'base64',
      fileTypes,
      defaultFor: fileTypes,
      readOnly: true
    });
    const register = (namespace: string, factory: ABCWidgetFactory<DocumentWidget>) => {
      const tracker = new WidgetTracker<DocumentWidget>({ namespace });
      factory.widgetCreated.connect((_, page) => {
        page.title.icon = graphIcon;
        void tracker.add(page);
        page.context.pathChanged.connect(() => void tracker.save(page));
      });
      app.docRegistry.addWidgetFactory(factory);
      void restorer?.restore(tracker, {
        command: 'docmanager:open',
        args: page => ({ path: page.context.path, factory: factory.name }),
        name: page => page.context.path
      });
    };
    const types = KINDS.map(kind => `zkp-${kind}`);
    register(FILE_TYPE, new ReceiptPageFactory(options('Receipt', [FILE_TYPE])));
    register('zkp-file', new FilePageFactory(options('zkp Viewer', types), app.serviceManager.contents));
    for (const [kind, name, pageClass] of KERNEL_PAGES) {
      const type = `zkp-${kind}`;
      register(type, new KernelPageFactory(options(name, [type]), app.serviceManager, pageClass));
    }
  }
};

const graph: JupyterFrontEndPlugin<void> = {
  id: 'zkp-nb:graph',
  description: 'Shows where the frames of the running notebook came from.',
  autoStart: true,
  requires: [INotebookTracker],
  optional: [ILayoutRestorer, ICommandPalette, IStatusBar],
  activate: (
    app: JupyterFrontEnd,
    notebooks: INotebookTracker,
    restorer: ILayoutRestorer | null,
    palette: ICommandPalette | null,
    statusBar: IStatusBar | null
  ) => {
    showGraphOutputs(notebooks);
    const graphs = new Graphs(notebooks);
    const panel = new GraphPanel(graphs);
    panel.id = 'zkp-nb-graph';
    panel.title.icon = graphIcon;
    panel.title.caption = 'Provenance of frames (zkp)';
    app.shell.add(panel, 'right', { rank: 900 });
    restorer?.add(panel, panel.id);
    const show = () => app.shell.activateById(panel.id);
    app.commands.addCommand(SHOW_GRAPH, {
      label: 'Show Provenance Graph',
      caption: 'Show where the frames of this notebook came from',
      execute: show
    });
    palette?.addItem({ command: SHOW_GRAPH, category: 'zkp' });
    if (statusBar !== null) {
      const item = new StatusItem(graphs, show);
      statusBar.registerStatusItem('zkp-nb:status', {
        item,
        align: 'left',
        rank: 100,
        isActive: () => item.isActive,
        activeStateChanged: graphs.changed
      });
    }
  }
};

export default [viewer, graph, marks];
