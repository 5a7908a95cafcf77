import assert from 'node:assert/strict';
import { pathToFileURL } from 'node:url';
import fc from 'fast-check';
import { clientFrames, clientSourceLine } from '../../../../src/common/platform/node/stack-trace.ts';
import { withWindowsPaths } from '../../../support/simulated-windows.ts';

const labs = '/ext/dist/labs';

function of(...frames: string[]): string | undefined {
  const line = clientSourceLine(['Error: no', ...frames.map((frame) => `    at ${frame}`)].join('\n'), labs);
  return line && `${line.file}:${line.line}`;
}

describe('the source line of a stack trace @posix', () => {
  it("is the first frame in the client's own code", () => {
    assert.equal(of('fn (file:///ext/dist/labs/redis-lock/naive.ts:9:3)'), 'redis-lock/naive.ts:9');
    assert.equal(of('async file:///ext/dist/patterns/redis-lock.ts:70:8'), '../patterns/redis-lock.ts:70');
    assert.equal(of('async Object.acquire (/home/me/my work/lock.ts:5:1)'), '/home/me/my work/lock.ts:5');
  });

  it('skips frames in the extension, in packages and in Node', () => {
    const others = [
      'new Promise (<anonymous>)',
      'connect (file:///ext/dist/client.mjs:40:2)',
      'Redis.set (/home/me/node_modules/ioredis/built/Redis.js:10:1)',
      'process.processTicksAndRejections (node:internal/process/task_queues:104:5)',
      'node:internal/process/task_queues:104:5',
    ];
    assert.equal(of(...others), undefined);
    assert.equal(of(...others, '/home/me/lock.ts:7:9'), '/home/me/lock.ts:7');
  });

  it('is the caller of evaluated code, or the place of a syntax error, but never a path in a message', () => {
    assert.equal(of('eval (eval at f (/me/a.js:1:2), <anonymous>:3:4)', 'f (/me/a.js:1:2)'), '/me/a.js:1');
    assert.deepEqual(clientSourceLine('/lab (1)/a.js:4\nif (\n', labs), { file: '/lab (1)/a.js', line: 4 });
    assert.equal(clientSourceLine('Error: no node /locks/order:7', labs), undefined);
  });

  const folder = fc.oneof(
    fc.constantFrom('lab (1)', 'Program Files (x86)', 'a b', '实验（二）', ':-)', 'x (', ' (', 'at async'),
    fc.stringMatching(/^[a-z()[\] %#'实验]{1,8}$/),
  );
  const frame = fc.record({
    folders: fc.array(folder, { maxLength: 4 }),
    line: fc.integer({ min: 1, max: 99_999 }),
    prefix: fc.constantFrom('', 'async '),
    name: fc.constantFrom('', 'acquire', 'Lock.release', 'new Lock', '退款'),
  });

  /** @param write returns a file's location in a stack trace, and its path in a history */
  function checkFolders(write: (segments: string[]) => readonly [string, string], root = labs): void {
    const property = fc.property(frame, ({ folders, line, prefix, name }) => {
      const [location, file] = write([...folders, 'lock.ts']);
      const place = `${location}:${line}:5`;
      const stack = `Error\n    at ${prefix}${name ? `${name} (${place})` : place}`;
      assert.deepEqual(clientFrames(stack, root), [{ file, line, ...(name && { name }) }]);
    });
    fc.assert(property, { seed: 1, numRuns: 300 });
  }

  it('is found in any folder, as a path or a file URL', () => {
    const pathOf = (segments: string[]): string => `/me/${segments.join('/')}`;
    checkFolders((segments) => [pathOf(segments), pathOf(segments)]);
    checkFolders((segments) => [pathToFileURL(pathOf(segments)).href, pathOf(segments)]);
  });

  it('is found on any drive or network share of Windows', () =>
    withWindowsPaths(() => {
      for (const root of ['C:', 'd:', '\\\\server\\share']) {
        checkFolders((segments) => {
          const path = [root, ...segments].join('\\');
          return [path, path.replaceAll('\\', '/')];
        }, 'c:\\ext\\dist\\labs');
      }
    }));
});
