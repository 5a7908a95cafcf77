import { setTimeout as delay } from 'node:timers/promises';
import { until } from '../../common/platform/timeouts.ts';
import { type SandboxKind, sandboxKinds } from '../../common/protocol/inspector/records.ts';
import { text } from '../../common/text/text.ts';
import { type StartedSandbox, startSandbox } from '../../inspector/sandbox/sandbox.ts';
import { mentionsJava } from '../../servers/driver-hooks/java-launchers.ts';
import { cleanUpWhenKilled, releaseAll } from '../../servers/runtimes/cleanup/sweep.ts';
import type { Arguments } from '../arguments/command-definitions.ts';
import { mayLoseSeparator } from '../arguments/command-line.ts';
import { language, usageError } from '../arguments/language-and-usage-error.ts';
import { suggestion } from '../arguments/suggestions.ts';
import { runCommand } from '../inspector/child-command.ts';
import { logDisplay } from '../inspector/displays.ts';
import { type Invocation, invoke } from '../inspector/invocation.ts';
import { displayFor, type SharedValues, savePage, settingsFor } from '../inspector/options.ts';
import { Reporter } from '../inspector/reporter.ts';
import { formatLines, formatMessage, progress } from '../output/output.ts';

const mainVariables = ['REDIS_URL', 'DATABASE_URL', 'ZOOKEEPER_HOSTS', 'MYSQL_URL', 'MARIADB_URL', 'RABBITMQ_URL'];
/**
 * Maximum time to wait for connections to close before printing the final report. A limit is needed because other
 * clients may stay connected.
 */
const drainTimeoutMs = 2000;

/** `dlab up [server…] [-- <command>]`: runs a sandbox until it is stopped or the command exits. */
export async function up({ values, positionals, program: command }: Arguments<'up'>): Promise<number> {
  const settings = await settingsFor(values);
  const kinds = positionals.length > 0 ? positionals.map(kindNamed) : settings.sandbox.servers;
  cleanUpWhenKilled();
  return invoke(async (invocation) => {
    try {
      const sandbox = await startSandbox({
        kinds,
        settings,
        workspace: process.cwd(),
        owner: { window: `cli-${process.pid}` },
        signal: invocation.signal,
        progress: (step) => progress.update(step.text),
        log: () => {},
      }).finally(progress.clear);
      return await watch(sandbox, command, values, invocation).finally(() => sandbox.close());
    } finally {
      await releaseAll();
    }
  });
}

function kindNamed(name: string): SandboxKind {
  const kind = sandboxKinds.find((known) => known === name.toLowerCase());
  if (kind) return kind;
  const known = sandboxKinds.join(', ');
  const separator = mayLoseSeparator() ? '"--"' : '--';
  const choices = text(
    `Choose from ${known}. To run a command, put it after ${separator}. To inspect a server by URL, use dlab inspect.`,
    `可选：${known}。命令请写在 ${separator} 之后；URL 请用 dlab inspect。`,
  );
  throw usageError(
    text(`Unknown server '${name}'.`, `未知的服务器 '${name}'。`),
    suggestion(name, sandboxKinds, choices),
  );
}

async function watch(
  sandbox: StartedSandbox,
  command: readonly string[] | undefined,
  values: SharedValues,
  { stdout, stderr, signal, stopped, requests }: Invocation,
): Promise<number> {
  const { inspector, variables } = sandbox;
  const messages = command || values.json ? stderr : stdout;
  const reports = values.json ? stdout : messages;
  // When `dlab` shares a terminal with the child command, print only problems so that the command's output stays
  // readable.
  const besideCommand = logDisplay(language, process.stderr.isTTY ? ['servers', 'waits', 'warnings'] : undefined);
  const reporter = new Reporter(inspector, reports === stdout ? displayFor(values) : besideCommand, reports);
  try {
    messages.write(introduction(sandbox, command !== undefined, values));
    // Do not print the variables when running a child command, because their passwords would end up in CI logs. The
    // command receives them through its environment.
    reporter.start(
      { runtime: inspector.header.runtime, environment: command ? undefined : variables },
      reports === stdout && stdout.isPipe,
    );
    let exitCode = 0;
    if (command) {
      await Promise.race([Promise.all([stdout.flushed(), stderr.flushed()]), stopped]);
      if (mentionsJava(command)) await Promise.race([sandbox.prepareJava(), stopped]);
      signal.throwIfAborted();
      // The editor's launcher sets this variable for `dlab` itself. The child command must not inherit it.
      const { ELECTRON_RUN_AS_NODE: _, ...inherited } = process.env;
      exitCode = await runCommand(command, { ...inherited, ...sandbox.environment(inherited) }, requests);
      await drain(sandbox);
    } else await stopped;
    await sandbox.refresh();
    reporter.end(command ? { exitCode } : {});
    await savePage(inspector, values, messages);
    return exitCode;
  } finally {
    reporter.close();
  }
}

function introduction({ variables, notices }: StartedSandbox, hasCommand: boolean, { json }: SharedValues): string {
  const all = Object.entries(variables);
  const main = all.filter(([name]) => mainVariables.includes(name));
  const others = all.filter(([name]) => !mainVariables.includes(name));
  // Print the main variables last so that they do not scroll off the screen.
  const assignments = [...others.map(assignment), '', ...main.map(assignment), ''];
  const lifetime = hasCommand
    ? text(
        'The sandbox stops when the command exits. Stopping discards its data.',
        '命令退出后沙箱随即停止，其中的数据会被丢弃。',
      )
    : text(
        'The sandbox is running. Press Ctrl+C to stop it. Stopping discards its data.',
        '沙箱已启动。按 Ctrl+C 停止；停止后数据会被丢弃。',
      );
  const sentences = [...notices, lifetime].map((sentence) => formatMessage('notice', sentence));
  return formatLines(json || hasCommand ? [] : assignments.map((verbatim) => ({ verbatim }))) + sentences.join('');
}

/** Formats a variable assignment to paste into a shell. Values never contain quotes. */
function assignment([name, value]: [string, string]): string {
  if (process.platform === 'win32') return `$env:${name}='${value}'`;
  return `export ${name}=${/[?&]/.test(value) ? `'${value}'` : value}`;
}

/** Waits for in-flight traffic from a command that has exited. */
async function drain({ inspector }: StartedSandbox): Promise<void> {
  const isDrained = (): boolean => inspector.snapshot().clients.every(({ connections }) => connections === 0);
  await delay(50);
  await until(isDrained, { pause: 50, limit: drainTimeoutMs });
}
