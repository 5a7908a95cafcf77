/** Expands paths from settings, options and environment variables. These paths have not been expanded by a shell. */
import { existsSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import type { Settings } from '../../protocol/settings.ts';
import { HumanError } from '../../text/errors.ts';
import { type Text, text } from '../../text/text.ts';

/** Removes the quotes that "Copy as path" adds on Windows, and replaces a leading `~` with the home folder. */
export function expandHome(path: string): string {
  const unquoted = path.replace(/^"(.*)"$/, '$1');
  return /^~(?:$|[/\\])/.test(unquoted) ? join(homedir(), ...unquoted.slice(1).split(/[/\\]/)) : unquoted;
}

/** Matches a VS Code variable anywhere in a path, or a shell variable (`$HOME`, `%TEMP%`) at the start of a path. */
const variable = /\$\{(?:env:)?([^{}]+)\}|^\$(\w+)(?=$|[/\\])|^%(\w+)%(?=$|[/\\])/g;

/**
 * Expands `~` and variables. A relative path stays relative.
 * @param name the name of the setting or option, for error messages
 * @param workspace the value of the `workspaceFolder` variable
 * @throws HumanError 'bad-path' if the path would resolve to an unintended location.
 */
export function userPath(typed: string, name: string, workspace: string = process.cwd()): string {
  const invalid = (reason: Text, next: Text): HumanError => {
    const shown = JSON.stringify(typed);
    return new HumanError(
      'bad-path',
      text(`The path ${shown} in ${name} ${reason.en}.`, `${name} 中的路径 ${shown} ${reason['zh-cn']}。`),
      next,
    );
  };
  const useSlashes = text(
    'A single backslash starts an escape sequence in JSON and in most shells. Write D:/temp/runs or D:\\\\temp\\\\runs.',
    '在 JSON 和多数 shell 中，单个反斜杠表示转义。请写成 D:/temp/runs 或 D:\\\\temp\\\\runs。',
  );
  const useFullPath = text('Use the full path on this machine.', '请填写本机上的完整路径。');

  if (/\p{Cc}/u.test(typed)) throw invalid(text('contains a control character', '含有控制字符'), useSlashes);
  // Skip expansion if the path refers to an existing file. Folder paths are always expanded, because a folder literally
  // named `$HOME` was probably created by mistake.
  if (expandHome(typed) === typed && existsSync(typed) && statSync(typed).isFile()) return typed;
  const values = new Map(Object.entries({ workspaceFolder: workspace, userHome: homedir() }));
  const path = expandHome(typed.trim()).replace(variable, (written, braces, dollar, percent) => {
    const key: string = braces ?? dollar ?? percent;
    const value = values.get(key) ?? process.env[key];
    if (typeof value === 'string' && value !== '') return value;
    throw invalid(text(`uses ${written}, which is not defined`, `使用了未定义的变量 ${written}`), useFullPath);
  });
  if (/^[a-z]:[^/\\]/i.test(path)) throw invalid(text('has no slash after the drive', '在盘符后缺少斜杠'), useSlashes);
  if (process.platform !== 'win32' && /^(?:[a-z]:[/\\]|\\\\)/i.test(path))
    throw invalid(
      text('is a Windows path, but this is not Windows', '是 Windows 路径，但当前系统不是 Windows'),
      useFullPath,
    );
  if (/^~[^/\\]+[/\\]/.test(path))
    throw invalid(text('starts with ~user, which is not supported', '以 ~用户名 开头，不支持这种写法'), useFullPath);
  return path;
}

/**
 * Returns the settings with the history folder resolved to an absolute path.
 * @throws HumanError 'bad-path' if the path is invalid.
 */
export function withResolvedPaths(settings: Settings, workspace: string): Settings {
  const typed = settings.historyFolder;
  const folder = typed.trim() && resolve(workspace, userPath(typed, 'distributedLab.historyFolder', workspace));
  return { ...settings, historyFolder: folder };
}
