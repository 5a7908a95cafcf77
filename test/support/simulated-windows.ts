/** Imitates the paths and the file sharing of Windows for the modules in this process. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import path from 'node:path';

/** Replaces the named exports of a built-in module during `work`. Node itself keeps using the real ones. */
async function withExports<M extends object, T>(module: M, exports: Partial<M>, work: () => T): Promise<Awaited<T>> {
  const real = Object.fromEntries(Object.keys(exports).map((name) => [name, Reflect.get(module, name)]));
  Object.assign(module, exports);
  syncBuiltinESMExports();
  Object.assign(module, real);
  try {
    return await work();
  } finally {
    syncBuiltinESMExports();
  }
}

export function withWindowsPaths<T>(work: () => T): Promise<Awaited<T>> {
  return withExports(path, path.win32, work);
}

/** Makes `unlinkSync` refuse a segment of hook records that its writer has open. It needs Linux's /proc. */
export function withWindowsFileSharing<T>(work: () => T): Promise<Awaited<T>> {
  const unlinkSync = (file: fs.PathLike): void => {
    const descriptors = `/proc/${/"pid":(\d+)/.exec(fs.readFileSync(file, 'utf8'))?.[1]}/fd`;
    if (isOpenIn(descriptors, fs.realpathSync(file))) throw Object.assign(new Error('In use.'), { code: 'EBUSY' });
    fs.unlinkSync(file);
  };
  return withExports(fs, { unlinkSync }, work);
}

function isOpenIn(descriptors: string, file: string): boolean {
  return fs.globSync(`${descriptors}/*`).some((descriptor) => {
    try {
      return fs.readlinkSync(descriptor) === file;
    } catch {
      // The descriptor has just been closed.
      return false;
    }
  });
}
