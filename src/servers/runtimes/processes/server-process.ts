/** A server's operating system process, from start to exit. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { forgetProcess, recordChild, recordProcess } from '../../../common/platform/processes/owned-resources.ts';
import { identify } from '../../../common/platform/processes/process-identity.ts';
import {
  descendants,
  freezeTree,
  killChild,
  signal,
  waitForExit,
} from '../../../common/platform/processes/process-tree.ts';
import { releaseSharedMemory } from '../../../common/platform/processes/shared-memory.ts';
import { startProcess } from '../../../common/platform/processes/start-process.ts';
import { HumanError } from '../../../common/text/errors.ts';
import { text } from '../../../common/text/text.ts';
import type { Launch } from '../../core/executable.ts';

const keptLines = 20;

export class ServerProcess {
  readonly #child: ChildProcess;
  readonly #lines: string[] = [];
  readonly #pid: number;
  readonly #leavesSharedMemory: boolean;
  #frozen: readonly number[] = [];
  /** Resolves with the reason when the process exits. */
  readonly ended: Promise<string>;

  private constructor({ command, args, account, ...launch }: Launch, cwd: string, log: (line: string) => void) {
    const onLine = (line: string): void => {
      if (this.#lines.push(line) > keptLines) this.#lines.shift();
      log(line);
    };
    const env = { ...process.env, ...launch.environment };
    const child = startProcess(command, args, { cwd, env, hasOwnGroup: true, onLine, ...account });
    recordChild(child);
    this.#child = child;
    this.#pid = child.pid as number;
    this.#leavesSharedMemory = launch.leavesSharedMemory ?? false;
    this.ended = new Promise((resolve) => child.once('exit', (code, name) => resolve(name ?? `exit code ${code}`)));
  }

  /**
   * Starts the server and registers it for cleanup. The server runs in its own process group, so pressing Ctrl+C in a
   * terminal does not interrupt it.
   * @throws HumanError 'server-not-started' if the process cannot be spawned.
   */
  static async start(launch: Launch, cwd: string, log: (line: string) => void): Promise<ServerProcess> {
    const server = new ServerProcess(launch, cwd, log);
    if (server.#child.pid !== undefined) return server;
    const [error] = (await once(server.#child, 'error')) as [Error];
    const { command } = launch;
    throw new HumanError(
      'server-not-started',
      text(`Cannot run ${command}: ${error.message}`, `无法运行 ${command}：${error.message}`),
      text('Run "Distributed Lab: Doctor".', '请运行“Distributed Lab: 环境诊断”。'),
      { cause: error },
    );
  }

  get lastLines(): string {
    return this.#lines.join('\n');
  }

  /** Kills the server and its children, waits for them to exit and releases any shared memory that they leaked. */
  async kill(): Promise<void> {
    if (this.#child.exitCode === null && this.#child.signalCode === null) {
      const children = (await this.#children().catch(() => [])).map(identify);
      await killChild(this.#child);
      // Poll, because only direct children emit an exit event. A killed process can take a moment to free a large
      // amount of memory.
      await waitForExit(children);
    }
    if (this.#leavesSharedMemory) await releaseSharedMemory(this.#pid);
    for (const pid of this.#frozen) forgetProcess(pid);
    this.#frozen = [];
  }

  /**
   * Sends SIGSTOP to the server and its children.
   * @throws HumanError 'cannot-pause' on Windows, which has no SIGSTOP.
   */
  async pause(): Promise<void> {
    if (process.platform === 'win32') {
      throw new HumanError(
        'cannot-pause',
        text('Windows cannot freeze a server that runs as a process.', 'Windows 无法冻结以进程方式运行的服务器。'),
        text('Choose the "containers" runtime.', '请把运行方式改为“containers”。'),
      );
    }
    const frozen = await freezeTree(this.#pid);
    // Register each child process for cleanup, because a frozen child will not exit on its own when its parent dies.
    for (const pid of frozen) if (pid !== this.#pid) recordProcess(pid);
    this.#frozen = frozen.filter((pid) => pid !== this.#pid);
  }

  async resume(): Promise<void> {
    for (const pid of [...this.#frozen, ...(await this.#children()), this.#pid]) signal(pid, 'SIGCONT');
    for (const pid of this.#frozen) forgetProcess(pid);
    this.#frozen = [];
  }

  #children(): Promise<number[]> {
    return process.platform === 'win32' ? Promise.resolve([]) : descendants(this.#pid);
  }
}
