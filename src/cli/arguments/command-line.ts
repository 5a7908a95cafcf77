/** The arguments of this process, as the user typed them. */
import { statSync } from 'node:fs';
import { delimiter, resolve } from 'node:path';
import { allKinds } from '../../common/servers/server-kinds.ts';
import { commands } from './command-definitions.ts';
import { splitAtSeparator } from './separator.ts';
import { globalOptions, type Options } from './shared-options.ts';

/** PowerShell removes the first `--` when it calls a script, such as the `dlab.ps1` that npm installs. */
export function mayLoseSeparator(
  platform: NodeJS.Platform = process.platform,
  env: NodeJS.ProcessEnv = process.env,
): boolean {
  return platform === 'win32' || env.PSModulePath !== undefined;
}

/**
 * Inserts `--` before the first argument of `dlab up` that is not a server or an option. The argument must be an
 * installed program, so that a mistyped server is still a usage error.
 */
export function restoreSeparator(
  args: readonly string[],
  platform: NodeJS.Platform,
  env: NodeJS.ProcessEnv,
): readonly string[] {
  if (!mayLoseSeparator(platform, env)) return args;
  const options: Options = { ...commands.up.options, ...globalOptions };
  const takesValue = (arg = ''): boolean => arg.startsWith('--') && options[arg.slice(2)]?.value !== undefined;
  const [name, ...words] = splitAtSeparator(args).own.flatMap((word, at) =>
    word.startsWith('-') || takesValue(args[at - 1]) ? [] : { word, at },
  );
  const first = words.find(({ word }) => !allKinds.some((kind) => kind === word.toLowerCase()));
  return name?.word === 'up' && first && isProgram(first.word, env) ? args.toSpliced(first.at, 0, '--') : args;
}

function isProgram(name: string, { PATH = '', PATHEXT = '' }: NodeJS.ProcessEnv): boolean {
  return ['.', ...PATH.replaceAll('"', '').split(delimiter)].some((folder) =>
    ['', ...PATHEXT.split(';')].some((extension) => isFile(resolve(folder, name + extension))),
  );
}

function isFile(path: string): boolean {
  try {
    return statSync(path).isFile();
  } catch {
    return false;
  }
}

export const argv: readonly string[] = restoreSeparator(process.argv.slice(2), process.platform, process.env);
