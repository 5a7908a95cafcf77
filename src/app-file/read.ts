/** Reads and validates a service file. */
import type { InspectedKind } from '../protocol/inspector/records.ts';
import { text } from '../protocol/text.ts';
import { AppFileError, type JsonSource } from './app-file-error.ts';
import { problemsIn, serversOf } from './consistency.ts';
import { readJsonSource, toPlainJson, validate } from './json-file.ts';
import { type AppConfig, appFile } from './schema.ts';

export interface App extends JsonSource {
  /** The absolute path of the folder that commands and paths are relative to. */
  readonly root: string;
  readonly config: AppConfig;
  readonly servers: readonly InspectedKind[];
}

/** @throws AppFileError */
export function parseApp(root: string, original: JsonSource): App {
  const source = toPlainJson(original);
  const config = validate(appFile, source);
  const problem = problemsIn(config).next().value;
  if (problem) throw new AppFileError(source, ...problem);
  return { ...source, root, config, servers: serversOf(config) };
}

/**
 * @param file an absolute path, or a path relative to `root`
 * @throws AppFileError, or HumanError if the file cannot be read.
 */
export async function readApp(root: string, file: string): Promise<App> {
  const next = text(
    'Check the path, or create a service file with dlab init.',
    '请检查路径，或用 dlab init 创建服务文件。',
  );
  return parseApp(root, await readJsonSource(root, file, next));
}
