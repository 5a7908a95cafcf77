/** Chooses the Python interpreter for learners' programs and Python libraries. */
import { constants } from 'node:fs';
import { access, stat } from 'node:fs/promises';
import { basename, dirname, join, posix, resolve, sep, win32 } from 'node:path';
import { outputOf } from '../../common/platform/executables/find-executable.ts';
import { toolchainHint } from '../../common/platform/executables/toolchains.ts';
import { userPath } from '../../common/platform/files/user-path.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { folderName } from '../../common/workspace/exercise-paths.ts';

export interface PythonChoice {
  /** `distributedLab.pythonPath`: an interpreter, a virtual environment or a command on the PATH. */
  readonly setting?: string | undefined;
  /** The interpreter or environment that is selected in the editor's Python extension. */
  readonly selected?: string | undefined;
  /** A trusted folder that may hold a virtual environment. The default is the working directory. */
  readonly workspace?: string | undefined;
}

const settingName = 'distributedLab.pythonPath';

/**
 * Returns the executables that a path may refer to: the path itself, or the interpreter of a venv or conda environment.
 */
export function interpretersAt(path: string, platform: NodeJS.Platform = process.platform): string[] {
  return platform === 'win32'
    ? [path, `${path}.exe`, win32.join(path, 'Scripts', 'python.exe'), win32.join(path, 'python.exe')]
    : [path, posix.join(path, 'bin', 'python3'), posix.join(path, 'bin', 'python')];
}

/** Returns the possible locations of Python, or of the given command, on the PATH. */
export function interpretersOnPath(
  command?: string,
  path: string = process.env.PATH ?? '',
  platform: NodeJS.Platform = process.platform,
): string[] {
  const isWindows = platform === 'win32';
  const paths = isWindows ? win32 : posix;
  const names = command ? [command] : isWindows ? ['python', 'py'] : ['python3', 'python'];
  const folders = path.split(paths.delimiter).filter((folder) => folder !== '');
  const all = names.flatMap((name) =>
    folders.map((folder) => paths.resolve(folder, isWindows ? name.replace(/(\.exe)?$/i, '.exe') : name)),
  );
  return all.sort((a, b) => Number(isStoreAlias(a)) - Number(isStoreAlias(b)));
}

/**
 * Returns whether a path is a Microsoft Store alias. If Python was not installed from the Store, running the alias only
 * offers to install Python.
 */
const isStoreAlias = (path: string): boolean => /\\WindowsApps\\[^\\]+\.exe$/i.test(path);

/**
 * Returns the file's ancestor folders, up to the workspace root. Folders above the workspace, such as /tmp, are
 * excluded because they may belong to another user.
 */
function projectFolders(workspace: string, file: string | undefined): string[] {
  if (file === undefined) return [workspace];
  const folders = [dirname(file)];
  for (let folder = dirname(file); folder.startsWith(workspace + sep); folder = dirname(folder))
    folders.push(dirname(folder));
  if (basename(dirname(file)) === folderName) folders.push(dirname(dirname(file)));
  return [...folders, workspace];
}

async function executables(paths: readonly string[]): Promise<string[]> {
  const found: string[] = [];
  for (const path of new Set(paths)) {
    const isExecutable = await access(path, constants.X_OK)
      .then(async () => isStoreAlias(path) || (await stat(path)).isFile())
      .catch(() => false);
    if (isExecutable) found.push(path);
  }
  return found;
}

/**
 * Returns all interpreters in order of preference. Symbolic links are not resolved, because Python detects a virtual
 * environment from the link's location.
 */
async function interpreters(
  { setting, selected, workspace = process.cwd() }: PythonChoice,
  file?: string,
): Promise<[string, ...string[]]> {
  const named = (path: string): string[] => [
    ...(basename(path) === path ? interpretersOnPath(path) : []),
    ...interpretersAt(resolve(workspace, path)),
  ];
  const configured = setting?.trim() ? await executables(named(userPath(setting, settingName, workspace))) : undefined;
  if (configured?.length === 0) {
    throw new HumanError(
      'bad-setting',
      text(
        `The setting ${settingName} is '${setting}', but there is no Python interpreter there.`,
        `设置项 ${settingName} 的值是 '${setting}'，但那里没有 Python 解释器。`,
      ),
      text(
        'Enter the path of an interpreter or a virtual environment, or clear the setting.',
        '请填写解释器或虚拟环境的路径，或清空该设置。',
      ),
    );
  }
  const environments = projectFolders(workspace, file).flatMap((folder) => [
    join(folder, '.venv'),
    join(folder, 'venv'),
  ]);
  // The Python extension reports a bare 'python' when nothing is selected.
  const chosen = [selected === 'python' ? undefined : selected, process.env.VIRTUAL_ENV, ...environments];
  const [first, ...rest] = await executables([
    ...(configured ?? []),
    ...chosen.flatMap((path) => (path ? named(path) : [])),
    ...interpretersOnPath(),
  ]);
  if (first) return [first, ...rest];
  const hint = toolchainHint('python');
  throw new HumanError(
    'no-builder',
    text('Python was not found in a virtual environment or on the PATH.', '在虚拟环境和 PATH 中都没有找到 Python。'),
    text(
      `If you have Python, set ${settingName} to it. ${hint.en}`,
      `如果已安装 Python，请把 ${settingName} 指向它。${hint['zh-cn']}`,
    ),
  );
}

/**
 * Finds a Python interpreter by checking these sources in order:
 * 1. The `distributedLab.pythonPath` setting.
 * 2. The interpreter selected in the editor.
 * 3. The active virtual environment.
 * 4. The nearest `.venv` or `venv` folder.
 * 5. The PATH.
 * @throws HumanError 'bad-setting', 'bad-path' or 'no-builder'
 */
export async function findPython(choice: PythonChoice, file: string): Promise<string> {
  return (await interpreters(choice, file))[0];
}

/** Like {@link findPython}, but prefers an interpreter that has pip. Environments created by uv do not include pip. */
export async function findPythonWithPip(choice: PythonChoice): Promise<string> {
  const all = await interpreters(choice);
  // The probe must not import a pip.py from the working directory.
  const probe = 'import sys; sys.path[:] = filter(None, sys.path); import pip; print(pip.__version__)';
  for (const python of all) if (await outputOf(python, ['-c', probe], 30_000)) return python;
  return all[0];
}
