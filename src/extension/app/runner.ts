/** Runs each session of Break My Service in its own process, after the checks that must precede a run. */

import { fork } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import * as v from 'valibot';
import * as vscode from 'vscode';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import {
  type AppProcessRequest,
  type AppQuestion,
  type AppRunRequest,
  appProcessMessage,
  type JobFinished,
  type JobResult,
  jobResult,
  type RecordingChanged,
} from '../../common/protocol/app/process-messages.ts';
import type { RecordingState } from '../../common/protocol/app/recording.ts';
import { cancelledError, reportOf } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import type { Host } from '../actions/host.ts';
import { editorPaths } from '../editor/editor-paths.ts';
import { saveAllFiles } from '../editor/save-documents.ts';
import { forkOptions } from '../processes/fork-options.ts';
import { type RequestOptions, RequestProcess, type WithoutId } from '../processes/request-process.ts';
import { currentProxy, currentSettings } from '../settings/current-settings.ts';
import { requireTrust } from '../settings/workspace-trust.ts';
import { displayLanguage } from '../ui/display-language.ts';
import { localize } from '../ui/notifications.ts';
import type { ServiceFile } from './service-files.ts';
import type { TestedCode } from './tested-code.ts';

type AppProcess = RequestProcess<WithoutId<AppProcessRequest>, JobFinished | AppQuestion | RecordingChanged>;

interface SessionOptions extends RequestOptions {
  /** Called with each result. Replays finish in order, and a search can have a partial result before its last. */
  readonly finished: (job: JobResult) => void;
  readonly code?: TestedCode;
  readonly recorded?: (state: RecordingState) => void;
}

export class AppRunner {
  readonly #host: Host;
  /** Sessions run one at a time, because their build steps write to the same files. */
  readonly #enqueue = serialQueue();
  #process: AppProcess | undefined;
  #isClosed = false;

  constructor(host: Host) {
    this.#host = host;
  }

  /** @throws HumanError 'untrusted-workspace' or 'unsaved-file' */
  async prepare(): Promise<void> {
    requireTrust();
    await saveAllFiles();
  }

  /** Resolves when the service and its servers have stopped. Call {@link prepare} first. */
  run({ root, file }: ServiceFile, jobs: AppRunRequest['jobs'], options: SessionOptions): Promise<void> {
    if (this.#process) options.progress?.(text('Waiting for the previous run', '正在等待上一次运行结束'), undefined);
    return this.#enqueue(async () => {
      const converted = editorPaths([root]);
      if (this.#isClosed) throw cancelledError();
      const process = this.#createProcess((message) => {
        if (message.type === 'job') options.finished(converted(readJob(message.job)));
        else if (message.type === 'recording') options.recorded?.(message.state);
        else void this.#ask(message);
      });
      this.#process = process;
      const progress: RequestOptions['progress'] = (message, fraction) => {
        // Only the jobs report a fraction.
        if (fraction !== undefined) options.code?.built();
        options.progress?.(message, fraction);
      };
      try {
        await process.request(
          {
            method: 'run',
            root,
            file,
            jobs,
            settings: currentSettings(),
            proxy: currentProxy(),
            language: displayLanguage(),
          },
          { ...options, progress },
        );
      } catch (error) {
        throw options.signal?.aborted || this.#isClosed ? cancelledError() : error;
      } finally {
        options.code?.ended();
        await process.dispose();
        this.#process = undefined;
      }
    });
  }

  async endRecording(): Promise<void> {
    // If the process has ended, the session's own request reports why.
    if (this.#process?.running) await this.#process.request({ method: 'end-recording' }).catch(() => {});
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#process?.dispose();
  }

  async #ask({ question, detail }: AppQuestion): Promise<void> {
    const process = this.#process;
    const options = { modal: true, detail: localize(detail) };
    const chosen = await vscode.window.showWarningMessage(localize(question), options, localize('Continue', '继续'));
    // If the process has ended, the session's own request reports why.
    if (process?.running) await process.request({ method: 'answer', confirmed: chosen !== undefined }).catch(() => {});
  }

  #createProcess(notify: (message: JobFinished | AppQuestion | RecordingChanged) => void): AppProcess {
    const { dist, log } = this.#host;
    return new RequestProcess<WithoutId<AppProcessRequest>, JobFinished | AppQuestion | RecordingChanged>({
      code: 'app-process',
      name: text('service test process', '服务测试进程'),
      recovery: text('Try again. The log has the details.', '请重试，详情见日志。'),
      fork: () => fork(join(dist, 'app-process.mjs'), [], forkOptions(dist, randomUUID())),
      longRequests: ['run'],
      read: async (message) => (v.is(appProcessMessage, message) ? message : undefined),
      notify,
      log: (level, line) => log[level](line),
    });
  }
}

function readJob(job: unknown): JobResult {
  const parsed = v.safeParse(jobResult, job);
  if (parsed.success) return parsed.output;
  return { kind: 'error', error: reportOf(new Error(`The result has an invalid ${v.getDotPath(parsed.issues[0])}.`)) };
}
