/** A scene on the learner's own file, with VS Code's debugger at one of its clients: a breakpoint is a pause of that client alone. */
import * as vscode from 'vscode';
import { mine } from '../../protocol/catalogue.ts';
import { HumanError } from '../../protocol/errors.ts';
import { text } from '../../protocol/text.ts';
import type { RunResponse } from '../processes/message-validation.ts';
import { localize } from '../ui/notifications.ts';
import type { Host, Target } from './host.ts';
import { resolveScene } from './lab-actions.ts';
import { pickProcess } from './quick-picks.ts';
import { runScene, type SceneOptions } from './run-scene.ts';

export interface DebugTarget extends Target {
  /** The client to debug: 'A'. */
  readonly process?: string;
}

let underWay = 0;

/** Whether a debugger is at a client: a run that begins by itself would take the scene away from under it. */
export function isDebugging(): boolean {
  return underWay > 0;
}

/**
 * Runs a scene on the learner's file, with the debugger at the client that the person picks, if none is named. The end of
 * the debug session is the end of the run, and the other way round.
 * @throws HumanError 'untrusted-workspace', 'no-folder', 'no-debugger'…
 */
export async function debugScene(
  host: Host,
  target: DebugTarget,
  options: Pick<SceneOptions, 'quiet' | 'signal'> = {},
): Promise<RunResponse | undefined> {
  const meant = await resolveScene(host, target);
  if (!meant) return undefined;
  const { lab, scene } = meant;
  // Before anything is asked: it would be in vain where code may not run.
  const folder = await host.exercises.workspace(lab);
  const process = target.process ?? (await pickProcess(scene));
  if (process === undefined) return undefined;
  const ended = new AbortController();
  const signal = options.signal ? AbortSignal.any([options.signal, ended.signal]) : ended.signal;
  const name = `${process} · ${localize(scene.title)}`;
  const attached = new Attached(name, (error) => ended.abort(error));
  const onReady = (_: string, port: number): void => attached.attach(vscode.Uri.file(folder), port, host.dist);
  underWay++;
  let result: RunResponse | undefined;
  try {
    const debug = { process, onReady };
    result = await runScene(host, { lab: lab.id, scene: scene.id, client: mine }, { ...options, signal, debug });
  } finally {
    underWay--;
    await attached.detach();
  }
  // The verdict only says that the run was stopped.
  const reason: unknown = ended.signal.reason;
  if (reason instanceof HumanError && reason.code === 'no-debugger') throw reason;
  return result;
}

/** The debug session of one run. */
class Attached {
  readonly #name: string;
  readonly #end: (reason: HumanError) => void;
  #disposables: vscode.Disposable | undefined;
  #session: vscode.DebugSession | undefined;
  #starting: Thenable<void> | undefined;
  /** The client has ended, not the person's interest in it. */
  #gone = false;

  /** @param end called when the person ends the session, or when there can be none */
  constructor(name: string, end: (reason: HumanError) => void) {
    this.#name = name;
    this.#end = end;
  }

  attach(folder: vscode.Uri, port: number, dist: string): void {
    const isOwned = (session: vscode.DebugSession): boolean => rootOf(session).configuration['port'] === port;
    const tracker: vscode.DebugAdapterTracker = {
      onWillReceiveMessage: ({ type, command }: Message) => {
        const leaves = type === 'request' && (command === 'disconnect' || command === 'terminate');
        if (leaves && !this.#gone) this.#end(cancelled());
      },
      onDidSendMessage: ({ type, event }: Message) => {
        if (type === 'event' && (event === 'terminated' || event === 'exited')) this.#gone = true;
      },
    };
    this.#disposables = vscode.Disposable.from(
      vscode.debug.registerDebugAdapterTrackerFactory('*', {
        createDebugAdapterTracker: (session) => (isOwned(session) ? tracker : undefined),
      }),
      vscode.debug.onDidStartDebugSession((session) => {
        if (isOwned(session) && !session.parentSession) this.#session = session;
      }),
    );
    const configuration: vscode.DebugConfiguration = {
      type: 'node',
      request: 'attach',
      name: this.#name,
      address: '127.0.0.1',
      port,
      // The client waits before its first line until the breakpoints are set, and then goes on by itself.
      continueOnAttach: true,
      autoAttachChildProcesses: false,
      restart: false,
      skipFiles: ['<node_internals>/**', '**/node_modules/**', `${dist}/**`],
      internalConsoleOptions: 'neverOpen',
    };
    this.#starting = vscode.debug
      .startDebugging(vscode.workspace.getWorkspaceFolder(folder), configuration, { suppressSaveBeforeStart: true })
      .then(
        (started) => {
          if (!started) this.#end(noDebugger());
        },
        (error: unknown) => this.#end(noDebugger(error)),
      );
  }

  /** Ends the session where it is not over yet. */
  async detach(): Promise<void> {
    this.#gone = true;
    const end = async (): Promise<void> => {
      if (this.#session) await vscode.debug.stopDebugging(this.#session);
      this.#disposables?.dispose();
    };
    if (this.#session || !this.#starting) await end();
    // The debugger is still on its way, to a client that is gone.
    else void this.#starting.then(end);
  }
}

/** What is read of a message of the Debug Adapter Protocol. */
interface Message {
  readonly type: string;
  readonly command?: string;
  readonly event?: string;
}

function rootOf(session: vscode.DebugSession): vscode.DebugSession {
  return session.parentSession ? rootOf(session.parentSession) : session;
}

function cancelled(): HumanError {
  return new HumanError('cancelled', text('The debug session was ended.', '调试会话已结束。'));
}

function noDebugger(cause?: unknown): HumanError {
  return new HumanError(
    'no-debugger',
    text('The debugger did not attach to the client.', '调试器未能附加到客户端。'),
    text(
      "VS Code's own JavaScript Debugger has to be enabled: search the extensions for @builtin js-debug.",
      '请确认已启用 VS Code 自带的 JavaScript 调试器：在扩展视图中搜索 @builtin js-debug。',
    ),
    { cause },
  );
}
