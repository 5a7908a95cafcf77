/**
 * Starts a client from the packaged bundle. Clients save a V8 code cache after running their code, so that similar
 * clients can start faster. Node's built-in compile cache helps very little, because it covers only the functions that
 * run while a file is loading.
 */
import { isAscii } from 'node:buffer';
import { createHash } from 'node:crypto';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createRequire, getCompileCacheDir } from 'node:module';
import { dirname, join } from 'node:path';
import { Script } from 'node:vm';
import type { ToClient } from '../../common/protocol/client-messages.ts';
import type * as client from './client-process.ts';

type Code = (
  module: { exports: unknown },
  exports: unknown,
  require: (id: string) => unknown,
  file: string,
  folder: string,
) => void;

/** Pending code cache writes, deferred until most of the code has run. */
const pendingSaves: (() => void)[] = [];

process.once('message', (first: ToClient) => {
  // Use a separate cache for each combination of server types. For example, Redis clients and Postgres clients run
  // different functions.
  const kinds = first.type === 'load' ? Object.values(first.links).map(({ kind }) => kind) : [];
  const { runClientProcess } = load('./client-code.cjs', [...new Set(kinds)].sort().join('-')) as typeof client;
  const warm = (): void => {
    for (const save of pendingSaves.splice(0)) setImmediate(save);
  };
  runClientProcess({ importFile: (url) => import(url), warm });
  process.emit('message', first, undefined);
});

/**
 * Runs a bundle in this folder, along with the bundles that it requires, and returns its exports.
 * @param cacheKey clients with the same key share a code cache
 */
function load(bundle: string, cacheKey: string): unknown {
  const file = join(import.meta.dirname, bundle);
  const bytes = readFileSync(file);
  // Decoding ASCII as Latin-1 is faster.
  const source = bytes.toString(isAscii(bytes) ? 'latin1' : 'utf8');
  const cache = getCompileCacheDir();
  const compiled = cache && join(cache, `${createHash('sha1').update(bytes).digest('hex')}-${cacheKey}`);
  const cachedData = compiled === undefined ? undefined : read(compiled);
  const script = new Script(`(function (module, exports, require, __filename, __dirname) {${source}\n})`, {
    filename: file,
    ...(cachedData ? { cachedData } : {}),
  });
  if (compiled !== undefined && (cachedData === undefined || script.cachedDataRejected))
    pendingSaves.push(() => saveCache(compiled, script.createCachedData()));
  const module: Parameters<Code>[0] = { exports: {} };
  const nodeRequire = createRequire(file);
  const required = (id: string): unknown => (/^\.\/client-\w+\.cjs$/.test(id) ? load(id, cacheKey) : nodeRequire(id));
  (script.runInThisContext() as Code)(
    module,
    module.exports,
    Object.assign(required, nodeRequire),
    file,
    dirname(file),
  );
  return module.exports;
}

function read(path: string): Buffer | undefined {
  try {
    return readFileSync(path);
  } catch {
    return undefined;
  }
}

/** Writes the file atomically, because other clients may be reading it. */
function saveCache(path: string, data: Buffer): void {
  try {
    writeFileSync(`${path}.${process.pid}`, data);
    renameSync(`${path}.${process.pid}`, path);
  } catch {
    // The cache is optional. Without it, the next client simply compiles the bundle again.
  }
}
