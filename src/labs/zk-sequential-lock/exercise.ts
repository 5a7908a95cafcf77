import type { LockFactory, ZooKeeperTools } from 'distributed-lab';

// Write a fair ZooKeeper lock, which clients acquire one at a time in arrival order.
//
//   acquire  waits until you are first in the queue under the znode `key`.
//   release  leaves the queue. Returns false if you no longer held the lock.
//
// A ZooKeeper lock has no lease, so ignore the ttl passed to `acquire`.
//zh-cn 在 ZooKeeper 上写一把先来先得的锁，客户端一个一个地进来。
//zh-cn
//zh-cn   acquire  在 znode `key` 下面排队，一直等到轮到自己。
//zh-cn   release  离开队列。锁早就不是这个客户端的了，就返回 false。
//zh-cn
//zh-cn ZooKeeper 的锁没有租约，传给 `acquire` 的 ttl 在这里没有意义。

// `zookeeper` is a session with the methods create, delete, exists, get, set and children.
// A failed request rejects with an error that has a `code`, such as 'NoNode', 'NodeExists' or
// 'ConnectionLoss'. After 'ConnectionLoss', the request may or may not have been applied. Every
// request rejects while `zookeeper.state` is not 'connected'.
// `acquire` may return { token }, where `token` is the path of your node.
//zh-cn `zookeeper` 是一个会话，有 create、delete、exists、get、set、children。请求失败时抛出的
//zh-cn 错误带有 `code`：'NoNode'、'NodeExists'、'ConnectionLoss'。碰到 'ConnectionLoss'，谁也不知道
//zh-cn 请求执行了没有；`zookeeper.state` 不是 'connected' 的时候，所有请求都会失败。
//zh-cn `acquire` 可以返回 { token }：你的节点的路径。

const lock: LockFactory<ZooKeeperTools> = ({ zookeeper, name, pause }) => {
  let mine = '';

  async function joinQueue(queue: string): Promise<string> {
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
      mine = await joinQueue(key);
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
