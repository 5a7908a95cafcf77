/** Runs the steps that set up a service's schema and data. */
import { resolve } from 'node:path';
import type { JsonPath } from '../../common/history/json-position.ts';
import { mebibyte, readUserFile } from '../../common/platform/files/size-limits.ts';
import { decodeText } from '../../common/platform/files/text-encoding.ts';
import { freePort } from '../../common/platform/free-port.ts';
import { unlessAborted } from '../../common/platform/timeouts.ts';
import { errorMessage, HumanError } from '../../common/protocol/errors.ts';
import { text } from '../../common/protocol/text.ts';
import { AppFileError } from '../service-file/app-file-error.ts';
import type { CommandLine, SqlStep } from '../service-file/schema.ts';
import { splitCommand } from '../service-file/syntax.ts';
import { launchOf } from './environment.ts';
import { Gateway } from './gateway.ts';
import { type AppSandbox, databaseOf } from './sandbox.ts';
import { startProgram } from './start-program.ts';

const maxSqlBytes = 16 * mebibyte;

/** @throws HumanError 'app-prepare-failed', 'app-not-connected' or 'bad-app-file' */
export async function prepare(sandbox: AppSandbox): Promise<void> {
  for (const [i, step] of (sandbox.app.config.prepare ?? []).entries()) {
    if ('sql' in step) await runSqlFile(sandbox, step, ['prepare', i]);
    else await runStep(sandbox, 'run' in step ? step.run : step.build, 'run' in step);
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

/** @throws AppFileError at `path` if the file cannot be read or the server rejects it. */
export async function runSqlFile(sandbox: AppSandbox, { sql: file, server }: SqlStep, path: JsonPath): Promise<void> {
  const { app, signal } = sandbox;
  const bytes = await readUserFile(resolve(app.root, file), maxSqlBytes).catch((error: NodeJS.ErrnoException) => {
    if (error instanceof HumanError) throw error;
    throw new AppFileError(
      app,
      path,
      text(`cannot read ${file} (${error.code})`, `无法读取 ${file}（${error.code}）`),
      text(`"sql" is the path of a file, relative to ${app.root}.`, `"sql" 是相对于 ${app.root} 的文件路径。`),
    );
  });
  const sql = decodeText(bytes, file);
  try {
    if (sql.trim()) await unlessAborted(signal, Promise.resolve(databaseOf(sandbox, server)?.execute?.(sql)));
  } catch (error) {
    signal.throwIfAborted();
    const position = Number(Reflect.get(Object(error), 'position'));
    const where = position > 0 ? `${file}:${sql.slice(0, position).split('\n').length}` : file;
    throw new AppFileError(
      app,
      path,
      text(`${where} failed: ${errorMessage(error)}`, `${where} 执行失败：${errorMessage(error)}`),
      text(
        'Correct the SQL. If it needs tables that the service creates at startup, put the step in the scenario\'s "before" list.',
        '请修正 SQL。如果它依赖服务启动时创建的表，请把这一步放到场景的 "before" 中。',
      ),
    );
  }
}
