import { text } from '../../common/text/text.ts';
import type { Challenge } from '../../course/challenge.ts';
import type { Actor } from '../../engine/step/step-workload.ts';
import { checkSales } from './checker.ts';
import type { Purchase } from './purchase.ts';
import { instances, processes, watch } from './shop.ts';

const actors = instances.map((process, i): Actor => {
  const purchase: Purchase = {
    order: `order-${i + 1}`,
    customer: i === 0 ? 'ann' : 'bob',
    product: 'poster',
    quantity: 1,
  };
  return { process, script: ({ ask }) => ask('buy', purchase) };
});

const overselling = { processes, watch, actors, check: checkSales, goal: ['oversold'], isDecided: () => true };

export const challenges: readonly Challenge[] = [
  {
    id: 'oversell',
    follows: 'lost-update',
    title: text('Sell the last poster twice', '把最后一张海报卖两次'),
    setup: text(
      'One poster is left. In one transaction, each shop reads the stock, writes the new stock and stores an order. Make both orders commit.',
      '海报只剩一张。两个实例各自在一个事务里读取库存、写入新库存、保存订单。要让两笔订单都提交。',
    ),
    hint: text(
      'A plain `SELECT` locks no row, even in a transaction. When does each shop decide that a poster is left?',
      '即使在事务里，普通的 `SELECT` 也不加行锁。每个实例是在什么时候认定还有货的？',
    ),
    protection: text(
      '`SELECT … FOR UPDATE` blocks the second reader until the first commits, and then returns the new stock.',
      '`SELECT … FOR UPDATE` 会阻塞后来的读取，等前一个事务提交后再返回最新的库存。',
    ),
    client: 'naive',
    ...overselling,
    solution: ['run shop-1>postgres', 'run shop-2>postgres', 'finish'],
  },
  {
    id: 'oversell-with-lock',
    follows: 'unlock-before-commit',
    title: text('Oversell despite the Redis lock', '加了 Redis 锁，照样超卖'),
    setup: text(
      'One poster is left. Each shop locks it in Redis, reads the stock, writes the new stock, stores an order, unlocks and commits, like a Spring `@Transactional` method. Make both orders commit.',
      '海报只剩一张。两个实例各自加 Redis 锁、读取库存、写入新库存、保存订单、解锁、提交，就像在 Spring 的 `@Transactional` 方法里加锁一样。要让两笔订单都提交。',
    ),
    hint: text(
      'Until `COMMIT`, other transactions still read the old stock. Their `UPDATE` waits for the row, but does not repeat the check.',
      '`COMMIT` 之前，其他事务读到的仍是旧库存。它们的 `UPDATE` 会等待行锁，却不会重新检查库存。',
    ),
    protection: text(
      'The shop commits before it unlocks, so the next holder reads the new stock. This holds only while the lock is not lost.',
      '先提交再解锁，下一个持有者读到的就是最新的库存。前提是锁没有中途丢失。',
    ),
    client: 'unlock-first',
    fixed: 'commit-first',
    ...overselling,
    solution: [
      'run shop-2>redis',
      'run shop-2>postgres',
      'run shop-2>postgres',
      'run shop-2>postgres',
      'run shop-2>redis',
      'run shop-1>redis',
      'finish',
    ],
  },
];
