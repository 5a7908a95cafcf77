/** The Inspector's tab for a recording. The recording outlives the tab, which the status bar can open again. */
import * as v from 'valibot';
import * as vscode from 'vscode';
import type { RecordingState } from '../../common/protocol/app/recording.ts';
import {
  fromRecordingPanel,
  type RecordingAction,
  type ToRecordingPanel,
} from '../../common/protocol/inspector/panel-messages.ts';
import { cancelledError } from '../../common/text/errors.ts';
import type { Text } from '../../common/text/text.ts';
import { recordingCounts } from '../../common/verdicts/recording-text.ts';
import { appCommands } from '../manifest-ids.ts';
import { WebviewPage } from '../panel/webview-page.ts';
import { copySecret } from '../ui/clipboard.ts';
import { displayLanguage } from '../ui/display-language.ts';
import { localize } from '../ui/notifications.ts';

export class RecordingPanel {
  readonly #abort = new AbortController();
  readonly signal: AbortSignal = this.#abort.signal;
  readonly #page: WebviewPage;
  readonly #status = vscode.window.createStatusBarItem('distributedLab.recording', vscode.StatusBarAlignment.Left);
  readonly #task: Text | undefined;
  readonly #finish: () => Promise<void>;
  #state: RecordingState | undefined;
  /** The address on the user's computer, which differs in a remote window. */
  #address: string | undefined;
  #isOver = false;

  /** @param task replaces the general instructions */
  constructor(extension: vscode.Uri, finish: () => Promise<void>, task?: Text) {
    this.#finish = finish;
    this.#task = task;
    this.#status.command = appCommands.recordService;
    this.#page = new WebviewPage({
      extension,
      viewType: 'distributedLab.recordingInspector',
      bundle: 'inspector',
      title: () => localize('Inspector (recording)', '检查器（录制中）'),
      onMessage: (message) => v.is(fromRecordingPanel, message) && void this.#receive(message.type),
    });
  }

  get isRecording(): boolean {
    return this.#state !== undefined && !this.#isOver;
  }

  dispose(): void {
    this.#isOver = true;
    this.#status.dispose();
    this.#page.close();
  }

  show(): void {
    this.#page.show();
    this.#page.focus();
  }

  async update(state: RecordingState): Promise<void> {
    if (this.#isOver) return;
    const isFirst = !this.#state;
    this.#state = state;
    this.#status.text = `$(record) ${localize('Recording: ', '录制中：')}${localize(recordingCounts(state))}`;
    if (isFirst) {
      this.#status.show();
      this.#page.show();
      const external = vscode.env.asExternalUri(vscode.Uri.parse(state.url));
      this.#address = await external.then(
        (uri) => uri.toString(true),
        () => undefined,
      );
    }
    this.#send();
  }

  #send(): void {
    const state = this.#state;
    if (!state || !this.#page.listening) return;
    const shown = { state, address: this.#address ?? state.url, task: this.#task };
    void this.#page.post({ type: 'recording', language: displayLanguage(), ...shown } satisfies ToRecordingPanel);
  }

  async #receive(action: RecordingAction): Promise<unknown> {
    const url = this.#state?.url ?? '';
    switch (action) {
      case 'ready':
        this.#page.markReady();
        return this.#send();
      case 'open':
        // This call forwards the port itself.
        return vscode.env.openExternal(vscode.Uri.parse(url));
      case 'copy':
        return copySecret(this.#address ?? url);
      case 'finish':
        return this.#finish();
      case 'cancel':
        this.dispose();
        return this.#abort.abort(cancelledError());
    }
  }
}
