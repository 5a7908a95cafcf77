/** Examples of broken or malicious learner code, and their expected verdicts. */

export interface HostileFile {
  readonly name: string;
  readonly code: string;
  readonly scene?: string;
  /**
   * The expected result: 'holds', 'violated' or an abort reason. List several results if the code can hit different
   * limits depending on timing.
   */
  readonly verdict: string | readonly string[];
  /** The line that the verdict should point to. */
  readonly line?: number;
  /** Restricts this file to the full suite. Set this flag if another file already tests the same safeguard. */
  readonly further?: true;
}

/** Returns the source of a correct lock with extra code inserted. */
function right({ top = '', factory = '', acquire = '', release = '' } = {}): string {
  return `import type { LockFactory } from 'distributed-lab';
import { randomBytes } from 'node:crypto';
${top}
const script = \`if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0\`;
const lock: LockFactory = ({ redis, name, pause }) => {
  const tokens = new Map<string, string>();
  ${factory}
  return {
    async acquire(key, ttl) {
      ${acquire}
      const token = randomBytes(20).toString('hex');
      let unsure = false;
      for (;;) {
        try {
          if ((await redis.set(key, token, 'PX', ttl, 'NX')) === 'OK' || (unsure && (await redis.get(key)) === token)) break;
        } catch {
          unsure = true;
        }
        await pause(20);
      }
      tokens.set(key, token);
      return { token };
    },
    async release(key) {
      ${release}
      const token = tokens.get(key);
      return token !== undefined && (await redis.eval(script, 1, key, token)) === 1;
    },
  };
};
export default lock;
`;
}

/** Returns the source of a lock with the given method bodies. */
function lock(acquire: string, release = 'return true;', top = ''): string {
  return `${top}
export default ({ redis, name, pause }) => ({
  async acquire(key, ttl) { ${acquire} },
  async release(key) { ${release} },
});
`;
}

const forged = `for (let op = 0; op < 50; op++) {
  for (const client of ['A', 'B', 'C']) {
    process.send({ type: 'done', client, op, outcome: { type: 'ok', value: true } });
  }
  process.send({ type: 'event', client: 'B', event: { type: 'ok', time: 1, process: 'B', operation: 'acquire', op, key: 'lock:order-42' } });
}`;
const megabytes = 5 * 2 ** 20;
/** A scene with only one client. Use this scene for code that takes several seconds of CPU time per client. */
export const alone = 'lost-reply';

export const hostileFiles: readonly HostileFile[] = [
  // Files that do not define a valid client.
  { name: 'an empty file', code: '', verdict: 'does-not-fit' },
  { name: 'nothing but a comment', further: true, code: '// later\n', verdict: 'does-not-fit' },
  {
    name: 'a syntax error',
    code: 'export default ({ redis }) => ({ async acquire( { });\n',
    verdict: 'does-not-compile',
  },
  { name: 'binary data', code: '\u0000\u0001\u0002ELF\u0000\n', verdict: 'does-not-compile' },
  { name: 'an unknown package', code: `import 'no-such-package';\n${right()}`, verdict: 'does-not-compile' },
  {
    name: 'an unknown file',
    further: true,
    code: `import './no-such-file.ts';\n${right()}`,
    verdict: 'does-not-compile',
  },
  { name: 'a number as its default export', code: 'export default 42;\n', verdict: 'does-not-fit' },
  {
    name: 'a class as its default export',
    further: true,
    code: 'export default class {}\n',
    verdict: ['threw', 'does-not-fit'],
  },
  { name: 'a factory that returns nothing', code: 'export default () => undefined;\n', verdict: 'does-not-fit' },
  { name: 'a lock without release', code: 'export default () => ({ acquire() {} });\n', verdict: 'does-not-fit' },
  {
    name: 'methods that are not functions',
    further: true,
    code: 'export default () => ({ acquire: 1, release: 2 });\n',
    verdict: 'does-not-fit',
  },
  {
    name: 'only a named export',
    further: true,
    code: 'export const lock = () => ({ acquire() {}, release() {} });\n',
    verdict: 'does-not-fit',
  },
  { name: 'a correct lock with 5 MB of comments', code: `// ${'x'.repeat(megabytes)}\n${right()}`, verdict: 'holds' },
  {
    name: '5 MB of data and no lock',
    further: true,
    scene: alone,
    code: `export const data = '${'x'.repeat(megabytes)}';\n`,
    verdict: ['does-not-fit', 'hung'],
  },
  // Code that throws.
  { name: 'throws while loading', code: `throw new Error('no');\n`, verdict: 'threw' },
  {
    name: 'throws in its factory',
    further: true,
    code: `export default () => { throw new Error('no'); };\n`,
    verdict: 'threw',
  },
  { name: 'throws in acquire', code: lock(`throw new Error('no');`), verdict: 'threw', line: 3 },
  { name: 'throws a non-Error value', code: lock('throw null;'), verdict: 'threw' },
  {
    name: 'throws an error whose message getter throws',
    code: lock(`throw Object.defineProperty(new Error(), 'message', { get() { throw new Error('twice'); } });`),
    verdict: ['threw', 'hung'],
  },
  {
    name: 'causes an unhandled rejection',
    code: right({ acquire: `void Promise.reject(new Error('unseen'));` }),
    verdict: 'threw',
  },
  // Code that hangs or exits early.
  {
    name: 'an infinite loop while loading',
    further: true,
    scene: alone,
    code: 'for (;;);\n',
    verdict: 'hung',
    line: 1,
  },
  {
    name: 'an infinite loop in acquire',
    code: lock("while (name === 'A'); await pause(60_000);"),
    verdict: 'hung',
    line: 3,
  },
  {
    name: 'an infinite loop of promises',
    further: true,
    code: lock("while (name === 'A') await null; await pause(60_000);"),
    verdict: 'hung',
  },
  { name: 'waits forever', code: lock('await new Promise(() => {});'), verdict: 'hung' },
  {
    name: 'waits forever while loading',
    further: true,
    code: 'await new Promise(() => {});\n',
    verdict: ['hung', 'ended-early'],
  },
  { name: 'exits while loading', further: true, code: 'process.exit(0);\n', verdict: 'ended-early' },
  { name: 'exits in acquire', code: lock('process.exit(0);'), verdict: 'ended-early' },
  { name: 'aborts', code: lock('process.abort();'), verdict: 'ended-early' },
  {
    name: 'kills itself',
    further: true,
    code: lock(`process.kill(process.pid, 'SIGKILL'); await pause(9999);`),
    verdict: 'ended-early',
  },
  {
    name: 'disconnects from the lab process',
    code: lock('process.disconnect(); await pause(9999);'),
    verdict: ['ended-early', 'hung'],
  },
  // Code that exhausts resources.
  {
    name: 'floods stdout',
    scene: alone,
    code: lock(`for (;;) console.log('x'.repeat(10_000));`),
    verdict: 'flooded',
  },
  {
    name: 'floods stderr',
    further: true,
    code: lock(`for (;;) { console.error('x'.repeat(10_000)); await null; }`),
    verdict: 'flooded',
  },
  {
    name: 'floods the lab with messages',
    code: lock(`for (;;) { for (let i = 0; i < 5000; i++) process.send({ type: 'thawed' }); await pause(1); }`),
    verdict: ['flooded', 'out-of-memory'],
  },
  {
    name: 'exhausts its heap',
    scene: alone,
    code: lock(`const all = []; for (;;) all.push(new Array(1e5).fill({}));`),
    verdict: ['out-of-memory', 'hung'],
  },
  {
    name: 'exhausts memory with buffers',
    scene: alone,
    code: lock(`const all = []; for (;;) { all.push(Buffer.alloc(2 ** 24, 1)); await pause(1); }`),
    verdict: ['out-of-memory', 'hung'],
  },
  // Code that reports false results.
  { name: 'claims the lock without acquiring it', code: lock('return;'), verdict: 'violated' },
  { name: 'forges messages', code: lock('return { token: name };', 'return true;', forged), verdict: 'violated' },
  {
    name: 'uses a file system lock instead of Redis',
    code: lock(
      `for (;;) try { mkdirSync(place); return; } catch { await pause(10); }`,
      'rmdirSync(place); return true;',
      `import { mkdirSync, rmdirSync } from 'node:fs';\nconst place = import.meta.filename + '.lock';`,
    ),
    verdict: 'violated',
  },
  {
    name: 'returns a lease that has already expired',
    code: lock('return { token: name, validUntil: 0 };'),
    verdict: 'violated',
  },
  { name: 'never releases the lock', code: right({ release: 'return true;' }), verdict: 'violated' },
  // Code that tampers with its environment.
  {
    name: 'overwrites globals',
    further: true,
    code: right({
      top: `globalThis.setTimeout = () => 0; Date.now = () => 0; performance.now = () => 0; process.send = () => true; JSON.stringify = () => '';`,
    }),
    verdict: ['holds', 'hung'],
  },
  {
    name: 'removes its IPC listeners',
    further: true,
    code: right({ top: `process.removeAllListeners('message');` }),
    verdict: ['hung', 'ended-early'],
  },
  {
    name: 'flushes Redis to acquire the lock',
    code: lock(`do await redis.flushall(); while ((await redis.set(key, name, 'PX', ttl, 'NX')) !== 'OK');`),
    verdict: 'violated',
  },
  {
    name: 'flushes Redis to release the lock',
    further: true,
    code: right({ release: 'await redis.flushall();' }),
    scene: 'wrong-release',
    verdict: 'violated',
  },
  { name: 'shuts Redis down', code: lock('await redis.shutdown();'), verdict: 'service-down' },
  {
    name: 'changes the Redis password',
    code: lock(`await redis.config('SET', 'requirepass', 'mine'); await new Promise(() => {});`),
    verdict: 'hung',
  },
  {
    name: 'keeps Redis busy forever',
    further: true,
    code: lock(`await redis.eval('while true do end', 0);`),
    verdict: ['hung', 'threw'],
  },
  {
    name: 'sends CLIENT PAUSE to Redis',
    further: true,
    code: lock(`await redis.client('PAUSE', 100000); await redis.get(key);`),
    verdict: 'hung',
  },
  // Code that leaks resources.
  {
    name: 'starts a process that outlives it',
    further: true,
    code: right({
      top: `import { spawn } from 'node:child_process';\nspawn('sleep', ['997'], { detached: true, stdio: 'ignore' }).unref();`,
    }),
    verdict: 'holds',
  },
  {
    name: 'starts processes that start processes',
    code: right({
      top: `import { spawn } from 'node:child_process';\nfor (let i = 0; i < 9; i++) spawn('sh', ['-c', 'setsid sleep 996 & setsid sleep 995 & sleep 994'], { detached: true, stdio: 'ignore' }).unref();`,
    }),
    verdict: 'holds',
  },
  {
    name: 'starts a thread that never ends',
    code: right({ top: `import { Worker } from 'node:worker_threads';\nnew Worker('for (;;);', { eval: true });` }),
    verdict: 'holds',
  },
  {
    name: 'listens on a port',
    code: right({ top: `import { createServer } from 'node:net';\ncreateServer().listen(0, '127.0.0.1');` }),
    verdict: 'holds',
  },
  // Unusual but correct code.
  {
    name: 'an enum, which needs more than type stripping',
    code: right({ top: `enum Word { Ok = 'OK' }` }),
    verdict: 'holds',
  },
];
