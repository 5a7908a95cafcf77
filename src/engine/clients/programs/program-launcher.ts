/**
 * Starts and stops programs. In a search, an exercise runs in a *host*, which outlives the run and saves the cost of
 * starting Java or Python: `ProgramHost.java` or `fork_server.py`.
 *
 * A host shares its standard streams with the program. Its own lines begin with a marker, which is its last argument.
 * 1. The launcher sends `start`, followed by the run's environment variables as `name=value` in Base64.
 * 2. The host responds with `started`, followed by the program's process ID if that differs from its own.
 * 3. To stop the program, the launcher kills that process, or sends `stop` if there is none.
 * 4. Once nothing of the program remains, the host writes `ended` and any exit reason to both outputs. Otherwise it exits.
 */
import type { ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import type { Readable } from 'node:stream';
import { outputsOf, signalGroup, startProcess } from '../../../common/platform/processes/start-process.ts';
import { commandOf, hostCommandOf } from '../../../common/workspace/programming-languages.ts';
import { InvalidClientError } from '../roles/role.ts';
import { launchers } from './signals.ts';

/** Maximum length of an output line, in bytes. */
const maxLineBytes = 2 ** 20;
/** Time allowed for a host to end its program, in milliseconds. After that, the host is killed. */
const stopTimeout = 1000;

type Environment = Readonly<Record<string, string>>;

export interface Launch {
  readonly file: string;
  /** Arguments to insert after the executable. */
  readonly options: readonly string[];
  /** The variables that the driver hooks need when the process starts. */
  readonly hookEnvironment: Environment;
  readonly environment: Environment;
  /** Whether later runs will start the same program from this process. */
  readonly isRepeated: boolean;
}

export interface ProgramEvents {
  line(line: string, isStdout: boolean): void;
  /** Called after all output has been reported. */
  exit(reason: string): void;
  failure(error: Error): void;
}

/** The hosts that have no program, with their command lines. */
const idleHosts = new Map<ProgramLauncher, string>();

export function launch(program: Launch, events: ProgramEvents): ProgramLauncher {
  const { file, options, hookEnvironment, environment, isRepeated } = program;
  const host = isRepeated ? hostCommandOf(file) : undefined;
  const [executable, ...args] = host ?? commandOf(file);
  const command = [executable, ...options, ...args] as const;
  if (!host) return new ProgramLauncher(file, command, { ...hookEnvironment, ...environment }).begin(events);
  const [idle] = [...idleHosts].find(([, line]) => line === JSON.stringify(command)) ?? [];
  const launcher = idle ?? new ProgramLauncher(file, command, hookEnvironment, randomBytes(12).toString('hex'));
  return launcher.begin(events, { ...hookEnvironment, ...environment });
}

/** A child process, which is either a program or a host. */
export class ProgramLauncher {
  readonly #child: ChildProcess;
  readonly #command: string;
  /** Undefined unless the process is a host. */
  readonly #marker: string | undefined;
  #events: ProgramEvents | undefined;
  /** The ID of the process that runs the program. A host reports it when the program starts. */
  #pid: number | undefined;
  /** Input that waits for a host to start the program. */
  #unsent = '';
  /** The outputs on which a host has reported the end of the program. */
  #endedOutputs = 0;
  #stopping: NodeJS.Timeout | undefined;

  constructor(file: string, command: readonly [string, ...string[]], environment: Environment, marker?: string) {
    const [executable, ...args] = command;
    this.#command = JSON.stringify(command);
    this.#marker = marker;
    this.#child = startProcess(executable, marker ? [...args, marker] : args, {
      hasInput: true,
      hasOwnGroup: true,
      onLine: (line, isStdout) => this.#receive(line, isStdout),
      // By default, Python buffers output to a pipe, and on Windows it decodes input with the system code page.
      env: { ...process.env, PYTHONUNBUFFERED: '1', PYTHONUTF8: '1', ...environment },
    });
    if (marker) this.#child.unref();
    else this.#pid = this.#child.pid;
    launchers.add(this);
    this.#child.stdin?.on('error', () => {
      // The program has exited, which the 'close' handler reports.
    });
    for (const stream of outputsOf(this.#child)) this.#limitLines(stream);
    this.#child.once('error', (error) => this.#fail(new InvalidClientError(notStarted(executable, file, error))));
    // Unlike 'exit', 'close' fires only after all output has been read.
    this.#child.once('close', (code, signal) => {
      this.#events?.exit(signal ?? `exit code ${code}`);
      this.kill();
    });
  }

  get pid(): number | undefined {
    return this.#pid;
  }

  /** @param environment the variables that a host adds for this run */
  begin(events: ProgramEvents, environment: Environment = {}): this {
    idleHosts.delete(this);
    this.#events = events;
    const variables = Object.entries(environment).map((entry) => Buffer.from(entry.join('=')).toString('base64'));
    if (this.#marker) this.#child.stdin?.write(`${[this.#marker, 'start', ...variables].join(' ')}\n`);
    return this;
  }

  write(input: string): void {
    if (this.#pid === undefined) this.#unsent += input;
    else this.#child.stdin?.write(input);
  }

  /** Ends the program, and discards its unread output, which must not appear in a later run. */
  stop(): void {
    if (!this.#marker || this.#pid !== this.#child.pid) return this.crash();
    if (this.#detach()) this.#child.stdin?.write(`${this.#marker} stop\n`);
  }

  /** Kills the process that runs the program. A host survives if that is a process of its own. */
  crash(): void {
    if (!this.#detach()) return;
    if (this.#pid === undefined || this.#pid === this.#child.pid) return this.kill();
    try {
      process.kill(this.#pid, 'SIGKILL');
    } catch {
      // The program has just exited, which its host reports.
    }
  }

  /** Kills the process and its children. */
  kill(): void {
    this.#events = undefined;
    clearTimeout(this.#stopping);
    idleHosts.delete(this);
    // The group comes first. If this process is killed in between, nothing could find the children of a dead program.
    if (launchers.delete(this)) this.signal('SIGKILL');
    this.#child.kill('SIGKILL');
    for (const stream of this.#child.stdio) stream?.destroy();
  }

  signal(signal: NodeJS.Signals): void {
    signalGroup(this.#child, signal);
  }

  /** Returns false if no program is running. The timer keeps this process from reporting that it is idle. */
  #detach(): boolean {
    if (!this.#events) return false;
    this.#events = undefined;
    this.#stopping = setTimeout(() => this.kill(), stopTimeout);
    return true;
  }

  #receive(line: string, isStdout: boolean): void {
    // The program may have left its last line unfinished.
    const [output = '', control] = this.#marker ? line.split(`${this.#marker} `) : [line];
    if (output !== '' || control === undefined) this.#events?.line(output, isStdout);
    const [, word, detail = ''] = /^(\w+) ?(.*)/.exec(control ?? '') ?? [];
    if (word === 'started') {
      this.#pid = Number(detail) || this.#child.pid;
      this.write(this.#unsent);
      this.#unsent = '';
    }
    if (word === 'ended' && ++this.#endedOutputs === 2) this.#rest(detail);
  }

  #rest(reason: string): void {
    const events = this.#events;
    [this.#events, this.#pid, this.#endedOutputs] = [undefined, undefined, 0];
    clearTimeout(this.#stopping);
    if (launchers.has(this)) idleHosts.set(this, this.#command);
    events?.exit(reason);
  }

  #limitLines(stream: Readable): void {
    let pendingBytes = 0;
    stream.on('data', (bytes: Buffer) => {
      pendingBytes = bytes.includes('\n') ? 0 : pendingBytes + bytes.length;
      if (pendingBytes > maxLineBytes)
        this.#fail(new Error('The program wrote more than 1 MB on one line and was killed.'));
    });
  }

  #fail(error: Error): void {
    this.#events?.failure(error);
    this.kill();
  }
}

function notStarted(program: string, file: string, { code, message }: NodeJS.ErrnoException): string {
  if (program !== file && code === 'ENOENT') return `This file requires ${program}, which is not on the PATH.`;
  if (code === 'EACCES')
    return 'The file is not executable. Run chmod +x on it, or give it the extension of its language (such as lock.py).';
  return `The program could not be started: ${message}`;
}
