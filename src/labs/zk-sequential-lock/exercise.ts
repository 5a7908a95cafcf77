import type { LockFactory, ZooKeeperTools } from 'distributed-lab';

// Write a lock on ZooKeeper in which clients get in one by one, in the order in which they came.
//
//   acquire  waits until it is this client's turn in the queue below the znode `key`.
//   release  leaves the queue. It returns false when the lock was not this client's any more.
//
// A lock of ZooKeeper has no lease: what `acquire` is told of a ttl means nothing here.
//zh-cn 在 ZooKeeper 上写一把先来先得的锁，客户端一个一个地进来。
//zh-cn
//zh-cn   acquire  在 znode `key` 下面排队，一直等到轮到自己。
//zh-cn   release  离开队列。锁早就不是这个客户端的了，就返回 false。
//zh-cn
//zh-cn ZooKeeper 的锁没有租约，传给 `acquire` 的 ttl 在这里没有意义。

// `zookeeper` is a session: create, delete, exists, get, set, children. A request rejects with an
// error that has a `code`: 'NoNode', 'NodeExists', 'ConnectionLoss'. After 'ConnectionLoss' nobody
// knows whether it was carried out; while `zookeeper.state` is not 'connected' every request rejects.
// `acquire` may return { token }: the path of your node.
//zh-cn `zookeeper` 是一个会话，有 create、delete、exists、get、set、children。请求失败时抛出的
//zh-cn 错误带有 `code`：'NoNode'、'NodeExists'、'ConnectionLoss'。碰到 'ConnectionLoss'，谁也不知道
//zh-cn 请求执行了没有；`zookeeper.state` 不是 'connected' 的时候，所有请求都会失败。
//zh-cn `acquire` 可以返回 { token }：你的节点的路径。

const lock: LockFactory<ZooKeeperTools> = ({ zookeeper, name, pause }) => {
  let mine = '';

  async function standIn(queue: string): Promise<string> {
    for (;;) {
      try {
        await zookeeper.create(queue, '', 'persistent').catch(() => {});
        return await zookeeper.create(`${queue}/lock-`, name, 'ephemeral-sequential');
      } catch {
        await pause(50);
      }
    }
  }

  function gone(path: string): Promise<void> {
    return new Promise((resolve, reject) => {
      const look = zookeeper.exists(path, () => resolve());
      look.then((stat) => stat ?? resolve(), reject);
    });
  }

  return {
    async acquire(key) {
      mine = await standIn(key);
      const names = (await zookeeper.children(key)).sort();
      const before = names[names.indexOf(mine.slice(key.length + 1)) - 1];
      if (before) await gone(`${key}/${before}`);
      return { token: mine };
    },

    async release() {
      await zookeeper.delete(mine);
      return true;
    },
  };
};

export default lock;
