/** Lints Python with Ruff and type-checks it with mypy. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { root } from '../setup/project-paths.ts';
import { type Check, type Problem, runTool } from './check.ts';
import { checkInProject } from './exercise-project.ts';
import { isFrame, isLabCode } from './source-files.ts';
import { installPythonTools, python } from './tools.ts';

export const ruff: Check = async (files, { repository }) => {
  const program = join(await installPythonTools(), 'bin', 'ruff');
  const options = ['--config', join(root, 'ruff.toml'), '--no-cache', '--output-format', 'concise', ...files];
  const where = { cwd: repository, env: { NO_COLOR: '1', FORCE_COLOR: undefined } };
  return [
    ...(await runTool(program, ['check', ...options], where)),
    ...(await runTool(program, ['format', '--check', ...options], where)),
  ];
};

export const mypy: Check = async (files, context) => {
  const tools = await installPythonTools();
  const options = ['--config-file', join(root, 'mypy.ini'), '--cache-dir', join(tools, 'cache'), '--no-color-output'];
  const checkFolder = (cwd: string, args: readonly string[]): Promise<Problem[]> =>
    runTool(python, ['-m', 'mypy', ...options, '--follow-imports=silent', ...args], {
      cwd,
      env: { PYTHONPATH: tools },
    });

  const problems: Problem[] = [];
  for (const file of files.filter(isLabCode)) {
    const { located, elsewhere } = await checkInProject(file, context, (folder, target) =>
      checkFolder(folder, [join(folder, target)]),
    );
    // A frame shares lab.py with exempt frames, which have no annotations.
    problems.push(...located, ...(isFrame(file) ? [] : elsewhere));
  }
  const modules = files.filter((file) => !isLabCode(file));
  // Check each program separately, because modules of different programs can have the same name.
  for (const [folder, group] of Map.groupBy(modules, (file) => importRoot(context.repository, dirname(file)))) {
    const version = `${folder}/`.startsWith('src/servers/driver-hooks/python/') ? ['--python-version=3.8'] : [];
    const args = [...version, ...group.map((file) => join(context.repository, file))];
    problems.push(...(await checkFolder(context.repository, args)));
  }
  return problems;
};

/** Returns the nearest folder that is not a package. */
function importRoot(repository: string, folder: string): string {
  return existsSync(join(repository, folder, '__init__.py')) ? importRoot(repository, dirname(folder)) : folder;
}
