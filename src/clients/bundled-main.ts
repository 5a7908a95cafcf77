/**
 * Starts a client from what was packaged of it, as V8 had compiled it when a client like it had run before. Node's own cache
 * has no function in it that runs later than its file, and nearly all do.
 */
import { isAscii } from 'node:buffer';
import { createHash } from 'node:crypto';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createRequire, getCompileCacheDir } from 'node:module';
import { dirname, join } from 'node:path';
import { Script } from 'node:vm';
import type { ToClient } from '../protocol/client-messages.ts';
import type * as client from './client-process.ts';

type Code = (
  module: { exports: unknown },
  exports: unknown,
  require: (id: string) => unknown,
  file: string,
  folder: string,
) => void;

/** What is still to be kept, once most of it has run. */
const unkept: (() => void)[] = [];

process.once('message', (first: ToClient) => {
  // A client of Redis runs other functions than one of Postgres.
  const kinds = first.type === 'load' ? Object.values(first.links).map(({ kind }) => kind) : [];
  const { runClientProcess } = load('./client-code.cjs', [...new Set(kinds)].sort().join('-')) as typeof client;
  const warm = (): void => {
    for (const keepIt of unkept.splice(0)) setImmediate(keepIt);
  };
  runClientProcess({ importFile: (url) => import(url), warm });
  process.emit('message', first, undefined);
});

/**
 * Runs a bundle beside this one, and those that it requires; returns what it exports.
 * @param use clients with the same share what was compiled
 */
function load(bundle: string, use: string): unknown {
  const file = join(import.meta.dirname, bundle);
  const bytes = readFileSync(file);
  // ASCII is read faster so.
  const source = bytes.toString(isAscii(bytes) ? 'latin1' : 'utf8');
  const cache = getCompileCacheDir();
  const compiled = cache && join(cache, `${createHash('sha1').update(bytes).digest('hex')}-${use}`);
  const cachedData = compiled === undefined ? undefined : read(compiled);
  const script = new Script(`(function (module, exports, require, __filename, __dirname) {${source}\n})`, {
    filename: file,
    ...(cachedData ? { cachedData } : {}),
  });
  if (compiled !== undefined && (cachedData === undefined || script.cachedDataRejected))
    unkept.push(() => keep(compiled, script.createCachedData()));
  const module: Parameters<Code>[0] = { exports: {} };
  const ofNode = createRequire(file);
  const required = (id: string): unknown => (/^\.\/client-\w+\.cjs$/.test(id) ? load(id, use) : ofNode(id));
  (script.runInThisContext() as Code)(module, module.exports, Object.assign(required, ofNode), file, dirname(file));
  return module.exports;
}

function read(path: string): Buffer | undefined {
  try {
    return readFileSync(path);
  } catch {
    return undefined;
  }
}

/** Whole or not at all: others may read it now. */
function keep(path: string, data: Buffer): void {
  try {
    writeFileSync(`${path}.${process.pid}`, data);
    renameSync(`${path}.${process.pid}`, path);
  } catch {
    // It is compiled again then.
  }
}
