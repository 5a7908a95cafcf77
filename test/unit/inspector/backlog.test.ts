import assert from 'node:assert/strict';
import { Backlog, backlogLimits } from '../../../src/inspector/backlog.ts';
import { Inspector } from '../../../src/inspector/inspector.ts';

describe('the backlog of traffic', () => {
  it('runs work in order and at its own time before it tells anyone else the time', () => {
    let time = 0;
    const backlog = new Backlog(() => ++time);
    const seen: string[] = [];
    for (const name of ['a', 'b']) backlog.add(() => seen.push(`${name} at ${backlog.now()}`), 1);
    assert.equal(seen.length, 0);
    assert.equal(backlog.now(), 3);
    backlog.run();
    assert.deepEqual(seen, ['a at 1', 'b at 2']);
  });

  it('runs work that other work adds after that work', () => {
    const backlog = new Backlog(() => 0);
    const seen: string[] = [];
    backlog.add(() => {
      backlog.add(() => seen.push('inner'), backlogLimits.bytes);
      seen.push('outer');
    }, 1);
    backlog.run();
    assert.deepEqual(seen, ['outer', 'inner']);
  });

  it('runs each batch when it is full, or else after a delay', async () => {
    const backlog = new Backlog(() => 0);
    let count = 0;
    for (const batches of [1, 2]) {
      backlog.add(() => count++, backlogLimits.bytes - 1);
      assert.equal(count, 3 * batches - 3);
      backlog.add(() => count++, 1);
      assert.equal(count, 3 * batches - 1);
      await new Promise((resolve) => backlog.add(() => resolve(count++), 1));
    }
  });

  const readers: Record<string, (inspector: Inspector) => unknown> = {
    'a snapshot': (inspector) => inspector.snapshot(),
    'a final report': (inspector) => inspector.flush(),
    'a fault': (inspector) => inspector.recordFault('restart', 'redis', 'begin'),
    'a sample': (inspector) => inspector.sample('db', { kind: 'redis' } as never, { from: 0, to: 0 }),
  };
  for (const [name, read] of Object.entries(readers)) {
    it(`is empty after ${name}`, () => {
      const inspector = new Inspector({ mode: 'sandbox', runtime: '', patterns: { lockKeys: [], ignoreKeys: [] } });
      let hasRun = false;
      inspector.backlog.add(() => (hasRun = true), 1);
      read(inspector);
      assert.ok(hasRun);
      inspector.close();
    });
  }
});
