/**
 * A handle to a forked client process. The lab process uses the handle to exchange messages with the client and to
 * freeze or kill the client.
 */
import { type ChildProcess, type ForkOptions, fork } from 'node:child_process';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import * as v from 'valibot';
import { cacheFolder } from '../../common/platform/files/cache-folder.ts';
import { clientEntry } from '../../common/platform/package-paths.ts';
import { forgetProcess, ownerEnvironment, recordProcess } from '../../common/platform/processes/owned-resources.ts';
import { clientHeap, controlLine, descriptors, watchdogFlags } from '../../common/protocol/client-control-channel.ts';
import { type FromClient, fromClient, type ToClient } from '../../common/protocol/client-messages.ts';
import type { SourceLine } from '../../common/protocol/history.ts';
import { redactOutput } from '../../common/redaction/process-secrets.ts';
import { findBlockedLine } from './blocked-line.ts';
import { markVariable } from './orphan-processes.ts';
import { canMonitor, dieWithParent, monitorProcess } from './process-monitor.ts';

export interface ClientEvents {
  message(message: FromClient): void;
  /** Called with each line of stdout or stderr. */
  output(line: string): void;
  /** Called when the main thread blocks (at a breakpoint or in an infinite loop) or resumes. */
  paused(paused: boolean): void;
  /** Called when the code under test has been compiled, and its top-level statements start to run. */
  evaluating?(): void;
  /**
   * Called when the process exits.
   * @param why The resource limit that the process exceeded, or 'ours' if the engine killed it to inject a fault or end
   * the run.
   */
  exit(reason: string, why: 'ours' | ExceededLimit | undefined): void;
}

/** A resource limit that a client can exceed. */
export type ExceededLimit = 'output' | 'memory';

/**
 * Output limits for each client. `lines` is the number of lines to keep, and `characters` is the maximum line length.
 * The client is killed if its output exceeds `total`.
 */
const outputLimit = { lines: 1000, characters: 2000, total: 4 * 2 ** 20 };
/** Status messages from Node's inspector. */
const inspectorMessage =
  /^(Debugger listening on |Debugger attached|For help, see: https:\/\/nodejs|Waiting for the debugger)/;
/**
 * Maximum number of messages per second. Built-in clients send a few hundred messages per second, all of them valid and
 * expected. Invalid or unexpected messages are weighted more heavily. The extra weight ensures that a flood of such
 * messages exceeds the limit even on a busy machine.
 */
const messageLimit = 20_000;
const unexpectedMessageWeight = 20;

/**
 * Returns the fork options whose behavior depends on the platform. `stdio` lists stdin, stdout, stderr, Node's IPC
 * channel and the extra {@link descriptors}. The watchdog reads and writes concurrently, which requires an overlapped
 * pipe on Windows. On other platforms, 'overlapped' creates an ordinary pipe. `windowsHide` prevents Windows from
 * opening a console window for each client when the lab process has no console.
 * Source: https://nodejs.org/api/child_process.html#optionsstdio, https://github.com/nodejs/node/issues/29238,
 * https://github.com/nodejs/node/pull/15380
 */
export function platformOptions(watchdog: boolean): Pick<ForkOptions, 'stdio' | 'windowsHide'> {
  return { stdio: ['ignore', 'pipe', 'pipe', 'ipc', 'pipe', watchdog ? 'overlapped' : 'ignore'], windowsHide: true };
}

export class ClientProcess {
  readonly #child: ChildProcess;
  readonly #control: Duplex;
  readonly #frozen = new Set<() => void>();
  readonly exited: Promise<void>;
  /** Whether a kill fault can spare this process, because it only adapts programs and later runs can use it. */
  #isSpared = false;
  /** Set once a kill fault has spared this process. The run then treats it as dead. */
  #hasCrashed = false;
  #gone = Promise.withResolvers<void>();
  #thawed: (() => void) | undefined;
  /** The inspector's URL, which Node prints only once. */
  readonly #inspector = Promise.withResolvers<string>();
  #isFrozen = false;
  /** Whether the main thread has acknowledged a freeze and not yet resumed. */
  #freezeAcknowledged = false;
  /** The number of modules under test whose top-level statements are running. */
  #evaluating = 0;
  #hasRunCode = false;
  /** The number of heartbeats. A process is monitored from its first heartbeat in a run until it is idle. */
  #turns = 0;
  #turnsAtJoin = Number.POSITIVE_INFINITY;
  #skipped = 0;
  #killed = false;
  #excess: ExceededLimit | undefined;
  #events: ClientEvents | undefined;
  #left: ((isIdle: boolean) => void) | undefined;
  #lines = 0;
  #written = 0;
  #messages = 0;

  /**
   * @param mark The value of {@link markVariable} in the environment of the process and its descendants.
   * @param watchdog Whether to detect and report a blocked main thread. Needed only for untrusted code and for
   * debugging.
   */
  constructor(mark: string, watchdog: boolean) {
    const outside = watchdog && canMonitor();
    // `--inspect-port` does not start Node's inspector. If the inspector is activated later, it listens on a free
    // loopback port.
    // V8's semi-space is enlarged to fit everything that loads at startup. With the default size, garbage collection
    // takes a fifth of the startup time. Helper threads for such a small heap only add CPU time.
    const options = [
      `--max-old-space-size=${clientHeap}`,
      '--min-semi-space-size=16',
      '--single-threaded-gc',
      '--inspect-port=127.0.0.1:0',
    ];
    const [command, ...withCommand] = outside ? [...dieWithParent, process.execPath] : [process.execPath];
    this.#child = fork(clientEntry, watchdog ? [outside ? watchdogFlags.outside : watchdogFlags.inside] : [], {
      ...platformOptions(watchdog),
      execPath: command,
      execArgv: [...withCommand, ...options],
      env: {
        // The compile cache reduces a client's load time by a third.
        NODE_COMPILE_CACHE: join(cacheFolder(), 'compiled'),
        ...process.env,
        // Skip loading extra CA certificates, which takes a fifth of the startup time. Clients connect over loopback
        // and do not use TLS.
        NODE_EXTRA_CA_CERTS: undefined,
        ELECTRON_RUN_AS_NODE: '1',
        [markVariable]: mark,
        ...ownerEnvironment(),
      },
    });
    const channels = this.#child.stdio as readonly unknown[] as readonly (Duplex | null)[];
    this.#control = channels[descriptors.control] as Duplex;
    const watching = channels[descriptors.watchdog] ?? null;
    for (const channel of [this.#control, watching]) {
      channel?.on('error', () => {
        // An error here means that the process has exited. The exit handler reports the exit.
      });
    }
    readLines(this.#control, (line) => {
      if (line === controlLine.evaluated) this.#evaluating--;
      if (line === controlLine.evaluating) {
        this.#evaluating++;
        this.#hasRunCode = true;
        this.#events?.evaluating?.();
      }
      if (line !== controlLine.frozen) return;
      this.#freezeAcknowledged = true;
      for (const resolve of this.#frozen) resolve();
    });
    const seen = (line: string): void => {
      if (line === controlLine.memory) this.#excess = 'memory';
      else if (line === controlLine.paused || line === controlLine.resumed)
        this.#events?.paused(line === controlLine.paused);
    };
    let endWatch = (): void => {};
    if (outside) {
      watching?.on('data', () => {
        this.#turns++;
      });
      const at = (): { turns: number; frozen: boolean } | undefined =>
        this.#turns > this.#turnsAtJoin ? { turns: this.#turns, frozen: this.#freezeAcknowledged } : undefined;
      endWatch = monitorProcess(this.#child.pid ?? 0, at, (line) => {
        seen(line);
        if (line === controlLine.memory) this.#child.kill('SIGKILL');
      });
    } else readLines(watching, seen);
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      readLines(stream, (line) => {
        const inspector = /^Debugger listening on (ws:\/\/127\.0\.0\.1:\S+)/.exec(line)?.[1];
        if (inspector) this.#inspector.resolve(inspector);
        if (inspectorMessage.test(line)) return;
        // V8 prints this message just before it aborts.
        if (/^FATAL ERROR: .*out of memory/i.test(line)) this.#excess = 'memory';
        if (this.#lines++ < outputLimit.lines) this.#events?.output(redactOutput(line));
      });
      stream?.on('data', (chunk: string) => {
        this.#written += chunk.length;
        if (this.#written > outputLimit.total) this.#killForFlooding();
      });
    }
    const second = setInterval(() => {
      this.#messages = 0;
    }, 1000);
    this.#child.on('message', (raw) => {
      const message = v.safeParse(fromClient, raw);
      const isExpected = message.success && this.#isExpected(message.output);
      this.#messages += isExpected ? 1 : unexpectedMessageWeight;
      if (this.#messages > messageLimit) return this.#killForFlooding();
      if (!isExpected) return;
      if (message.output.type === 'thawed') {
        this.#freezeAcknowledged = false;
        this.#thawed?.();
      }
      if (message.output.type === 'left') {
        this.#turnsAtJoin = Number.POSITIVE_INFINITY;
        this.#left?.(true);
      }
      if (message.output.type === 'killed') this.#reportKilled();
      this.#events?.message(message.output);
    });
    this.exited = new Promise((resolve) => {
      let over = false;
      const end = (reason: string): void => {
        if (over) return;
        over = true;
        clearInterval(second);
        endWatch();
        for (const frozen of this.#frozen) frozen();
        this.#thawed?.();
        this.#left?.(false);
        this.#gone.resolve();
        this.#events?.exit(reason, this.#excess ?? (this.#killed ? 'ours' : undefined));
        resolve();
      };
      this.#child.once('exit', (code, signal) => end(signal ?? `exit code ${code}`));
      this.#child.once('error', (error) => end(error.message));
    });
    const { pid } = this.#child;
    if (pid === undefined) return;
    // Record the PID so that the client can still be cleaned up if the lab process crashes.
    recordProcess(pid);
    void this.exited.then(() => forgetProcess(pid));
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  /** Resolves when the process no longer responds to its current run. It may outlive a kill fault. */
  get gone(): Promise<void> {
    return this.#gone.promise;
  }

  get isEvaluating(): boolean {
    return this.#evaluating > 0;
  }

  /** Whether any TypeScript or JavaScript under test has started in the current run. */
  get hasRunCode(): boolean {
    return this.#hasRunCode;
  }

  /**
   * Attaches the process to a run. All later process events are sent to `events`.
   * @param isSpared whether {@link crash} may kill only the process's programs
   */
  join(events: ClientEvents, isSpared = false): void {
    this.#events = events;
    this.#isSpared = isSpared;
    this.#gone = Promise.withResolvers();
    this.#turnsAtJoin = this.#turns;
    this.#hasRunCode = false;
    this.#left = undefined;
    this.#skipped = 0;
    this.#lines = 0;
    this.#written = 0;
  }

  /** Detaches the process from its run. Resolves with true when it becomes idle, or false if it has exited. */
  leave(): Promise<boolean> {
    this.#events = undefined;
    if (!this.#child.connected) return Promise.resolve(false);
    this.#hasCrashed = false;
    this.#gone.resolve();
    this.send({ type: 'leave' });
    return new Promise((resolve) => {
      this.#left = resolve;
    });
  }

  #isExpected({ type }: FromClient): boolean {
    if (type === 'thawed') return this.#thawed !== undefined;
    if (type === 'killed') return this.#hasCrashed;
    return type !== 'left' || this.#left !== undefined;
  }

  send(message: ToClient): void {
    if (this.#child.connected && !this.#hasCrashed) this.#child.send(message, () => {});
  }

  /** Freezes the main thread, like a long garbage collection pause. Resolves when the thread is frozen. */
  async freeze(): Promise<void> {
    if (this.#hasCrashed) return this.gone;
    let done = (): void => {};
    const frozen = new Promise<void>((resolve) => {
      done = resolve;
    });
    this.#frozen.add(done);
    this.send({ type: 'freeze' });
    await frozen;
    this.#isFrozen = true;
    this.#frozen.delete(done);
  }

  /** Skews the process's clock by `ahead` milliseconds. A negative value sets the clock back. */
  setClock(ahead: number): void {
    this.send({ type: 'clock', ahead });
  }

  /** Sets the total skipped time in milliseconds. A frozen process learns it as it thaws, before any of its code runs. */
  skipTo(skipped: number): void {
    this.#skipped = skipped;
    this.send({ type: 'skip-to', skipped });
  }

  /** Returns the line of client code being executed, even in an infinite loop, or undefined if it is unknown. */
  async currentLine(sourceRoot: string): Promise<SourceLine | undefined> {
    // SIGUSR1 activates Node's inspector in the client. Source: https://nodejs.org/api/process.html#signal-events
    if (process.platform === 'win32' || !this.#child.kill('SIGUSR1')) return undefined;
    return findBlockedLine(await this.#inspector.promise, sourceRoot);
  }

  /** Resumes a frozen process. Resolves when it is running again. */
  thaw(): Promise<void> {
    if (!this.#isFrozen) return Promise.resolve();
    this.#isFrozen = false;
    return new Promise((resolve) => {
      this.#thawed = () => {
        this.#thawed = undefined;
        resolve();
      };
      if (this.#child.exitCode !== null || this.#child.signalCode !== null) resolve();
      else this.#control.write(`${controlLine.thaw} ${this.#skipped}\n`);
    });
  }

  #killForFlooding(): void {
    this.#excess ??= 'output';
    this.#child.kill('SIGKILL');
  }

  /** Kills the process that runs the client's code, and resolves once the client can no longer act. */
  crash(): Promise<void> {
    if (this.#hasCrashed) return this.gone;
    // A frozen process reads no messages.
    if (!this.#isSpared || this.#isFrozen || this.#frozen.size > 0 || !this.#child.connected) return this.kill();
    this.send({ type: 'kill' });
    this.#hasCrashed = true;
    return this.gone;
  }

  #reportKilled(): void {
    const events = this.#events;
    this.#events = undefined;
    events?.exit('SIGKILL', 'ours');
    this.#gone.resolve();
  }

  /** Kills the process immediately and waits for it to exit. */
  async kill(): Promise<void> {
    this.#killed = true;
    this.#child.kill('SIGKILL');
    await this.exited;
  }
}

function readLines(stream: NodeJS.ReadableStream | null, line: (text: string) => void): void {
  const { characters } = outputLimit;
  let rest = '';
  stream?.setEncoding('utf8');
  stream?.on('data', (chunk: string) => {
    const lines = (rest + chunk).split('\n');
    rest = (lines.pop() ?? '').slice(0, characters + 1);
    // The ellipsis lets redaction recognize a truncated password.
    for (const text of lines) line(text.length > characters ? `${text.slice(0, characters - 1)}…` : text);
  });
}
