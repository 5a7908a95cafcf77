/** Prevents exercise and progress files from being written outside the workspace through symbolic links. */
import { lstat, realpath } from 'node:fs/promises';
import { dirname, isAbsolute, relative, sep } from 'node:path';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';

/**
 * Checks that a path, which need not exist yet, is inside a folder after all symbolic links are resolved.
 * @throws HumanError 'outside-workspace' if the path is outside the folder or contains a broken link.
 */
export async function checkInside(folder: string, path: string): Promise<void> {
  const root = await realpath(folder);
  for (let at = path; ; at = dirname(at)) {
    const exists = await lstat(at).catch(absent);
    if (!exists) continue;
    const real = await realpath(at).catch(absent);
    if (!real) throw outside(at, text('a path that does not exist', '一个不存在的位置'));
    if (!isWithin(root, real)) throw outside(at, text(real, real));
    return;
  }
}

function isWithin(root: string, path: string): boolean {
  const relativePath = relative(root, path);
  return relativePath !== '..' && !relativePath.startsWith(`..${sep}`) && !isAbsolute(relativePath);
}

function absent(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT' && error.code !== 'ENOTDIR') throw error;
}

function outside(path: string, where: { en: string; 'zh-cn': string }): HumanError {
  return new HumanError(
    'outside-workspace',
    text(
      `${path} is a symbolic link that points outside the workspace, to ${where.en}.`,
      `${path} 是一个链接，指向工作区之外：${where['zh-cn']}。`,
    ),
    text(
      'Your code must be in a regular file inside the workspace. Remove the link, then open the exercise again.',
      '你的代码必须是工作区里真实存在的文件：请删除这个链接，再重新打开练习。',
    ),
  );
}
