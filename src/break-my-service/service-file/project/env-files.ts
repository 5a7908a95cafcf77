/** Reads a project's `.env` files, and infers from its commands and source code how they are loaded. */
import { posix } from 'node:path';
import { parseEnv } from 'node:util';
import { mentions, type ProjectFiles, withoutComments } from './project-files.ts';
import type { Lookup, Setting } from './settings.ts';

export interface EnvFile {
  readonly path: string;
  readonly settings: readonly Setting[];
}

const envFile = /(?:^|\/)(?:\.env(?:[.-][\w.-]+)?|[\w-]+\.env)$/;
const template = /[./-](?:example|sample|template|tpl|dist)(?:\.env)?$|^(?:example|sample|template)\.env$/;
const modeVariables = ['NODE_ENV', 'APP_ENV', 'RAILS_ENV', 'FLASK_ENV', 'ENV', 'ENVIRONMENT'];
/** Ways to load a file that replace variables which are already set. */
const overridingLoaders = [
  /(?:dotenv\w*(?:['"]\))?(?:\.config)?|\bconfig|read_env)\s*\((?:[^()]|\([^()]*\)){0,300}?\b(?:override|overwrite)\s*[:=]\s*[Tt]rue[^()]{0,200}/g,
  /dotenv\.overload\b.*/gi,
  /(?:Object\.assign\(\s*process\.env\s*,|os\.environ\.update\()\s*(?:dotenv|parse).*/g,
  /(?:^|[\s;&'"])(?:source|\.) +\S*\.env\b\S*|export \$\(.*\.env\b\S*/gm,
  /(?:\benv-cmd\b|\bdotenv\b.* (?:-o|--overload|--override|run(?= --))\b|dotenv_config_override=true)(?!.*--no-override).*/gi,
];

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

export const modeOf = (lookup: Lookup): string => modeVariables.map(lookup).find(Boolean) ?? 'development';

export function isLoaded({ path }: EnvFile, files: ProjectFiles, mode: string): boolean {
  const { dir, base } = posix.parse(path);
  const isUsual = ['.env', `.env.${mode}`].includes(base.replace(/\.local$/, ''));
  if (mentions(files.commands, path) || (isUsual && (dir === '' || mentions(files.commands, dir)))) return true;
  // Code that reads the mode probably chooses among several files.
  return files.sources.some((source) => mentions(source, path) && !/_ENV\b/.test(source));
}

/** Returns whether a file's values replace those in the environment. */
export function isOverriding({ path }: EnvFile, files: ProjectFiles): boolean {
  return [files.commands, ...files.sources.filter((source) => /dotenv|\.env\b|read_env/i.test(source))]
    .map(withoutComments)
    .flatMap((code) => overridingLoaders.flatMap((loader) => code.match(loader) ?? []))
    .some((call) => !/(?<!process)\.env\b/.test(call) || mentions(call, posix.basename(path)));
}
