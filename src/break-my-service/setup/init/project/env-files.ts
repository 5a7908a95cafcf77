/** Reads a project's `.env` files. */
import { posix } from 'node:path';
import { parseEnv } from 'node:util';
import type { ProjectFiles } from './project-files.ts';
import type { Setting } from './settings.ts';

export interface EnvFile {
  readonly path: string;
  readonly settings: readonly Setting[];
}

const envFile = /(?:^|\/)(?:\.env(?:[.-][\w.-]+)?|[\w-]+\.env)$/;
const template = /[./-](?:example|sample|template|tpl|dist)(?:\.env)?$|^(?:example|sample|template)\.env$/;

/** Each line is parsed alone, so that a malformed line cannot hide the next one. */
export function parseEnvFile(path: string, content: string): Setting[] {
  return content
    .split('\n')
    .flatMap((line, i) =>
      Object.entries(/^\s*(?:export\s+)?[\w.-]+\s*=/.test(line) ? parseEnv(`${line.trim()}\n`) : {}).map(
        ([name, value = '']) => ({ name: name.trim(), value, place: `${path}:${i + 1}` }),
      ),
    );
}

/** Includes a file outside the project if a command names it. */
export function envFilesOf(files: ProjectFiles): EnvFile[] {
  const named = files.commands.split(/[\s="']+/).map((word) => posix.normalize(word));
  return [...new Set([...files.paths, ...named])]
    .filter((path) => envFile.test(path) && (!template.test(path) || named.includes(path)))
    .map((path) => ({ path, settings: parseEnvFile(path, files.read(path)) }));
}
