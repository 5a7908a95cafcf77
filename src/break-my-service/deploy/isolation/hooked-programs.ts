/** Knows which programs load the hooks, and may therefore run without a fence. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, delimiter, dirname, join, resolve } from 'node:path';
import { maxBytes } from '../../../common/platform/files/size-limits.ts';
import { programName } from '../../../servers/driver-hooks/guard-channel.ts';
import { javaLaunchers } from '../../../servers/driver-hooks/java-launchers.ts';
import type { Launch } from '../processes/environment.ts';

/** esbuild has no hooks, but TypeScript runners start it only to compile. */
const runtimes = ['esbuild', 'node', 'npm', 'npx', 'yarn', 'pnpm', 'python', 'python3', 'py'];
const hookedInterpreter = /^#!.*\b(node|python[\d.]*)\b/;

function isHookedScript(path: string): boolean {
  const stats = statSync(path, { throwIfNoEntry: false });
  return Boolean(stats?.isFile() && stats.size < maxBytes.text && hookedInterpreter.test(readFileSync(path, 'latin1')));
}

/** Returns the names of the programs that a command may start: the runtimes, and the tools of the project's packages. */
export function hookedPrograms({ argv: [executable = ''], cwd, env }: Launch, hasJavaAgent: boolean): string[] {
  const tools = join(cwd, 'node_modules', '.bin');
  const scripts = (existsSync(tools) ? readdirSync(tools) : []).filter(
    (name) => name.endsWith('.cmd') || isHookedScript(join(tools, name)),
  );
  const folders = basename(executable) === executable ? (env['PATH'] ?? env['Path'] ?? '').split(delimiter) : [''];
  const path = folders
    .flatMap((folder) => ['', '.exe'].map((suffix) => resolve(cwd, folder, executable + suffix)))
    .find(existsSync);
  // On Windows, pip installs its launchers as executables.
  const isScript = path && (isHookedScript(path) || basename(dirname(path)) === 'Scripts');
  const isHooked = isScript || /^python[\d.]+$/.test(programName(executable));
  return [...runtimes, ...(hasJavaAgent ? javaLaunchers : []), ...scripts, ...(isHooked ? [executable] : [])].map(
    programName,
  );
}
