import type { LockFactory, ZooKeeperTools } from 'distributed-lab';

// Write a lock on ZooKeeper whose release wakes one waiter, and not all of them.
//
//   acquire  waits until this client has the lock of the znode `key`.
//   release  gives it up. It returns false when the lock was not this client's any more.
//
// A node can be 'persistent', 'ephemeral', 'persistent-sequential' or 'ephemeral-sequential'; an
// ephemeral one has no children. A lock of ZooKeeper has no lease: it goes with the session.
// A watch is called once.
//zh-cn 在 ZooKeeper 上写一把锁：释放时只叫醒一个等待者，不是所有人。
//zh-cn
//zh-cn   acquire  一直等到这个客户端拿到 znode `key` 的锁。
//zh-cn   release  放开它。锁早就不是这个客户端的了，就返回 false。
//zh-cn
//zh-cn 节点可以是 'persistent'、'ephemeral'、'persistent-sequential' 或 'ephemeral-sequential'；
//zh-cn 临时节点没有子节点。ZooKeeper 的锁没有租约，会话没了它就没了。watch 只触发一次。

// `zookeeper` is a session: create, delete, exists, get, set, children.
// `acquire` may return { token }: the path of your node.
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
