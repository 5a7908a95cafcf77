/** An observation is begun again when its connection breaks, and tells what it has missed. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { ObservedState } from '../../../src/servers/core/admin.ts';
import { observeWithReconnect } from '../../../src/servers/core/reconnecting-observer.ts';

describe('a lasting observation', () => {
  /** What is on the server; undefined: it does not answer. */
  let there: Record<string, string> | undefined;
  let open: { close: () => void }[];
  let told: string[];
  let tried: EventTarget;
  const saw = ({ key, value, cause }: ObservedState): void => void told.push(`${key}=${value} ${cause}`);

  const observe = () =>
    observeWithReconnect(async (tell, onBroken) => {
      tried.dispatchEvent(new Event('try'));
      if (!there) throw new Error('no answer');
      const look = async (): Promise<void> => {
        for (const [key, value] of Object.entries(there ?? {})) tell({ key, value, left: null, cause: 'seen' });
      };
      await look();
      const connection = { close: onBroken };
      open.push(connection);
      return {
        look,
        close: async () => {
          const i = open.indexOf(connection);
          if (i < 0) return;
          open.splice(i, 1);
          onBroken();
        },
      };
    }, saw);

  /** As a server does that steps down. */
  function hangUp(): void {
    for (const { close } of open.splice(0)) close();
  }

  beforeEach(() => {
    there = { a: '1', b: '1' };
    open = [];
    told = [];
    tried = new EventTarget();
  });

  it('is begun again, and tells what is there then and what has gone', async () => {
    const observation = await observe();
    told = [];
    there = undefined;
    hangUp();
    await once(tried, 'try');
    there = { b: '2' };
    await observation.look();
    assert.deepEqual(told, ['b=2 seen', 'a=null seen', 'b=2 seen']);
    assert.equal(open.length, 1);
    told = [];
    hangUp();
    await observation.look();
    assert.deepEqual(told, ['b=2 seen', 'b=2 seen']);
    await observation.close();
  });

  it('stays closed, also when that comes while it is being begun again', async () => {
    const observation = await observe();
    await observation.close();
    assert.equal(open.length, 0);
    const second = await observe();
    there = undefined;
    hangUp();
    await once(tried, 'try');
    const closed = second.close();
    there = {};
    await closed;
    assert.equal(open.length, 0);
  });

  it('fails when it cannot be begun at all', async () => {
    there = undefined;
    await assert.rejects(observe(), /no answer/);
  });
});
