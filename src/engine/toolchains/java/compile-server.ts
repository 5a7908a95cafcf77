/**
 * Keeps javac running between builds. A new JVM spends most of a compilation on loading and interpreting the compiler,
 * so a JVM that has already compiled once is several times faster.
 */

import { type ChildProcessByStdio, spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { hostsFolder } from '../../../common/platform/package-paths.ts';
import { serialQueue } from '../../../common/platform/serial-queue.ts';
import { compilerJvmOptions } from './jvm-options.ts';

export interface Compilation {
  readonly exitCode: number;
  /** The text that javac would print. */
  readonly output: string;
}

/** Runs javac in a `CompileServer.java` process, which starts on demand and never keeps this process alive. */
export class CompileServer {
  readonly #idleTimeout: number;
  readonly #serially = serialQueue();
  #jvm: Jvm | undefined;
  #idleTimer: NodeJS.Timeout | undefined;

  /** @param idleTimeout the time without a compilation after which the JVM exits, in milliseconds */
  constructor(idleTimeout = 10 * 60_000) {
    this.#idleTimeout = idleTimeout;
  }

  /**
   * @param args javac's arguments, in which all paths are absolute
   * @returns undefined if the server could not start or did not respond
   * @throws the signal's abort reason.
   */
  compile(java: string, args: readonly string[], signal: AbortSignal): Promise<Compilation | undefined> {
    return this.#serially(async () => {
      signal.throwIfAborted();
      clearTimeout(this.#idleTimer);
      if (this.#jvm?.java !== java || !this.#jvm.isRunning) this.stop();
      this.#jvm ??= new Jvm(java);
      // javac cannot be interrupted, so cancellation ends the JVM.
      const stop = (): void => this.stop();
      signal.addEventListener('abort', stop);
      const response = await this.#jvm.request(args.map((arg) => Buffer.from(arg).toString('base64')).join(' '));
      signal.removeEventListener('abort', stop);
      signal.throwIfAborted();
      const [, exitCode, output = ''] = /^(\d) ([\w+/=]*)$/.exec(response ?? '') ?? [];
      if (exitCode === undefined) {
        this.stop();
        return undefined;
      }
      this.#idleTimer = setTimeout(stop, this.#idleTimeout).unref();
      return { exitCode: Number(exitCode), output: Buffer.from(output, 'base64').toString() };
    });
  }

  /** Ends the JVM. The next compilation starts a new one. */
  stop(): void {
    this.#jvm?.kill();
    this.#jvm = undefined;
  }
}

/** The compile server that all builds in this process share. */
export const compileServer: CompileServer = new CompileServer();

/** One server process. If this process dies, the server sees the end of its input and exits. */
class Jvm {
  readonly java: string;
  readonly #child: ChildProcessByStdio<Writable, Readable, null>;
  #respond: (line: string | undefined) => void = () => {};
  #isRunning = true;

  constructor(java: string) {
    this.java = java;
    const source = join(hostsFolder, 'java', 'CompileServer.java');
    this.#child = spawn(java, [...compilerJvmOptions, '-Xms32m', '-Xmx512m', source], {
      // Windows cannot rename or remove a folder while it is the working directory of a process.
      cwd: tmpdir(),
      stdio: ['pipe', 'pipe', 'ignore'],
      windowsHide: true,
    });
    this.#child.on('error', () => this.kill()).on('exit', () => this.kill());
    this.#child.stdin.on('error', () => this.kill());
    createInterface({ input: this.#child.stdout }).on('line', (line) => this.#respond(line));
    for (const pipe of [this.#child.stdin, this.#child.stdout]) (pipe as Socket).unref();
  }

  get isRunning(): boolean {
    return this.#isRunning;
  }

  /** Sends a line and returns the next line of output, or undefined if the process ends first. */
  async request(line: string): Promise<string | undefined> {
    const { promise, resolve } = Promise.withResolvers<string | undefined>();
    this.#respond = resolve;
    this.#child.ref();
    this.#child.stdin.write(`${line}\n`);
    return promise.finally(() => this.#child.unref());
  }

  kill(): void {
    this.#isRunning = false;
    // On Windows, `java` on the PATH may be a launcher whose child survives it. Closing the input ends that child too.
    this.#child.stdin.destroy();
    this.#child.kill('SIGKILL');
    this.#respond(undefined);
  }
}
