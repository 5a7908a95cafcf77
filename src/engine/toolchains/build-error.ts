/** Converts a failed build's output into an error that explains the failure. */
import { expandHome } from '../../common/platform/files/user-path.ts';
import { CompileError, HumanError } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import { compileProblems } from './compile-problems.ts';

/** Error patterns in the output of Go, javac, Maven, npm, node-gyp and pip, paired with advice for the user. The first match is used. */
const causes: readonly (readonly [RegExp, Text])[] = [
  [
    /no space left|ENOSPC/i,
    text('Free some disk space, or set DISTRIBUTED_LAB_CACHE.', '请清理磁盘空间，或设置 DISTRIBUTED_LAB_CACHE。'),
  ],
  [
    /permission denied|EACCES|read-only file system/i,
    text('Check the permissions of that file or folder.', '请检查该文件或文件夹的权限。'),
  ],
  [
    /No module named pip/,
    text(
      'Install pip (python3-pip on Debian), or set distributedLab.pythonPath to a Python that has it.',
      '请安装 pip（Debian 上是 python3-pip），或把 distributedLab.pythonPath 设为带有 pip 的 Python。',
    ),
  ],
  [
    /requires go >=|invalid go version|requires? a different Python|class file has wrong version/i,
    text('Install a newer toolchain for that language.', '请安装该语言的更新版本。'),
  ],
  [
    /dial tcp|reading http|proxyconnect|x509:|ProxyError|ConnectionError|SSLError|timed out|ECONN|ENOTFOUND|EAI_AGAIN|ETIMEDOUT|\bE40[137]\b|_CERT_|Could not transfer/,
    text('Check your network, proxy and package mirror, then retry.', '请检查网络、代理和软件包镜像，然后重试。'),
  ],
  [
    /Could not find artifact|was not found in http|No matching distribution|Invalid requirement|Non-parseable POM/,
    text("Check the project's list of dependencies.", '请检查项目的依赖列表。'),
  ],
  [/configure: error|gyp ERR! stack Error/, text('Check your C++ toolchain.', '请检查 C++ 工具链。')],
];

/**
 * Creates the error for a failed build.
 * @param name the name of the file or library that failed to build
 * @param output the build tool's output lines, with passwords removed
 * @returns a CompileError for errors in source files, otherwise HumanError 'not-built'
 */
export function buildError(name: string, program: string, output: readonly string[], exit: string): HumanError {
  const failed = (reason: string, next: Text): HumanError =>
    new HumanError('not-built', text(`Cannot build ${name}: ${reason}`, `无法构建 ${name}：${reason}`), next);
  // Redaction has shortened the home folder to '~'.
  const [problem, ...others] = compileProblems(output).map((each) => ({ ...each, file: expandHome(each.file) }));
  if (problem) return new CompileError([problem, ...others]);
  for (const [pattern, next] of causes) {
    const line = output.find((each) => pattern.test(each));
    if (line) return failed(line, next);
  }
  return failed(
    output.slice(-4).join(' ') || exit,
    text(
      `This error came from ${program}. Check its version and configuration.`,
      `该错误来自 ${program}，请检查它的版本和配置。`,
    ),
  );
}
