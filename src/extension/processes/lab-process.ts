/** The extension host's connection to this window's lab process. */
import type { ChildProcess } from 'node:child_process';
import type { Response } from '../../common/protocol/ipc-responses.ts';
import type { LabProcessMessage, Request } from '../../common/protocol/lab-process-messages.ts';
import type { ViewMessage } from '../../common/protocol/panel-state.ts';
import { text } from '../../common/text/text.ts';
import {
  type Limits,
  type ProcessDefinition,
  type RequestOptions,
  RequestProcess,
  type WithoutId,
} from './request-process.ts';

export type LabRequest = WithoutId<Request>;

export interface Listeners extends Pick<ProcessDefinition<never, never, never>, 'log' | 'down'> {
  readonly view?: (message: ViewMessage) => void;
  /** Returns the workspace folders. Source paths in them are converted to the editor's spelling. */
  readonly folders?: () => readonly string[];
  /** Called when a new process starts. It has none of the previous process's state. */
  readonly up?: (process: LabProcess) => void;
}

export interface LabRequestOptions extends RequestOptions {
  /** Called when the client to debug is listening for a debugger on 127.0.0.1. */
  readonly debugger?: (process: string, port: number) => void;
}

export class LabProcess extends RequestProcess<LabRequest, Exclude<LabProcessMessage, Response>, LabRequestOptions> {
  /** @param fork starts the process with an IPC channel and with its output piped */
  constructor(fork: () => ChildProcess, listeners: Listeners, limits?: Limits) {
    super(
      {
        code: 'lab-process',
        name: text('lab process', '实验进程'),
        recovery: text(
          'Try again. The next command will restart the lab process.',
          '请重试：下一条命令会启动新的实验进程。',
        ),
        fork,
        longRequests: ['open', 'compile', 'build', 'run', 'step', 'search', 'doctor', 'reset', 'close', 'maskable'],
        // Imported here so that activation does not build the message schemas.
        read: async (message) => (await import('./message-validation.ts')).readAnswer(message, listeners.folders?.()),
        notify: (notification, optionsOf) => {
          if (notification.type === 'view') listeners.view?.(notification.message);
          else optionsOf(notification.id)?.debugger?.(notification.process, notification.port);
        },
        log: listeners.log,
        up: () => listeners.up?.(this),
        down: listeners.down,
      },
      limits,
    );
  }
}
