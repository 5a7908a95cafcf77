/** The lab panel's entry point. It validates both incoming and outgoing messages. */

import * as v from 'valibot';
import { type FromPanel, fromPanel, toPanel } from '../src/common/protocol/panel-messages.ts';
import { App } from './app.ts';
import { page } from './page.ts';
import { Folds, type StateStorage } from './state/collapsed-cards.ts';
import { warmUp } from './warm-up.ts';
import './panel.css';
import { registerToolkit } from './toolkit.ts';

declare function acquireVsCodeApi(): StateStorage & { postMessage(message: unknown): void };

registerToolkit();
const vscode = acquireVsCodeApi();
const post = (message: FromPanel): void => vscode.postMessage(v.parse(fromPanel, message));
const root = document.createElement('main');
document.body.append(root);
const app = new App(root, page, post, new Folds(vscode));

window.addEventListener('message', ({ data }: MessageEvent<unknown>) => {
  const message = v.safeParse(toPanel, data);
  if (!message.success) return;
  app.receive(message.output);
  warmUp(app.view);
});
app.schedule();
post({ type: 'ready' });
