/** Runs the steps that set up a service's schema and data. */

import { stat } from 'node:fs/promises';
import { posix, resolve } from 'node:path';
import type { JsonPath } from '../../common/history/json-position.ts';
import { freePort } from '../../common/platform/free-port.ts';
import { HumanError } from '../../common/protocol/errors.ts';
import { productName } from '../../common/protocol/server-kinds.ts';
import { text } from '../../common/protocol/text.ts';
import { type LoadOptions, loadScript } from '../../servers/scripts/load-script.ts';
import { migrationFiles } from '../../servers/scripts/migrations.ts';
import { ScriptError } from '../../servers/scripts/session.ts';
import { AppFileError } from '../service-file/app-file-error.ts';
import type { CommandLine, SqlStep } from '../service-file/schema.ts';
import { splitCommand } from '../service-file/syntax.ts';
import { DefaultDatabases } from './default-database.ts';
import { launchOf } from './environment.ts';
import { Gateway } from './gateway.ts';
import { type AppSandbox, databaseOf } from './sandbox.ts';
import { sqlAdvice } from './sql-advice.ts';
import { startProgram } from './start-program.ts';
import { runRedis } from './steps.ts';

const progressIntervalMs = 1000;
/** The most notes that one step writes to the log. */
const maxNotes = 100;

/** @throws HumanError 'app-prepare-failed', 'app-not-connected' or 'bad-app-file' */
export async function prepare(sandbox: AppSandbox): Promise<void> {
  const defaults = new DefaultDatabases(sandbox);
  for (const [i, step] of (sandbox.app.config.prepare ?? []).entries()) {
    if ('sql' in step) await runSqlFile(sandbox, step, ['prepare', i], defaults);
    else if ('redis' in step) await runRedis(sandbox, step, ['prepare', i]);
    else await runStep(sandbox, 'run' in step ? step.run : step.build, 'run' in step);
    if ('run' in step) defaults.settleChanged();
  }
}

async function runStep(sandbox: AppSandbox, command: CommandLine, mustConnect: boolean): Promise<void> {
  const { app, signal, progress, log } = sandbox;
  const name = splitCommand(command).join(' ');
  signal.throwIfAborted();
  progress(text(`Running ${name}`, `正在运行 ${name}`));
  const gateway = await Gateway.open('prepare', sandbox);
  const launch = launchOf(sandbox, command, gateway.endpoints, { port: await freePort() });
  const who = text(`The prepare step "${name}"`, `准备步骤“${name}”`);
  const program = startProgram(sandbox, launch, gateway.endpoints, log, who);
  const ending = await program.finish(signal).finally(() => gateway.close());
  await sandbox.isolation.connections.check();
  const isOutside = mustConnect && gateway.reached.size === 0;
  if (!program.succeeded) {
    const hint = isOutside
      ? text(' It did not connect through the sandbox, so also check "env".', '它没有连接沙箱，因此也请检查 "env"。')
      : text('', '');
    throw new HumanError(
      'app-prepare-failed',
      program.withOutput(text(`${who.en} ${ending.en}.`, `${who['zh-cn']}${ending['zh-cn']}。`)),
      text(
        `Fix the command, which runs in ${app.root}.${hint.en}`,
        `请修正这条命令，它在 ${app.root} 中运行。${hint['zh-cn']}`,
      ),
    );
  }
  if (!isOutside) return;
  throw new HumanError(
    'app-not-connected',
    text(
      `The prepare step "${name}" did not connect through the sandbox, so it may have used a real database. No scenario request was sent.`,
      `准备步骤“${name}”没有连接沙箱，可能使用了真实的数据库。尚未发送任何场景请求。`,
    ),
    text(
      'Pass the sandbox address in "env", under the name that the command reads. If the step needs no server, write "build" instead of "run".',
      '请在 "env" 中用该命令读取的变量名传入沙箱地址。如果这一步不需要服务器，请把 "run" 改为 "build"。',
    ),
  );
}

async function filesOf(root: string, name: string): Promise<string[]> {
  const path = resolve(root, name);
  if (!(await stat(path).catch(() => undefined))?.isDirectory()) return [name];
  const files = await migrationFiles(path).catch(({ code }: NodeJS.ErrnoException) => {
    throw new ScriptError('unreadable', text(`cannot read ${name} (${code})`, `无法读取 ${name}（${code}）`));
  });
  if (files.length > 0) return files.map((file) => posix.join(name, file));
  throw new ScriptError('unreadable', text(`${name} contains no SQL migrations`, `${name} 中没有 SQL 迁移文件`));
}

function loadOptions({ app, signal, progress, log }: AppSandbox, isLate: boolean): LoadOptions {
  // A quick `before` step must not replace the progress of the search.
  let due = isLate ? performance.now() + progressIntervalMs : 0;
  let notes = 0;
  return {
    root: app.root,
    signal,
    isLate,
    note: ({ en }) => (notes++ < maxNotes ? log(en) : undefined),
    progress(file, line, lines) {
      if (performance.now() < due) return;
      due = performance.now() + progressIntervalMs;
      progress(text(`Loading ${file}, line ${line} of ${lines}`, `正在加载 ${file}，第 ${line} 行，共 ${lines} 行`));
    },
  };
}

/**
 * Loads a SQL file or a folder of migrations.
 * @param defaults given only before the service starts, while its database can still change
 * @throws AppFileError at `path` if a file cannot be read or the server rejects it.
 */
export async function runSqlFile(
  sandbox: AppSandbox,
  step: SqlStep,
  path: JsonPath,
  defaults?: DefaultDatabases,
): Promise<void> {
  const [kind, data] = [...sandbox.data].find(([, one]) => one === databaseOf(sandbox, step.server)) ?? [];
  const open = data?.openScript?.bind(data);
  if (!kind || !open) return;
  const options = loadOptions(sandbox, !defaults);
  try {
    for (const file of await filesOf(options.root, step.sql)) {
      const used = await loadScript(open, file, options);
      await defaults?.update(kind, used);
      const { database } = sandbox.endpoints.get(kind) ?? {};
      if (used && used !== database)
        sandbox.log(`${file} uses the database "${used}", but the default is "${database}"`);
    }
  } catch (error) {
    if (!(error instanceof ScriptError)) throw error;
    const { file, line, why, problem } = error;
    const service = sandbox.services.find(({ id }) => id === kind);
    throw new AppFileError(
      sandbox.app,
      path,
      file ? text(`${file}:${line} failed: ${why.en}`, `${file}:${line} 执行失败：${why['zh-cn']}`) : why,
      sqlAdvice(problem, { ...options, server: service ? productName(service) : kind }),
    );
  }
}
