import { setTimeout as delay } from 'node:timers/promises';
import { type StartedSandbox, startSandbox } from '../inspector/sandbox/sandbox.ts';
import { type InspectedKind, inspectedKinds } from '../protocol/inspector/records.ts';
import { text } from '../protocol/text.ts';
import { releaseAll } from '../runtimes/leftovers.ts';
import { parse } from './arguments.ts';
import { runCommand } from './inspector/command.ts';
import { logDisplay } from './inspector/displays.ts';
import { type Invocation, invoke } from './inspector/invocation.ts';
import { displayFor, type SharedValues, savePage, settingsFor, sharedOptions } from './inspector/options.ts';
import { Reporter } from './inspector/reporter.ts';
import { noteTaker } from './note.ts';
import { splitAtSeparator } from './separator.ts';
import { printable } from './terminal-text.ts';
import { language, wrongUse } from './usage.ts';

const mainVariables = ['REDIS_URL', 'DATABASE_URL', 'ZOOKEEPER_HOSTS', 'MARIADB_URL'];
/** How long the final report waits for connections to close. Other clients may stay connected. */
const drainTimeoutMs = 2000;

/** `dlab up [server…] [-- <command>]`: runs a sandbox until it is stopped or the command exits. */
export async function up(args: string[]): Promise<number> {
  const { own, command } = splitAtSeparator(args);
  const { values, positionals } = parse(own, sharedOptions, ['[server…]']);
  if (command && !command[0]) throw wrongUse(text('Expected a command after --.', '-- 后面需要一条命令。'));
  const settings = await settingsFor(values);
  const kinds = positionals.length > 0 ? positionals.map(kindNamed) : settings.sandbox.servers;
  return invoke(async (invocation) => {
    const note = noteTaker(values.json);
    try {
      const sandbox = await startSandbox({
        kinds,
        settings,
        workspace: process.cwd(),
        owner: { window: `cli-${process.pid}` },
        signal: invocation.signal,
        progress: (progress) => note(progress.text[language]),
        log: () => {},
      }).finally(() => note(''));
      return await watch(sandbox, command, values, invocation).finally(() => sandbox.close());
    } finally {
      await releaseAll();
    }
  });
}

function kindNamed(name: string): InspectedKind {
  const kind = inspectedKinds.find((known) => known === name.toLowerCase());
  if (kind) return kind;
  const [shown, known] = [printable(name), inspectedKinds.join(', ')];
  throw wrongUse(
    text(
      `Unknown server '${shown}'. Choose from ${known}. Put a command after --, and use dlab inspect for a URL.`,
      `未知的服务器 '${shown}'，可选：${known}。命令请写在 -- 之后；URL 请用 dlab inspect。`,
    ),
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
  // In a terminal that the command also uses, only problems interrupt its output.
  const besideCommand = logDisplay(language, process.stderr.isTTY ? ['servers', 'waits', 'warnings'] : undefined);
  const reporter = new Reporter(inspector, reports === stdout ? displayFor(values) : besideCommand, reports);
  try {
    messages.write(introduction(sandbox, command !== undefined, values));
    // A command receives the passwords in its environment. Printing them would put them in CI logs.
    reporter.start(
      { runtime: inspector.header.runtime, environment: command ? undefined : variables },
      reports === stdout && stdout.isPipe,
    );
    let exitCode = 0;
    if (command) {
      await Promise.race([Promise.all([stdout.flushed(), stderr.flushed()]), stopped]);
      signal.throwIfAborted();
      exitCode = await runCommand(command, { ...process.env, ...sandbox.environment(process.env) }, requests);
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
  // The main variables come last, where they stay on the screen.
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
  const sentences = [...notices, lifetime].map((sentence) => printable(sentence[language]));
  return `${[...(json || hasCommand ? [] : assignments), ...sentences].join('\n')}\n`;
}

/** A line to paste into a shell. No value contains a quote. */
function assignment([name, value]: [string, string]): string {
  if (process.platform === 'win32') return `$env:${name}='${value}'`;
  return `export ${name}=${/[?&]/.test(value) ? `'${value}'` : value}`;
}

/** Waits for the last traffic of a command that has exited. */
async function drain({ inspector }: StartedSandbox): Promise<void> {
  const deadline = performance.now() + drainTimeoutMs;
  do await delay(50);
  while (performance.now() < deadline && inspector.snapshot().clients.some(({ connections }) => connections > 0));
}
