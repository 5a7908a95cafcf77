/**
 * Saves each workspace's sandbox ports and passwords so that they stay the same across restarts. Each server has its
 * own file in the cache folder.
 */
import { createHash, randomBytes } from 'node:crypto';
import { mkdir, readFile, realpath } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import * as v from 'valibot';
import { cacheFolder } from '../../common/platform/files/cache-folder.ts';
import { replaceFile } from '../../common/platform/files/write-atomically.ts';
import { freePort } from '../../common/platform/free-port.ts';
import type { SandboxKind } from '../../common/protocol/inspector/records.ts';
import { type Text, text } from '../../common/text/text.ts';

const accessSchema = v.object({
  port: v.pipe(v.number(), v.integer(), v.minValue(1024), v.maxValue(65_535)),
  /** These characters need no quoting in a URL, a shell, an SQL string or a server's configuration file. */
  password: v.pipe(v.string(), v.regex(/^[A-Za-z0-9]{16,64}$/)),
});
export type Access = v.InferOutput<typeof accessSchema>;

export async function accessFile(workspace: string, kind: SandboxKind): Promise<string> {
  const path = await realpath(workspace).catch(() => workspace);
  const digest = createHash('sha256').update(path).digest('hex').slice(0, 24);
  return join(cacheFolder(), 'sandboxes', `${digest}-${kind}.json`);
}

/**
 * Returns a server's saved port and password, generating them if necessary. New values are saved only if a workspace is
 * specified.
 */
export async function accessFor(
  workspace: string | undefined,
  kind: SandboxKind,
  notify: (notice: Text) => void,
): Promise<Access> {
  if (workspace === undefined) return newAccess();
  const file = await accessFile(workspace, kind);
  const content = await readFile(file, 'utf8').catch(() => undefined);
  if (content !== undefined) {
    try {
      return v.parse(accessSchema, JSON.parse(content));
    } catch {
      notify(
        text(
          `${file} was damaged, so ${kind} has a new port and password. Update any URLs that you copied.`,
          `${file} 已损坏，${kind} 改用了新的端口和密码。请更新之前复制的 URL。`,
        ),
      );
    }
  }
  const access = await newAccess();
  await save(file, access).catch(({ code }: NodeJS.ErrnoException) =>
    notify(
      text(
        `Cannot write ${file} (${code}), so the port and password of ${kind} will change at the next start.`,
        `无法写入 ${file}（${code}），下次启动时 ${kind} 的端口和密码会改变。`,
      ),
    ),
  );
  return access;
}

async function newAccess(): Promise<Access> {
  return { port: await freePort(), password: randomBytes(16).toString('hex') };
}

async function save(file: string, access: Access): Promise<void> {
  await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  await replaceFile(file, `${JSON.stringify(access)}\n`, 0o600);
}
