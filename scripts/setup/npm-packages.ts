/** Packages of npm in a folder of the cache. */
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onExit } from './cleanup-on-exit.ts';
import type { Detail } from './progress.ts';
import { run } from './run-command.ts';

/** Has `fill` fill a folder beside its place, which is then moved there, so that what is there is whole. */
export async function makeFolder(folder: string, fill: (dir: string) => Promise<void>): Promise<void> {
  mkdirSync(join(folder, '..'), { recursive: true });
  const dir = mkdtempSync(`${folder}-`);
  const forget = onExit(() => rmSync(dir, { recursive: true, force: true }));
  writeFileSync(join(dir, 'package.json'), '{ "private": true }\n');
  await fill(dir);
  if (!existsSync(folder)) renameSync(dir, folder);
  await forget();
}

/**
 * Runs npm in a folder.
 * @param env for what is compiled
 * @throws CommandFailed with npm's last lines
 */
export function npm(
  folder: string,
  args: readonly string[],
  detail: Detail,
  env: NodeJS.ProcessEnv = {},
): Promise<string> {
  const program = process.env.npm_execpath;
  const all = [...args, '--no-audit', '--no-fund', '--loglevel=warn'];
  return run(program ? process.execPath : 'npm', program ? [program, ...all] : all, {
    cwd: folder,
    line: detail,
    limit: 30 * 60_000,
    env: {
      npm_config_dangerously_allow_all_scripts: 'true',
      // `npm start` hands these on: its own Node, which a package takes for the one it is installed with, and its folder.
      npm_config_user_agent: undefined,
      npm_config_local_prefix: undefined,
      ...env,
    },
  });
}
