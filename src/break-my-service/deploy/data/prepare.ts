/** Runs the steps that set up a service's schema and data. */

import { existsSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { posix, resolve } from 'node:path';
import type { JsonPath } from '../../../common/history/json-position.ts';
import { createFile } from '../../../common/platform/files/write-atomically.ts';
import { freePort } from '../../../common/platform/free-port.ts';
import { productName } from '../../../common/servers/server-kinds.ts';
import { HumanError } from '../../../common/text/errors.ts';
import { joinSentences, type Text, text } from '../../../common/text/text.ts';
import { type LoadOptions, loadScript } from '../../../servers/scripts/load-script.ts';
import { migrationFiles } from '../../../servers/scripts/migrations.ts';
import { cannotRead, ScriptError } from '../../../servers/scripts/session.ts';
import { AppFileError } from '../../setup/service-file/app-file-error.ts';
import { type Command, type SqlFile, serviceOf } from '../../setup/service-file/config.ts';
import { launchOf } from '../processes/environment.ts';
import { Program } from '../processes/program.ts';
import { startProgram } from '../processes/start-program.ts';
import type { AppSandbox } from '../sandbox.ts';
import { Gateway } from '../traffic/gateway.ts';
import { explainRejection, tableCaseAdvice } from '../traffic/server-errors.ts';
import { databaseOf, listedName, type SqlDatabase } from './databases.ts';
import { DefaultDatabases } from './default-database.ts';
import { sqlAdvice } from './sql-advice.ts';
import { runRedis } from './steps.ts';

const progressIntervalMs = 1000;
/** The most notes that one step writes to the log. */
const maxNotes = 100;

/**
 * @param hooks resolves when the hooks are installed, which a build does not need
 * @throws HumanError 'app-prepare-failed', 'app-not-connected' or 'bad-app-file'
 */
export async function prepare(sandbox: AppSandbox, hooks?: Promise<void>): Promise<void> {
  const defaults = new DefaultDatabases(sandbox);
  const { config } = sandbox.app;
  for (const name of config.ownDatabases) for (const server of sandbox.data.values()) await server.create?.(name);
  for (const { name: service, prepare } of [config, ...Object.values(config.services)]) {
    for (const [i, step] of prepare.entries()) {
      const path = [...(service ? ['services', service] : []), 'prepare', i];
      if ('run' in step) await hooks;
      if ('sql' in step) await runSqlFile(sandbox, step, path, defaults);
      else if ('redis' in step) await runRedis(sandbox, step, path);
      else await runStep(sandbox, 'run' in step ? step.run : step.build, 'run' in step, service);
      if ('run' in step) defaults.settleChanged();
    }
  }
  await sandbox.files.update();
}

async function runStep(sandbox: AppSandbox, command: Command, mustConnect: boolean, service?: string): Promise<void> {
  const { signal, progress, log } = sandbox;
  const name = command.join(' ');
  signal.throwIfAborted();
  progress(text(`Running ${name}`, `正在运行 ${name}`));
  if (mustConnect) await sandbox.files.update();
  const gateway = await Gateway.open('prepare', sandbox);
  const launch = launchOf(sandbox, command, gateway.endpoints, { port: await freePort() }, service);
  const who = text(`The prepare step "${name}"`, `准备步骤“${name}”`);
  const run = async (): Promise<[Program, Text]> => {
    // A build keeps the network, and changes the project itself.
    const program = mustConnect ? startProgram(sandbox, launch, gateway.endpoints, log) : new Program(launch, log);
    return [program, await program.finish(signal)];
  };
  const environment = resolve(serviceOf(sandbox.app.config, service).root, '.venv');
  const existed = existsSync(environment);
  const [program, ending] = await run().finally(() => gateway.close());
  // Before Python 3.13, a virtual environment does not hide itself from Git.
  if (!existed && existsSync(environment)) await createFile(resolve(environment, '.gitignore'), '*\n');
  const isOutside = mustConnect && gateway.reached.size === 0;
  if (!program.succeeded) {
    const hint = isOutside
      ? text(' It did not connect through the sandbox, so also check "env".', '它没有连接沙箱，因此也请检查 "env"。')
      : text('', '');
    const next = text(
      `Fix the command, which runs in ${launch.cwd}.${hint.en}`,
      `请修正这条命令，它在 ${launch.cwd} 中运行。${hint['zh-cn']}`,
    );
    const rejection = gateway.errors.since(0);
    throw new HumanError(
      'app-prepare-failed',
      program.withOutput(text(`${who.en} ${ending.en}.`, `${who['zh-cn']}${ending['zh-cn']}。`)),
      rejection ? joinSentences([explainRejection(rejection), next]) : next,
    );
  }
  if (!isOutside) return;
  throw new HumanError(
    'app-not-connected',
    text(
      `The prepare step "${name}" did not connect to a server of the sandbox. No scenario request was sent.`,
      `准备步骤“${name}”没有连接沙箱中的服务器。尚未发送任何场景请求。`,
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
  const files = await migrationFiles(path).catch((error) => Promise.reject(cannotRead(name, error)));
  if (files.length > 0) return files.map((file) => posix.join(name, file));
  throw new ScriptError('unreadable', text(`${name} contains no SQL migrations`, `${name} 中没有 SQL 迁移文件`));
}

function loadOptions({ signal, progress, log }: AppSandbox, root: string, isLate: boolean): LoadOptions {
  // A quick `before` step must not replace the progress of the search.
  let due = isLate ? performance.now() + progressIntervalMs : 0;
  let notes = 0;
  return {
    root,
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
  step: SqlFile,
  path: JsonPath,
  defaults?: DefaultDatabases,
): Promise<void> {
  const kind = databaseOf(sandbox, step)?.kind;
  if (!kind) return;
  // Each file can change the default database.
  const current = (): SqlDatabase => databaseOf(sandbox, step) as SqlDatabase;
  const { root, database } = serviceOf(sandbox.app.config, step.service);
  const options = loadOptions(sandbox, root, !defaults);
  let other: string | undefined;
  try {
    for (const file of await filesOf(options.root, step.sql)) {
      const used = await loadScript((settings) => current().data.openScript(settings), file, options);
      if (!database) await defaults?.update(kind, used);
      if (!used || used === current().name) continue;
      sandbox.log(`${file} uses the database "${used}", but the default is "${current().name}"`);
      other = used;
    }
    if (database && other) await requireTables(sandbox, current(), other, path);
  } catch (error) {
    if (!(error instanceof ScriptError)) throw error;
    const { file, line, why, problem, serverMessage = '', isFileMissing } = error;
    const service = sandbox.services.find(({ id }) => id === kind);
    const failure = new AppFileError(
      sandbox.app,
      path,
      file ? text(`${file}:${line} failed: ${why.en}`, `${file}:${line} 执行失败：${why['zh-cn']}`) : why,
      (await tableCaseAdvice(sandbox.endpoints.get(kind), serverMessage)) ??
        sqlAdvice(problem, { ...options, server: service ? productName(service) : kind }),
    );
    failure.facts = { ...failure.facts, isFileMissing };
    throw failure;
  }
}

async function requireTables(
  { app, data }: AppSandbox,
  { kind, name }: SqlDatabase,
  used: string,
  path: JsonPath,
): Promise<void> {
  const tables = await data.get(kind)?.databases?.();
  if (tables?.get(listedName(tables, name))) return;
  throw new AppFileError(
    app,
    path,
    text(
      `this SQL switches to the database "${used}", and leaves the service's database "${name}" empty`,
      `该 SQL 切换到了数据库“${used}”，而服务的数据库“${name}”仍然是空的`,
    ),
    text(
      `Set "database" to "${used}". If the service uses both, move this step to the top-level "prepare".`,
      `请把 "database" 设为 "${used}"。如果服务同时使用这两个数据库，请把这一步移到顶层的 "prepare"。`,
    ),
  );
}
