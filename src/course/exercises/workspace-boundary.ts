/** Keeps what is written for the learner inside the workspace: a link could lead anywhere. */
import { lstat, realpath } from 'node:fs/promises';
import { dirname, isAbsolute, relative, sep } from 'node:path';
import { HumanError } from '../../protocol/errors.ts';
import { text } from '../../protocol/text.ts';

/**
 * Checks that a path, also one that does not exist yet, is really inside a folder when all links are followed.
 * @throws HumanError 'outside-workspace' when it is not, or when a link leads nowhere
 */
export async function checkInside(folder: string, path: string): Promise<void> {
  const root = await realpath(folder);
  for (let at = path; ; at = dirname(at)) {
    const there = await lstat(at).catch(absent);
    if (!there) continue;
    const real = await realpath(at).catch(absent);
    if (!real) throw outside(at, text('a place that does not exist', '一个不存在的位置'));
    if (!isWithin(root, real)) throw outside(at, text(real, real));
    return;
  }
}

function isWithin(root: string, path: string): boolean {
  const way = relative(root, path);
  return way !== '..' && !way.startsWith(`..${sep}`) && !isAbsolute(way);
}

function absent(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT' && error.code !== 'ENOTDIR') throw error;
}

function outside(path: string, where: { en: string; 'zh-cn': string }): HumanError {
  return new HumanError(
    'outside-workspace',
    text(
      `${path} is a link that leads out of the workspace, to ${where.en}.`,
      `${path} 是一个链接，指向工作区之外：${where['zh-cn']}。`,
    ),
    text(
      'Your code has to be a real file inside the workspace: remove the link, then open the exercise again.',
      '你的代码必须是工作区里真实存在的文件：请删除这个链接，再重新打开练习。',
    ),
  );
}
