/** The entry point of the Inspector webview. Messages that do not match the protocol are ignored. */
import { render } from 'lit';
import * as v from 'valibot';
import {
  type FromInspectorPanel,
  type RecordingAction,
  toInspectorPanel,
  toRecordingPanel,
} from '../../src/common/protocol/inspector/panel-messages.ts';
import { registerToolkit } from '../toolkit.ts';
import { InspectorApp } from './app.ts';
import { panelPage } from './panel-page.ts';
import { recordingPage } from './recording-page.ts';
import './inspector.css';

declare function acquireVsCodeApi(): { postMessage(message: FromInspectorPanel | { type: RecordingAction }): void };

registerToolkit();
const vscode = acquireVsCodeApi();
const app = new InspectorApp(panelPage, (message) => vscode.postMessage(message));
window.addEventListener('message', ({ data }: MessageEvent<unknown>) => {
  const message = v.safeParse(toInspectorPanel, data);
  if (message.success) app.receive(message.output);
  if (!v.is(toRecordingPanel, data)) return;
  document.documentElement.lang = data.language;
  render(
    recordingPage(data, (type) => vscode.postMessage({ type })),
    document.querySelector('main') ?? document.body,
  );
});
vscode.postMessage({ type: 'ready' });
