import { randomUUID } from 'node:crypto';
import type { PostgresTools, WritingLockFactory, ZooKeeperTools } from 'distributed-lab';

const codeOf = (error: unknown): unknown => (error as { code?: unknown }).code;

const lock: WritingLockFactory<ZooKeeperTools & PostgresTools> = ({ zookeeper, postgres, pause }) => {
  let mine = '';
  let fence = 0n;
  /** The session that our node goes with. */
  let session = '';

  async function turn(queue: string, id: string): Promise<void> {
    await zookeeper.create(queue, '', 'persistent').catch(() => {});
    for (;;) {
      const line = (await zookeeper.children(queue)).sort((a, b) => a.slice(-10).localeCompare(b.slice(-10)));
      const place = line.findIndex((node) => node.startsWith(id));
      if (place === -1) {
        await zookeeper.create(`${queue}/${id}-`, '', 'ephemeral-sequential');
        continue;
      }
      mine = `${queue}/${line[place]}`;
      if (place === 0) {
        // Made later than the node of every holder before, so its transaction has a higher number.
        const stat = await zookeeper.exists(mine);
        if (!stat) continue;
        fence = stat.czxid;
        return;
      }
      let leave = (): void => {};
      await new Promise<void>((resolve, reject) => {
        // Of a session that has ended no watch tells.
        leave = zookeeper.onState(reject);
        const look = zookeeper.exists(`${queue}/${line[place - 1]}`, () => resolve());
        look.then((stat) => stat ?? resolve(), reject);
      }).finally(() => leave());
    }
  }

  return {
    async acquire(key) {
      let id = '';
      for (;;) {
        // Another session, another id: the node of the session before may still be there, and goes.
        if (zookeeper.session !== session || id === '') id = randomUUID();
        session = zookeeper.session;
        try {
          await turn(key, id);
          if (zookeeper.session !== session) continue;
          // Not to be heard is not to hold: the work stops at the first doubt.
          const stop = new AbortController();
          const off = zookeeper.onState(() => {
            stop.abort();
            off();
          });
          return { token: mine, fence, lost: stop.signal };
        } catch {
          await pause(50);
        }
      }
    },

    async write(key, value) {
      // In doubt is not lost: it shows within the session timeout.
      while (zookeeper.state === 'suspended') await pause(20);
      if (zookeeper.state !== 'connected' || zookeeper.session !== session) return false;
      // Whether it comes late all the same, only the store can tell.
      const { rowCount } = await postgres.query(
        'UPDATE orders SET status = $2, fence = $3 WHERE id = $1 AND fence <= $3',
        [key.slice(1), value, String(fence)],
      );
      return rowCount === 1;
    },

    async release() {
      // Nobody gets past our node while the session lives: it is asked for until there is an answer.
      for (let tries = 1; zookeeper.session === session && zookeeper.state !== 'lost'; tries++) {
        try {
          await zookeeper.delete(mine);
          return true;
        } catch (error) {
          // Gone after a try without an answer: it was that try.
          if (codeOf(error) === 'NoNode') return tries > 1;
          await pause(50);
        }
      }
      return false;
    },
  };
};

export default lock;
