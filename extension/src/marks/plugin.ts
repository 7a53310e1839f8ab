// The toolbar buttons and the commands for marks and for publishing.

import type { JupyterFrontEnd, JupyterFrontEndPlugin } from '@jupyterlab/application';
import { ICommandPalette, type ISessionContext } from '@jupyterlab/apputils';
import { INotebookTracker, type NotebookPanel } from '@jupyterlab/notebook';
import { CommandToolbarButton } from '@jupyterlab/ui-components';

import { PublishDialog } from './dialog';
import { KernelLink } from './kernel';
import { Marker } from './marker';

const TOGGLE = 'zkp-nb:toggle-marks';
const PUBLISH = 'zkp-nb:publish';

export const marks: JupyterFrontEndPlugin<void> = {
  id: 'zkp-nb:marks',
  description: 'Marks the results that a reader can get confirmed, and publishes them.',
  autoStart: true,
  requires: [INotebookTracker],
  optional: [ICommandPalette],
  activate: (app: JupyterFrontEnd, notebooks: INotebookTracker, palette: ICommandPalette | null) => {
    const { commands } = app;
    const links = new WeakMap<ISessionContext, KernelLink>();
    const views = new WeakMap<NotebookPanel, { marker: Marker; publish: () => void }>();
    // A toolbar button names its notebook, which need not be the one in front.
    const viewOf = (id: unknown) => {
      const panel = notebooks.find(panel => panel.id === id) ?? notebooks.currentWidget;
      return panel ? views.get(panel) : undefined;
    };

    commands.addCommand(TOGGLE, {
      label: args => (args.panel ? 'Marks' : 'Mark Results That Can Be Confirmed'),
      caption:
        'Mark the results that a reader can get confirmed. This runs your cells again in the background.',
      isEnabled: args => viewOf(args.panel) !== undefined,
      isToggled: args => viewOf(args.panel)?.marker.isOn ?? false,
      execute: args => {
        const marker = viewOf(args.panel)?.marker;
        if (marker) {
          marker.isOn = !marker.isOn;
        }
      }
    });
    commands.addCommand(PUBLISH, {
      label: args => (args.panel ? 'Publish…' : 'Publish Confirmed Notebook…'),
      caption: 'Review what will become public, and prove it',
      isEnabled: args => viewOf(args.panel) !== undefined,
      execute: args => viewOf(args.panel)?.publish()
    });
    for (const command of [TOGGLE, PUBLISH]) {
      palette?.addItem({ command, category: 'zkp' });
    }

    const extend = (panel: NotebookPanel) => {
      const link = links.get(panel.sessionContext) ?? new KernelLink(panel.sessionContext);
      links.set(panel.sessionContext, link);
      const marker = new Marker(panel, link);
      const publish = () => PublishDialog.open(panel, link, app.serviceManager.contents);
      views.set(panel, { marker, publish });
      marker.toggled.connect(() => commands.notifyCommandChanged(TOGGLE));
      link.commanded.connect((_, command) => {
        if (command === 'publish') {
          publish();
        } else if (command !== '') {
          marker.isOn = command === 'on';
        }
      }, panel);
      for (const id of [PUBLISH, TOGGLE]) {
        const item = new CommandToolbarButton({ commands, id, args: { panel: panel.id } });
        if (!panel.toolbar.insertAfter('cellType', id, item)) {
          panel.toolbar.addItem(id, item);
        }
      }
    };
    notebooks.forEach(extend);
    notebooks.widgetAdded.connect((_, panel) => extend(panel));
  }
};
