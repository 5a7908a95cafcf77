import { randomUUID } from 'node:crypto';
import type { PostgresTools, WritingLockFactory, ZooKeeperTools } from 'distributed-lab';

// The queue is already correct. Make the store reject late writes, and stop working as soon as the
// session is suspended. If the same session reconnects, you still hold the lock, so `write` must wait
// for a suspension to end instead of giving up.
//
//   acquire  waits until you are first in the queue under the znode `key`.
//   write    writes `value` to the order. Returns false if nothing was written.
//   release  leaves the queue. Returns false if you no longer held the lock.
//
// A node's stat includes `czxid`, the ID of the transaction that created the node.
// A ZooKeeper lock has no TTL.
// Store schema: orders (id text PRIMARY KEY, status text, fence bigint). fence starts at 0.
//zh-cn 排队已经写对了。你要做的是：不让迟到的写入进存储，会话进入 suspended 就停止业务。
//zh-cn 如果重连后仍是同一个会话，锁就还在，所以 `write` 要等 suspended 状态结束，不能直接放弃。
//zh-cn
//zh-cn   acquire  在 znode `key` 下面排队，等到轮到自己。
//zh-cn   write    把 `value` 写进订单。没写成就返回 false。
//zh-cn   release  离开队列。锁早就不是这个客户端的了，就返回 false。
//zh-cn
//zh-cn 节点的 stat 里有 `czxid`，也就是创建它的那个事务的编号。ZooKeeper 的锁没有 ttl。
//zh-cn 存储就是这张表：orders (id text PRIMARY KEY, status text, fence bigint，初始为 0)。

// `zookeeper.state` is 'connected', 'suspended' or 'lost'. `zookeeper.onState` registers a listener
// for state changes, and `zookeeper.session` is the session ID.
// `postgres.query(statement, values)` resolves with { rows, rowCount }.
// `acquire` may return { token, fence, lost }. `fence` is the fencing token, and `lost` is an
// AbortSignal that stops the work.
//zh-cn `zookeeper.state` 是 'connected'、'suspended' 或 'lost'，变化时调用 onState；`session` 是会话的 id。
//zh-cn `postgres.query(语句, 参数)` 返回 { rows, rowCount }。
//zh-cn `acquire` 可以返回 { token, fence, lost }：`fence` 是隔离令牌（fencing token），
//zh-cn `lost` 是一个 AbortSignal，触发时业务就停止。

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
        // The watch never fires if the session expires, so also listen for state changes.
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
