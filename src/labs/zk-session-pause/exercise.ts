import { randomUUID } from 'node:crypto';
import type { PostgresTools, WritingLockFactory, ZooKeeperTools } from 'distributed-lab';

// The queue is as it should be. Keep late writes out of the store, and stop when the session is in doubt.
//
//   acquire  waits for its turn in the queue below the znode `key`.
//   write    writes `value` to the order. It returns false when it was not written.
//   release  leaves the queue. It returns false when the lock was not this client's any more.
//
// A node's stat has `czxid`, the transaction that made it. A lock of ZooKeeper has no ttl.
// The store is this table: orders (id text PRIMARY KEY, status text, fence bigint, at first 0).
//zh-cn 排队已经写对了。你要做的是：不让迟到的写入进存储，会话一有疑问就停手。
//zh-cn
//zh-cn   acquire  在 znode `key` 下面排队，等到轮到自己。
//zh-cn   write    把 `value` 写进订单。没写成就返回 false。
//zh-cn   release  离开队列。锁早就不是这个客户端的了，就返回 false。
//zh-cn
//zh-cn 节点的 stat 里有 `czxid`，也就是创建它的那个事务的编号。ZooKeeper 的锁没有 ttl。
//zh-cn 存储就是这张表：orders (id text PRIMARY KEY, status text, fence bigint，初始为 0)。

// `zookeeper.state` is 'connected', 'suspended' or 'lost', and onState tells of changes; `session` is its id.
// `postgres.query(statement, values)` resolves with { rows, rowCount }.
// `acquire` may return { token, fence, lost }: `fence` is the fencing token, `lost` an AbortSignal
// that stops the work.
//zh-cn `zookeeper.state` 是 'connected'、'suspended' 或 'lost'，变化时调用 onState；`session` 是会话的 id。
//zh-cn `postgres.query(语句, 参数)` 返回 { rows, rowCount }。
//zh-cn `acquire` 可以返回 { token, fence, lost }：`fence` 是隔离令牌（fencing token），
//zh-cn `lost` 是一个 AbortSignal，触发时活就停。

const lock: WritingLockFactory<ZooKeeperTools & PostgresTools> = ({ zookeeper, postgres, pause }) => {
  let mine = '';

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
      if (place === 0) return;
      let leave = (): void => {};
      await new Promise<void>((resolve, reject) => {
        // Of a session that has ended no watch tells.
        //zh-cn 会话结束了，watch 就不会再触发。
        leave = zookeeper.onState(reject);
        const look = zookeeper.exists(`${queue}/${line[place - 1]}`, () => resolve());
        look.then((stat) => stat ?? resolve(), reject);
      }).finally(() => leave());
    }
  }

  return {
    async acquire(key) {
      const id = randomUUID();
      for (;;) {
        try {
          await turn(key, id);
          return { token: mine };
        } catch {
          await pause(50);
        }
      }
    },

    async write(key, value) {
      await postgres.query('UPDATE orders SET status = $2 WHERE id = $1', [key.slice(1), value]);
      return true;
    },

    async release() {
      return zookeeper.delete(mine).then(
        () => true,
        () => false,
      );
    },
  };
};

export default lock;
