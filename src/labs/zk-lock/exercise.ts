import type { LockFactory, ZooKeeperTools } from 'distributed-lab';

// Write a ZooKeeper lock that wakes only one waiter each time it is released.
//
//   acquire  waits until you hold the lock on the znode `key`.
//   release  releases the lock. Returns false if you no longer held it.
//
// A node can be 'persistent', 'ephemeral', 'persistent-sequential' or 'ephemeral-sequential'.
// Ephemeral nodes cannot have children. A ZooKeeper lock has no lease and is released when the
// session ends. A watch fires only once.
//zh-cn 在 ZooKeeper 上写一把锁：释放时只唤醒一个等待者，不是所有人。
//zh-cn
//zh-cn   acquire  一直等到这个客户端拿到 znode `key` 的锁。
//zh-cn   release  释放锁。锁早就不是这个客户端的了，就返回 false。
//zh-cn
//zh-cn 节点可以是 'persistent'、'ephemeral'、'persistent-sequential' 或 'ephemeral-sequential'；
//zh-cn 临时节点没有子节点。ZooKeeper 的锁没有租约，会话没了它就没了。watch 只触发一次。

// `zookeeper` is a session with the methods create, delete, exists, get, set and children.
// `acquire` may return { token }, where `token` is the path of your node.
//zh-cn `zookeeper` 是一个会话，有 create、delete、exists、get、set、children。
//zh-cn `acquire` 可以返回 { token }：你的节点的路径。

const lock: LockFactory<ZooKeeperTools> = ({ zookeeper, name, pause }) => {
  /** Resolves when the node is gone. */
  /**zh-cn 等到节点消失。 */
  function gone(path: string): Promise<void> {
    return new Promise((resolve, reject) => {
      const look = zookeeper.exists(path, () => resolve());
      look.then((stat) => stat ?? resolve(), reject);
    });
  }

  return {
    async acquire(key) {
      for (;;) {
        try {
          await zookeeper.create(key, name, 'ephemeral');
          return undefined;
        } catch (error) {
          if ((error as { code?: string }).code === 'NodeExists') await gone(key);
          else await pause(50);
        }
      }
    },

    async release(key) {
      await zookeeper.delete(key);
      return true;
    },
  };
};

export default lock;
