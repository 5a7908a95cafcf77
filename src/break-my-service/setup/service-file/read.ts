/** Reads, validates and resolves a service file. */

import { stat } from 'node:fs/promises';
import { basename, dirname, relative, resolve } from 'node:path';
import { offsetOf, repeatedKeys } from '../../../common/history/json-position.ts';
import type { SandboxKind } from '../../../common/protocol/inspector/records.ts';
import type { ErrorReport } from '../../../common/text/errors.ts';
import { type Text, text } from '../../../common/text/text.ts';
import { folderName } from '../../../common/workspace/exercise-paths.ts';
import { AppFileError, type JsonSource } from './app-file-error.ts';
import type { AppConfig } from './config.ts';
import { problemsIn, serversOf, writtenFile } from './consistency.ts';
import { parseExact } from './exact-json.ts';
import { readJsonSource, toPlainJson, validate } from './json-file.ts';
import { resolveFile } from './resolve.ts';
import { appFile, type WrittenFile } from './schema.ts';
import { userProblems } from './users.ts';

export interface App extends JsonSource {
  /** The absolute path of the folder that commands and paths are relative to. */
  readonly root: string;
  /** The absolute path of the service file. */
  readonly path: string;
  /** The absolute path of the folder whose `.distributed-lab` holds the regression tests. */
  readonly home: string;
  readonly config: AppConfig;
  readonly servers: readonly SandboxKind[];
}

/** Returns the folder that contains a service file, or that contains its `.distributed-lab` folder. */
export function ownFolder(path: string): string {
  const parent = dirname(path);
  return basename(parent) === folderName ? dirname(parent) : parent;
}

/** @throws AppFileError */
export function parseApp(workspace: string, original: JsonSource): App {
  const source = toPlainJson(original);
  validate(appFile, source);
  requireUniqueNames(source);
  const [at, why, next] = userProblems(parseExact(source.json) as WrittenFile).next().value ?? [];
  if (at && why) throw new AppFileError(source, offsetOf(source.json, at), why, next);
  const file = writtenFile(source);
  const problem = problemsIn(file).next().value;
  if (problem) throw new AppFileError(source, ...problem);
  const [path, servers] = [resolve(workspace, source.file), serversOf(file)];
  const [root, home] = file.root ? [resolve(dirname(path), file.root), ownFolder(path)] : [workspace, workspace];
  return { ...source, root, path, home, config: resolveFile(file, root, servers), servers };
}

/** A repeated name would silently drop a service, a scenario, its requests or an invariant. */
function requireUniqueNames(source: JsonSource): void {
  const repeated = repeatedKeys(source.json).find(
    ({ path }) =>
      ['scenarios', 'services', 'users'].includes(String(path[0])) && path.length <= (path[2] === 'proposed' ? 5 : 4),
  );
  if (!repeated) return;
  const name = repeated.path.at(-1);
  throw new AppFileError(
    source,
    repeated.offset,
    text(
      `"${name}" is defined twice, so the first definition would be ignored`,
      `"${name}" 定义了两次，第一个定义会被忽略`,
    ),
    text('Rename or merge the two definitions.', '请重命名或合并这两个定义。'),
  );
}

/**
 * @param file an absolute path, or a path relative to `workspace`
 * @throws AppFileError, or HumanError if the file cannot be read.
 */
export async function readApp(workspace: string, file: string): Promise<App> {
  const app = parseApp(workspace, await readAppSource(workspace, file));
  for (const { name, root } of [app.config, ...Object.values(app.config.services)]) {
    if ((await stat(root).catch(() => undefined))?.isDirectory()) continue;
    const base = name ? text(app.root, ` ${app.root}`) : text('this file', '本文件');
    throw new AppFileError(
      app,
      name ? ['services', name, 'root'] : ['root'],
      text(`${root} is not a folder`, `${root} 不是文件夹`),
      text(
        `Set "root" to the folder of the service, relative to ${base.en}.`,
        `请把 "root" 设为服务所在的文件夹（相对于${base['zh-cn']}）。`,
      ),
    );
  }
  return app;
}

/** @throws HumanError if the file cannot be read. */
export function readAppSource(workspace: string, file: string): Promise<JsonSource> {
  const next = text(
    'Check the path, or create a service file with dlab init.',
    '请检查路径，或用 dlab init 创建服务文件。',
  );
  return readJsonSource(workspace, file, next);
}

/** Returns a value for `root` if an error suggests that a file in a subfolder was written for that folder. */
export function suggestRoot(
  { config, root, path }: App,
  error: ErrorReport,
): { value: string; advice: Text } | undefined {
  const isAboutPaths = ['app-start-failed', 'app-prepare-failed'].includes(error.code) || error.facts?.isFileMissing;
  const folder = relative(root, ownFolder(path));
  if (config.written.has('root') || !folder || !isAboutPaths) return undefined;
  const value = relative(dirname(path), ownFolder(path)) || '.';
  const advice = text(
    `If this service runs from ${folder}, add "root": "${value}" to its service file.`,
    `如果这个服务要在 ${folder} 中运行，请在服务文件中添加 "root": "${value}"。`,
  );
  return { value, advice };
}
