/** Tests that an observer reconnects after losing its connection, and reports the changes that it missed. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { ObservedState } from '../../../src/servers/core/admin.ts';
import { observeWithReconnect } from '../../../src/servers/core/reconnecting-observer.ts';

describe('a reconnecting observer', () => {
  /** The server's data, or undefined while the server is unreachable. */
  let data: Record<string, string> | undefined;
  let open: { close: () => void }[];
  let reported: string[];
  let tried: EventTarget;
  const onState = ({ key, value, cause }: ObservedState): void => void reported.push(`${key}=${value} ${cause}`);

  const observe = () =>
    observeWithReconnect(async (report, onBroken) => {
      tried.dispatchEvent(new Event('try'));
      if (!data) throw new Error('no response');
      const look = async (): Promise<void> => {
        for (const [key, value] of Object.entries(data ?? {})) report({ key, value, left: null, cause: 'seen' });
      };
      await look();
      const connection = { close: onBroken };
      open.push(connection);
      return {
        refresh: look,
        close: async () => {
          const i = open.indexOf(connection);
          if (i < 0) return;
          open.splice(i, 1);
          onBroken();
        },
      };
    }, onState);

  /** Closes every connection, as a leader does when it steps down. */
  function disconnect(): void {
    for (const { close } of open.splice(0)) close();
  }

  beforeEach(() => {
    data = { a: '1', b: '1' };
    open = [];
    reported = [];
    tried = new EventTarget();
  });

  it('reports the current and deleted keys after reconnecting', async () => {
    const observation = await observe();
    reported = [];
    data = undefined;
    disconnect();
    await once(tried, 'try');
    data = { b: '2' };
    await observation.refresh();
    assert.deepEqual(reported, ['b=2 seen', 'a=null seen', 'b=2 seen']);
    assert.equal(open.length, 1);
    reported = [];
    disconnect();
    await observation.refresh();
    assert.deepEqual(reported, ['b=2 seen', 'b=2 seen']);
    await observation.close();
  });

  it('stays closed, even if it is closed while reconnecting', async () => {
    const observation = await observe();
    await observation.close();
    assert.equal(open.length, 0);
    const second = await observe();
    data = undefined;
    disconnect();
    await once(tried, 'try');
    const closed = second.close();
    data = {};
    await closed;
    assert.equal(open.length, 0);
  });

  it('fails if the first connection fails', async () => {
    data = undefined;
    await assert.rejects(observe(), /no response/);
  });
});
