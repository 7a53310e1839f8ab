// Asks the Jupyter server of this page what a receipt is worth. It checks offline, with the package's own verifier.

import { URLExt } from '@jupyterlab/coreutils';
import { ServerConnection, type Session } from '@jupyterlab/services';

import type { IReceiptView, Markup } from '../../zkp_nb/views/static/receipt.js';

/**
 * The server's verdict on the bytes of a receipt.
 *
 * Rejects, with a sentence, where the server cannot check: it says nothing about the receipt then.
 */
export async function check(receipt: BodyInit): Promise<IReceiptView> {
  return (await post('verify', receipt)) as IReceiptView;
}

/** The same for an `OpenedFile` of zkp_nb/stories/in_notebook/file_viewer.py. */
export async function viewFile(file: Record<string, string | null>): Promise<Markup> {
  return (await post('view', JSON.stringify(file))) as Markup;
}

/** The session for the page of a file, and the file's folder. Its kernel has started outside that folder. */
export async function startSession(path: string): Promise<{ model: Session.IModel; folder: string }> {
  return (await post('session', path)) as { model: Session.IModel; folder: string };
}

async function post(route: string, body: BodyInit): Promise<unknown> {
  const settings = ServerConnection.makeSettings();
  const url = URLExt.join(settings.baseUrl, 'zkp', route);
  let response: Response;
  try {
    response = await ServerConnection.makeRequest(
      url,
      { method: 'POST', body, headers: { 'Content-Type': 'application/octet-stream' } },
      settings
    );
  } catch {
    throw new Error('The Jupyter server cannot be reached.');
  }
  if (response.status === 404) {
    throw new Error('The Jupyter server of this page does not have zkp-nb installed.');
  }
  if (!response.ok) {
    throw new Error(`The Jupyter server refused to check it (status ${response.status}).`);
  }
  return response.json();
}
