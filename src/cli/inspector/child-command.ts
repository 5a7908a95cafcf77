/** Runs the command after `--` in `dlab up` and `dlab record`. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { isatty } from 'node:tty';
import spawn from 'cross-spawn';
import { forgetProcess, recordProcess } from '../../common/platform/processes/owned-resources.ts';
import { identify, isAlive, type ProcessIdentity } from '../../common/platform/processes/process-identity.ts';
import { descendants, killTree, signal } from '../../common/platform/processes/process-tree.ts';
import { until } from '../../common/platform/timeouts.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { exitCodeOf } from '../signals.ts';
import type { Invocation } from './invocation.ts';

/** How long to wait after forwarding a signal before sending SIGKILL. */
const graceMs = 10_000;

/**
 * Resolves with the exit code that a shell would report.
 * @throws HumanError 'command-not-found' or 'command-not-executable' if the command cannot be started.
 */
export async function runCommand(
  [program = '', ...args]: readonly string[],
  env: NodeJS.ProcessEnv,
  requests: Invocation['requests'],
  stdout: 'inherit' | NodeJS.WriteStream = 'inherit',
): Promise<number> {
  let child: ChildProcess;
  try {
    child = spawn(program, args, { env, stdio: ['inherit', stdout, 'inherit'] });
    await once(child, 'spawn');
  } catch (error) {
    throw notStarted(program, (error as NodeJS.ErrnoException).code);
  }
  const { pid } = child;
  if (pid !== undefined) recordProcess(pid);
  /** The signal to report on Windows, where a killed process has only an exit code. */
  let killedFor: NodeJS.Signals | undefined;
  const exited = new Promise<number>((resolve, reject) => {
    child.once('exit', (code, name) => {
      const cause = killedFor ?? name;
      resolve(cause ? exitCodeOf(cause) : (code ?? 1));
    });
    // On Windows, cmd.exe starts even if the command is missing. cross-spawn then emits this event instead of 'exit'.
    child.on('error', ({ code }: NodeJS.ErrnoException) => {
      if (code === 'ENOENT') reject(notStarted(program, code));
    });
  });
  let stopping: Promise<void> | undefined;
  const forward = (name: NodeJS.Signals): void => {
    // Do not forward Ctrl+C, because the terminal has already sent it to the command. An interactive command such as
    // psql is expected to keep running afterward.
    if (name === 'SIGINT' && isatty(0)) return;
    if (process.platform === 'win32' && pid !== undefined) {
      killedFor ??= name;
      // Killing only the cmd.exe that runs a batch file would leave the program running.
      stopping ??= killTree(pid).then(() => void child.kill());
    } else if (stopping) child.kill(name);
    else stopping = stopTree(child, name, exited);
  };
  requests.on('stop', forward);
  const code = await exited.finally(() => {
    requests.off('stop', forward);
    if (pid !== undefined) forgetProcess(pid);
  });
  await stopping;
  return code;
}

/**
 * Sends a signal to the command, and then to any descendants that are still running after the command exits. The second
 * step is needed because a wrapper script might not forward the signal.
 */
async function stopTree(child: ChildProcess, name: NodeJS.Signals, exited: Promise<unknown>): Promise<void> {
  const deadline = performance.now() + graceMs;
  const pids = child.pid === undefined ? [] : await descendants(child.pid).catch(() => []);
  const family = pids.map(identify);
  child.kill(name);
  const timer = setTimeout(() => child.kill('SIGKILL'), graceMs);
  await exited;
  clearTimeout(timer);
  await Promise.all(family.map((member) => stopOrphan(member, name, deadline)));
}

async function stopOrphan(orphan: ProcessIdentity, name: NodeJS.Signals, deadline: number): Promise<void> {
  if (await isAlive(orphan)) signal(orphan.pid, name);
  const isGone = await until(async () => !(await isAlive(orphan)), { pause: 50, limit: deadline - performance.now() });
  if (!isGone) signal(orphan.pid, 'SIGKILL');
}

function notStarted(program: string, code: string | undefined): HumanError {
  if (code !== 'ENOENT') {
    return new HumanError(
      'command-not-executable',
      text(`Cannot run '${program}' (${code}).`, `无法运行 '${program}'（${code}）。`),
      text(
        'Make the file executable, or specify its interpreter, as in: -- node app.js',
        '请为文件添加执行权限，或指定解释器，例如：-- node app.js',
      ),
    );
  }
  const example = process.platform === 'win32' ? '-- cmd /c "…"' : "-- sh -c '…'";
  return new HumanError(
    'command-not-found',
    text(`Command not found: ${program}`, `找不到命令：${program}`),
    text(
      `Check the command name and your PATH. The command runs without a shell; to use one, write: ${example}`,
      `请检查命令名和 PATH。命令不经过 shell 运行；如需 shell，请写成：${example}`,
    ),
  );
}
