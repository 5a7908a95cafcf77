/**
 * Runs a scene on the learner's code with the debugger attached to one client. A breakpoint pauses only that client.
 */
import * as vscode from 'vscode';
import { mine } from '../../common/protocol/client-ids.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { isModule } from '../../common/workspace/programming-languages.ts';
import { localize } from '../ui/notifications.ts';
import type { Host, Target } from './host.ts';
import { resolveScene } from './lab-actions.ts';
import { pickProcess } from './quick-picks.ts';
import { runScene, type SceneOptions, type SceneRun } from './run-scene.ts';

export interface DebugTarget extends Target {
  /** The client to debug, such as 'A'. */
  readonly process?: string;
}

let activeRuns = 0;

/** Returns whether a client is being debugged, in which case an automatic run would interrupt the debug session. */
export function isDebugging(): boolean {
  return activeRuns > 0;
}

/**
 * Debugs a scene on the learner's code, prompting for the client if none is specified. Ending the debug session stops
 * the run, and vice versa.
 * @throws HumanError 'untrusted-workspace' or 'no-folder' if the code cannot run, or 'no-debugger' if the debugger
 * cannot attach.
 */
export async function debugScene(
  host: Host,
  target: DebugTarget,
  options: Pick<SceneOptions, 'quiet' | 'signal'> = {},
): Promise<SceneRun | undefined> {
  const resolved = await resolveScene(host, target);
  if (!resolved) return undefined;
  const { lab, scene } = resolved;
  // Fail before prompting if code cannot run in this workspace.
  const folder = await host.exercises.workspace(lab);
  if (!isModule((await host.exercises.ensure(lab)).fsPath)) throw notDebuggable();
  const process = target.process ?? (await pickProcess(scene));
  if (process === undefined) return undefined;
  const ended = new AbortController();
  const signal = options.signal ? AbortSignal.any([options.signal, ended.signal]) : ended.signal;
  const name = `${process} · ${localize(scene.title)}`;
  const attached = new Attached(name, (error) => ended.abort(error));
  const onReady = (_: string, port: number): void => attached.attach(vscode.Uri.file(folder), port, host.dist);
  activeRuns++;
  let result: SceneRun | undefined;
  try {
    const debug = { process, onReady };
    result = await runScene(host, { lab: lab.id, scene: scene.id, client: mine }, { ...options, signal, debug });
  } finally {
    activeRuns--;
    await attached.detach();
  }
  // The verdict reports only that the run was stopped, so report the debugger error separately.
  const reason: unknown = ended.signal.reason;
  if (reason instanceof HumanError && reason.code === 'no-debugger') throw reason;
  return result;
}

function notDebuggable(): HumanError {
  return new HumanError(
    'no-debugger',
    text('Only TypeScript exercises can be debugged in a scene.', '只有 TypeScript 练习支持在场景中调试。'),
    text(
      'Run the scene instead. Select a command in the panel to see its source line.',
      '请改为运行场景，然后在面板中选择命令，即可查看对应的源码行。',
    ),
  );
}

/** The debug session of one run. */
class Attached {
  readonly #name: string;
  readonly #end: (reason: HumanError) => void;
  #disposables: vscode.Disposable | undefined;
  #session: vscode.DebugSession | undefined;
  #starting: Thenable<void> | undefined;
  /** Whether the client has exited. A later disconnect is not a cancellation by the user. */
  #gone = false;

  /** @param end called when the user ends the session or the debugger fails to start */
  constructor(name: string, end: (reason: HumanError) => void) {
    this.#name = name;
    this.#end = end;
  }

  attach(folder: vscode.Uri, port: number, dist: string): void {
    const isOwned = (session: vscode.DebugSession): boolean => rootOf(session).configuration['port'] === port;
    const tracker: vscode.DebugAdapterTracker = {
      onWillReceiveMessage: ({ type, command }: Message) => {
        const disconnecting = type === 'request' && (command === 'disconnect' || command === 'terminate');
        if (disconnecting && !this.#gone) this.#end(cancelled());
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
      // The client waits at startup until the breakpoints are set, and then resumes automatically.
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

  /** Stops the debug session if it is still running. */
  async detach(): Promise<void> {
    this.#gone = true;
    const end = async (): Promise<void> => {
      if (this.#session) await vscode.debug.stopDebugging(this.#session);
      this.#disposables?.dispose();
    };
    if (this.#session || !this.#starting) await end();
    // The client exited while the debugger was still attaching.
    else void this.#starting.then(end);
  }
}

/** The Debug Adapter Protocol message fields that are used here. */
interface Message {
  readonly type: string;
  readonly command?: string;
  readonly event?: string;
}

function rootOf(session: vscode.DebugSession): vscode.DebugSession {
  return session.parentSession ? rootOf(session.parentSession) : session;
}

function cancelled(): HumanError {
  return new HumanError('cancelled', text('The debug session was stopped.', '调试会话已结束。'));
}

function noDebugger(cause?: unknown): HumanError {
  return new HumanError(
    'no-debugger',
    text('The debugger could not attach to the client.', '调试器未能附加到客户端。'),
    text(
      "Enable VS Code's built-in JavaScript Debugger. To find it, search for @builtin js-debug in the Extensions view.",
      '请确认已启用 VS Code 自带的 JavaScript 调试器：在扩展视图中搜索 @builtin js-debug。',
    ),
    { cause },
  );
}
