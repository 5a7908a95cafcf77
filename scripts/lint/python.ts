/** Lints Python with Ruff and type-checks it with mypy. */
import { basename, dirname, join, posix } from 'node:path';
import { root } from '../setup/project-paths.ts';
import { type Check, type Problem, runTool } from './check.ts';
import { isLabCode } from './source-files.ts';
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
  const modules = files.filter((file) => !isLabCode(file));
  // Check each folder separately, because modules in different folders can have the same name.
  for (const [folder, group] of Map.groupBy(modules, (file) => dirname(file))) {
    const version = `${folder}/`.startsWith('src/driver-hooks/python/') ? ['--python-version=3.8'] : [];
    const args = [...version, ...group.map((file) => basename(file))];
    const found = await checkFolder(join(context.repository, folder), args);
    problems.push(...found.map((problem) => ({ ...problem, file: posix.join(folder, problem.file) })));
  }
  return problems;
};
