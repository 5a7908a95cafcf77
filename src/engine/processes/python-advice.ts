import { type Text, text } from '../../common/text/text.ts';

/** Maps module names to pip package names, where the two differ. */
const packageNames: ReadonlyMap<string, string> = new Map([
  ['psycopg', '"psycopg[binary]"'],
  ['psycopg_pool', '"psycopg[binary,pool]"'],
  ['psycopg2', 'psycopg2-binary'],
  ['yaml', 'PyYAML'],
]);

/**
 * Explains how to install a missing Python module. With Homebrew or Debian Python, pip can install packages only in a
 * virtual environment (PEP 668).
 */
export function pythonInstallAdvice(module: string, platform: string): Text {
  const [topLevel = module] = module.split('.');
  const [system, virtual] =
    platform === 'win32' ? ['python', '.venv\\Scripts\\python'] : ['python3', '.venv/bin/python'];
  const create = `${system} -m venv .venv`;
  const install = `${virtual} -m pip install ${packageNames.get(topLevel) ?? topLevel}`;
  return text(
    `Install it in a virtual environment: in your workspace folder, run '${create}', then '${install}'. If you have selected or activated another Python, install it there or switch to .venv.`,
    `请把它安装到虚拟环境：在工作区文件夹中先运行 '${create}'，再运行 '${install}'。如果已选择或激活了其他 Python，请安装到那个环境，或改用 .venv。`,
  );
}
