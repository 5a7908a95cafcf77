/** The host's end of this window's lab process. */
import type { ChildProcess } from 'node:child_process';
import type { HumanError } from '../../protocol/errors.ts';
import type { LogLevel, Response } from '../../protocol/ipc-responses.ts';
import type { LabProcessMessage, Request } from '../../protocol/lab-process-messages.ts';
import type { ViewMessage } from '../../protocol/panel-state.ts';
import { text } from '../../protocol/text.ts';
import { type Limits, type RequestOptions, RequestProcess, type WithoutId } from './request-process.ts';

export type LabRequest = WithoutId<Request>;

export interface Listeners {
  readonly view: (message: ViewMessage) => void;
  readonly log: (level: LogLevel, line: string) => void;
  /** A new process has started, without the state of the previous one. */
  readonly up: (process: LabProcess) => void;
  /** The process is gone. `error` is set if it crashed and no pending request reports the crash. */
  readonly down: (error?: HumanError) => void;
}

export interface LabRequestOptions extends RequestOptions {
  /** Called when the client that a run is to debug waits for a debugger, on a port of 127.0.0.1. */
  readonly debugger?: (process: string, port: number) => void;
}

export class LabProcess extends RequestProcess<LabRequest, Exclude<LabProcessMessage, Response>, LabRequestOptions> {
  /** @param fork starts the process with an IPC channel and with its output piped */
  constructor(fork: () => ChildProcess, listeners: Listeners, limits?: Limits) {
    super(
      {
        code: 'lab-process',
        name: text('lab process', '实验进程'),
        recovery: text('Try again: the next command starts a new one.', '请重试：下一条命令会启动新的实验进程。'),
        fork,
        longRequests: ['open', 'compile', 'build', 'run', 'search', 'doctor', 'reset', 'close', 'maskable'],
        // Imported here so that activation does not load valibot.
        read: async (message) => (await import('./message-validation.ts')).readAnswer(message),
        notify: (answer, optionsOf) => {
          if (answer.type === 'view') listeners.view(answer.message);
          else optionsOf(answer.id)?.debugger?.(answer.process, answer.port);
        },
        log: listeners.log,
        up: () => listeners.up(this),
        down: listeners.down,
      },
      limits,
    );
  }
}
