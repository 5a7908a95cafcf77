import assert from 'node:assert/strict';
import { clientSourceLine } from '../../../../src/common/platform/node/stack-trace.ts';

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
});
