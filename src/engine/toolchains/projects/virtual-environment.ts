/** Creates a Python project's virtual environment and installs its requirements. */
import { existsSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { outputOf } from '../../../common/platform/executables/find-executable.ts';
import { toolchainHint } from '../../../common/platform/executables/toolchains.ts';
import { HumanError } from '../../../common/text/errors.ts';
import { text } from '../../../common/text/text.ts';
import { environmentFolder, environmentPython, projectLayouts } from '../../../common/workspace/exercise-projects.ts';
import { findPython } from '../find-python.ts';
import { runIn } from '../run-build-tool.ts';
import type { ProjectBuild } from './project-build.ts';

const { exercise, manifest } = projectLayouts.python;

/**
 * Returns the interpreter of the project's virtual environment. The requirements are installed again only if they have
 * changed.
 * @throws HumanError 'no-builder', 'bad-setting' or 'not-built'
 */
export async function provideEnvironment(build: ProjectBuild): Promise<string> {
  const { folder, files, report, signal } = build;
  const python = environmentPython(folder);
  /** A copy of the requirements that were last installed. */
  const record = join(folder, environmentFolder, 'installed-requirements.txt');
  if (!existsSync(python)) {
    await rm(record, { force: true });
    await createEnvironment(build);
  }
  const requirements = files.get(manifest) ?? Buffer.alloc(0);
  if ((await readFile(record).catch(() => undefined))?.equals(requirements)) return python;
  report(text(`Installing ${manifest}`, `正在安装 ${manifest}`));
  const run = runIn(folder, manifest, report, signal);
  // Installing pip is separate from creating the environment, so that it resumes after a cancellation.
  if (!(await outputOf(python, ['-I', '-m', 'pip', '--version'], 60_000))) await run(python, '-I', '-m', 'ensurepip');
  await run(python, '-I', '-m', 'pip', 'install', '--disable-pip-version-check', '--no-input', '-r', manifest);
  await writeFile(record, requirements);
  return python;
}

async function createEnvironment({ folder, python: choice, report, signal }: ProjectBuild): Promise<void> {
  const python = await findPython(choice, join(folder, exercise));
  const probe = 'import ensurepip, sys, venv; print("ok" if sys.version_info >= (3, 9) else "")';
  if (!(await outputOf(python, ['-I', '-c', probe], 60_000)).startsWith('ok')) throw unsuitable(python);
  report(text('Creating a virtual environment', '正在创建虚拟环境'));
  // The interpreter link is broken if the Python that it pointed to has been uninstalled.
  for (const name of ['python', 'python3']) await rm(join(folder, environmentFolder, 'bin', name), { force: true });
  await runIn(folder, exercise, report, signal)(python, '-I', '-m', 'venv', '--without-pip', environmentFolder);
}

function unsuitable(python: string): HumanError {
  const hint = toolchainHint('python');
  return new HumanError(
    'no-builder',
    text(
      `The exercise needs Python 3.9 or later with the venv module, but ${python} is too old or lacks that module.`,
      `练习需要带有 venv 模块的 Python 3.9 或更高版本，但 ${python} 版本过低或缺少该模块。`,
    ),
    text(
      `If you have a suitable Python, set distributedLab.pythonPath to it. ${hint.en}`,
      `如果已有符合要求的 Python，请把 distributedLab.pythonPath 指向它。${hint['zh-cn']}`,
    ),
  );
}
