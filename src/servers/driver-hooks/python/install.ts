/** Installs the driver hooks for Python programs and adds them to PYTHONPATH. */
import { createHash } from 'node:crypto';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import { createAtomically } from '../../../common/platform/files/create-atomically.ts';
import { driverHooksFolder } from '../../../common/platform/package-paths.ts';
import { runCommand } from '../../../common/platform/processes/run-command.ts';

const pythonHooksFolder = join(driverHooksFolder, 'python', 'site');

type Sources = readonly (readonly [path: string, code: string])[];
let cachedSources: Sources | undefined;

async function readSources(): Promise<Sources> {
  const paths = (await readdir(pythonHooksFolder, { recursive: true })).filter((path) => path.endsWith('.py')).sort();
  return Promise.all(paths.map(async (path) => [path, await readFile(join(pythonHooksFolder, path), 'utf8')] as const));
}

/**
 * Copies the hooks into a subfolder of `folder` and returns that subfolder. Its name is a digest of the hooks, and it
 * is never changed or deleted, because a running program loads the hooks for a driver only when it imports the driver.
 */
export async function installPythonHooks(folder: string): Promise<string> {
  cachedSources ??= await readSources();
  const digest = createHash('sha256').update(JSON.stringify(cachedSources)).digest('hex').slice(0, 12);
  const installed = join(folder, `python-hooks-${digest}`);
  await createAtomically(installed, async (staging) => {
    for (const [path, code] of cachedSources ?? []) {
      await mkdir(dirname(join(staging, path)), { recursive: true });
      await writeFile(join(staging, path), code);
    }
  });
  return installed;
}

const compiledBy = new Set<string>();

/**
 * Writes the hooks' bytecode, once for each interpreter. A program that runs with `-B` would otherwise compile the hooks
 * at every start.
 * @throws the signal's abort reason.
 */
export async function compilePythonHooks(python: string, hooks: string, signal: AbortSignal): Promise<void> {
  if (compiledBy.has(python)) return;
  compiledBy.add(python);
  try {
    const args = ['-I', '-S', '-m', 'compileall', '-q', hooks];
    await runCommand(python, args, { signal, timeout: 30_000, windowsHide: true });
  } catch {
    // The bytecode is optional.
    signal.throwIfAborted();
  }
}

/**
 * Adds the hooks at the start of PYTHONPATH, because Python imports only the first `sitecustomize` module that it
 * finds. The hooks then import the next one.
 * @param hooks the result of {@link installPythonHooks}
 */
export function withPythonHooks(pythonPath: string | undefined, hooks: string): string {
  const others = pythonPath ? pythonPath.split(delimiter).filter((entry) => entry !== hooks) : [];
  return [hooks, ...others].join(delimiter);
}
