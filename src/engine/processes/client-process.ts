/** A client, seen from the lab process: a forked process, its messages, and what can be done to it. */
import { type ChildProcess, type ForkOptions, fork } from 'node:child_process';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import * as v from 'valibot';
import { cacheFolder } from '../../platform/files/cache-folder.ts';
import { clientEntry } from '../../platform/package-paths.ts';
import { forgetProcess, ownerEnvironment, recordProcess } from '../../platform/processes/owned-resources.ts';
import { clientHeap, controlLine, descriptors, watchdogFlags } from '../../protocol/client-control-channel.ts';
import { type FromClient, fromClient, type ToClient } from '../../protocol/client-messages.ts';
import type { SourceLine } from '../../protocol/history.ts';
import { redactOutput } from '../../redaction/process-secrets.ts';
import { findBlockedLine } from './blocked-line.ts';
import { markVariable } from './orphan-processes.ts';
import { canMonitor, dieWithParent, monitorProcess } from './process-monitor.ts';

export interface ClientEvents {
  message(message: FromClient): void;
  /** A line of its stdout or stderr. */
  output(line: string): void;
  /** Its main thread stands still (breakpoint, endless loop), or runs again. */
  paused(paused: boolean): void;
  /** @param why whether we ended it: as a fault or because the run is over ('ours'), or for a limit that it broke */
  exit(reason: string, why: 'ours' | ExceededLimit | undefined): void;
}

/** What a client can have too much of. */
export type ExceededLimit = 'output' | 'memory';

/** Lines of output that are kept of one client, characters of one line, and how much it may write before it is ended. */
const outputLimit = { lines: 1000, characters: 2000, total: 4 * 2 ** 20 };
/** What Node says of its inspector. */
const inspectorsTalk =
  /^(Debugger listening on |Debugger attached|For help, see: https:\/\/nodejs|Waiting for the debugger)/;
/**
 * Messages that it may send in one second. A client of ours sends some hundreds, and none that nobody waits for or that means
 * nothing: such a one counts for many, since a busy machine slows a flood down.
 */
const messageLimit = 20_000;
const unasked = 20;

/**
 * `stdio`: its stdin, stdout, stderr, Node's own channel, and {@link descriptors}. The watchdog reads and writes at once, which on
 * Windows only an overlapped pipe allows; on others it is a pipe like any. And Windows would open a console for each client of a lab
 * process that has none. Source: https://nodejs.org/api/child_process.html#optionsstdio, https://github.com/nodejs/node/issues/29238,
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
  #thawed: (() => void) | undefined;
  /** Its address, which it tells once. */
  readonly #inspector = Promise.withResolvers<string>();
  #isFrozen = false;
  /** Its main thread has said that it stands still now, as it was told to. */
  #stands = false;
  #killed = false;
  #excess: ExceededLimit | undefined;
  #events: ClientEvents | undefined;
  #left: ((atRest: boolean) => void) | undefined;
  #lines = 0;
  #written = 0;
  #messages = 0;

  /**
   * @param mark given to the process and to all that it starts, as the variable {@link markVariable}
   * @param watchdog whether it runs code that is not ours: only then is it told that its main thread stands still by itself
   */
  constructor(mark: string, watchdog: boolean) {
    const outside = watchdog && canMonitor();
    // The inspector listens nowhere until it is asked to, and then on any port of the loopback.
    // Room for all that is loaded at the start, or a fifth of that time goes into collecting garbage.
    const options = [`--max-old-space-size=${clientHeap}`, '--min-semi-space-size=16', '--inspect-port=127.0.0.1:0'];
    const [command, ...withCommand] = outside ? [...dieWithParent, process.execPath] : [process.execPath];
    this.#child = fork(clientEntry, watchdog ? [outside ? watchdogFlags.outside : watchdogFlags.inside] : [], {
      ...platformOptions(watchdog),
      execPath: command,
      execArgv: [...withCommand, ...options],
      env: {
        // Compiled once, all that a client loads is there in two thirds of the time.
        NODE_COMPILE_CACHE: join(cacheFolder(), 'compiled'),
        ...process.env,
        // A client speaks to the loopback, without TLS. To read certificates is a fifth of its start.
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
        // The process is gone; its exit tells.
      });
    }
    readLines(this.#control, (line) => {
      if (line !== controlLine.frozen) return;
      this.#stands = true;
      for (const resolve of this.#frozen) resolve();
    });
    const seen = (line: string): void => {
      if (line === controlLine.memory) this.#excess = 'memory';
      else if (line === controlLine.paused || line === controlLine.resumed)
        this.#events?.paused(line === controlLine.paused);
    };
    let endWatch = (): void => {};
    if (outside) {
      let turns = 0;
      watching?.on('data', () => turns++);
      const at = (): { turns: number; frozen: boolean } | undefined =>
        turns > 0 ? { turns, frozen: this.#stands } : undefined;
      endWatch = monitorProcess(this.#child.pid ?? 0, at, (line) => {
        seen(line);
        if (line === controlLine.memory) this.#child.kill('SIGKILL');
      });
    } else readLines(watching, seen);
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      readLines(stream, (line) => {
        const inspector = /^Debugger listening on (ws:\/\/127\.0\.0\.1:\S+)/.exec(line)?.[1];
        if (inspector) this.#inspector.resolve(inspector);
        if (inspectorsTalk.test(line)) return;
        // V8's last words before it aborts.
        if (/^FATAL ERROR: .*out of memory/i.test(line)) this.#excess = 'memory';
        if (this.#lines++ < outputLimit.lines) this.#events?.output(redactOutput(line));
      });
      stream?.on('data', (chunk: string) => {
        this.#written += chunk.length;
        if (this.#written > outputLimit.total) this.#tooMuch();
      });
    }
    const second = setInterval(() => {
      this.#messages = 0;
    }, 1000);
    this.#child.on('message', (raw) => {
      const message = v.safeParse(fromClient, raw);
      const isAsked = message.success && this.#isAsked(message.output);
      this.#messages += isAsked ? 1 : unasked;
      if (this.#messages > messageLimit) return this.#tooMuch();
      if (!isAsked) return;
      if (message.output.type === 'thawed') {
        this.#stands = false;
        this.#thawed?.();
      }
      if (message.output.type === 'left') this.#left?.(true);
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
        this.#events?.exit(reason, this.#excess ?? (this.#killed ? 'ours' : undefined));
        resolve();
      };
      this.#child.once('exit', (code, signal) => end(signal ?? `exit code ${code}`));
      this.#child.once('error', (error) => end(error.message));
    });
    const { pid } = this.#child;
    if (pid === undefined) return;
    // Lets a later cleanup find the process if this one dies.
    recordProcess(pid);
    void this.exited.then(() => forgetProcess(pid));
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  /** It takes part in a run: what it does is told from now on. */
  join(events: ClientEvents): void {
    this.#events = events;
    this.#left = undefined;
    this.#lines = 0;
    this.#written = 0;
  }

  /** It takes part no more, and nothing is told of it. Resolves with whether it has come to rest; else it has ended. */
  leave(): Promise<boolean> {
    this.#events = undefined;
    if (!this.#child.connected) return Promise.resolve(false);
    this.send({ type: 'leave' });
    return new Promise((resolve) => {
      this.#left = resolve;
    });
  }

  #isAsked({ type }: FromClient): boolean {
    if (type === 'thawed') return this.#thawed !== undefined;
    return type !== 'left' || this.#left !== undefined;
  }

  send(message: ToClient): void {
    if (this.#child.connected) this.#child.send(message, () => {});
  }

  /** Stops its main thread as a long garbage collection would; resolves when it stands. */
  async freeze(): Promise<void> {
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

  /** Puts its clock so far ahead of the right time, ms; less than 0: behind. */
  setClock(ahead: number): void {
    this.send({ type: 'clock', ahead });
  }

  /** The line of its code that its main thread is in, even in an endless loop; undefined where that cannot be told. */
  async currentLine(sourceRoot: string): Promise<SourceLine | undefined> {
    // Starts the inspector from outside. Source: https://nodejs.org/api/process.html#signal-events
    if (process.platform === 'win32' || !this.#child.kill('SIGUSR1')) return undefined;
    return findBlockedLine(await this.#inspector.promise, sourceRoot);
  }

  /** Lets it run again; resolves when it does. */
  thaw(): Promise<void> {
    if (!this.#isFrozen) return Promise.resolve();
    this.#isFrozen = false;
    return new Promise((resolve) => {
      this.#thawed = () => {
        this.#thawed = undefined;
        resolve();
      };
      if (this.#child.exitCode !== null || this.#child.signalCode !== null) resolve();
      else this.#control.write(`${controlLine.thaw}\n`);
    });
  }

  #tooMuch(): void {
    this.#excess ??= 'output';
    this.#child.kill('SIGKILL');
  }

  /** Ends it at once, whatever it does. */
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
