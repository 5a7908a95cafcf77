/** Installs npm packages in cache folders. */
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onExit } from './cleanup-on-exit.ts';
import type { Detail } from './progress.ts';
import { run } from './run-command.ts';

/** Creates a folder atomically: `fill` populates a temporary sibling folder, which is then renamed. */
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
 * @throws CommandFailed if npm fails.
 */
export function npm(folder: string, args: readonly string[], detail: Detail): Promise<string> {
  const program = process.env.npm_execpath;
  const all = [...args, '--no-audit', '--no-fund', '--loglevel=warn'];
  return run(program ? process.execPath : 'npm', program ? [program, ...all] : all, {
    cwd: folder,
    line: detail,
    limit: 30 * 60_000,
    env: {
      npm_config_dangerously_allow_all_scripts: 'true',
      // Unset two variables inherited from `npm start`. They would cause packages to detect the wrong Node version and
      // project folder.
      npm_config_user_agent: undefined,
      npm_config_local_prefix: undefined,
    },
  });
}
