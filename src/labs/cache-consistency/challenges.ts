import { analyzeCommand } from '../../common/sql/analyze.ts';
import { text } from '../../common/text/text.ts';
import type { Challenge } from '../../course/challenge.ts';
import type { Actor } from '../../engine/step/step-workload.ts';
import { checkPrices } from './checker.ts';
import { relayAndRead } from './scene-steps.ts';
import { book, newPrice, processes, watch } from './shop.ts';

const reader: Actor = { process: 'reader', script: ({ ask }) => ask('get', book) };
const writer: Actor = {
  process: 'writer',
  script: ({ ask }) => ask('update', newPrice),
  // One move commits the update, with or without an outbox.
  isAutomatic: ({ operation, args }) => ['INSERT', 'COMMIT'].includes(analyzeCommand({ operation, value: args }).verb),
};

const shared = {
  processes,
  watch,
  check: checkPrices,
  goal: ['stale-cache'],
  actors: [reader, writer],
  after: relayAndRead,
};

const leaseProtection = text(
  'The reader stores a **lease** token in the entry before its query, and caches the price only if that token is still there. The deletion after the commit removes the token.',
  '读请求在查询之前先把**租约**令牌存入缓存项，只有令牌还在才回填。提交之后的删除会把令牌一起删掉。',
);

export const challenges: readonly Challenge[] = [
  {
    ...shared,
    id: 'stale-refill',
    follows: 'delete-first',
    client: 'update-first',
    title: text('Leave the old price in the cache', '让旧价格留在缓存里'),
    setup: text(
      'The cache is empty. `reader` checks Redis, reads the price from Postgres and caches it. `writer` changes the price from 20 to 25, and then deletes the cache entry. Make Redis hold 20 when both have finished.',
      '缓存是空的。`reader` 先查 Redis，再从 Postgres 读取价格并回填。`writer` 把价格从 20 改为 25，然后删除缓存。请让两者都结束后，Redis 里仍是 20。',
    ),
    hint: text(
      'A deletion cannot remove a price that the reader has read but not yet cached.',
      '读请求已经读到、但还没回填的价格，是删不掉的。',
    ),
    protection: leaseProtection,
    solution: [
      'run reader>redis',
      'run reader>postgres',
      'run writer>postgres',
      'run writer>redis',
      'run reader>redis',
    ],
  },
  {
    ...shared,
    id: 'lost-invalidation',
    follows: 'stale-refill',
    client: 'lease',
    actors: [reader, { ...writer, faults: ['crash', 'drop', 'lose'] }],
    title: text('Keep the old price cached despite the lease', '在有租约的情况下留住旧价格'),
    setup: text(
      '`reader` puts a lease token in the empty cache entry, reads the price, and caches it only if the token remains. `writer` changes the price from 20 to 25, and then deletes the entry. End with 25 in Postgres and 20 in Redis.',
      '`reader` 先在空的缓存项里放入租约令牌，再读取价格，只有令牌还在才回填。`writer` 把价格从 20 改为 25，然后删除缓存。请让最终 Postgres 里是 25，Redis 里是 20。',
    ),
    hint: text(
      'No order of commands is enough. The lease helps only if the deletion reaches Redis.',
      '光调整命令顺序不够。只有删除命令到达 Redis，租约才起作用。',
    ),
    protection: text(
      'The writer commits an **outbox** row together with the price. `relay` finds that row and deletes the entry, even if the writer never does.',
      '写请求把**消息表**中的一行与价格一起提交。即使它没能删除缓存，`relay` 也会根据这一行补删。',
    ),
    solution: [
      'run reader>redis',
      'run reader>redis',
      'run reader>postgres',
      'run reader>redis',
      'run writer>postgres',
      'crash writer',
    ],
  },
  {
    ...shared,
    id: 'double-delete',
    follows: 'writer-crash',
    client: 'double-delete',
    title: text('Make the old price survive two deletions', '让旧价格躲过两次删除'),
    setup: text(
      'The cache is empty. `reader` checks Redis, reads the price from Postgres and caches it. `writer` deletes the entry, changes the price from 20 to 25, waits one second and deletes the entry again. Make Redis hold 20 at the end.',
      '缓存是空的。`reader` 先查 Redis，再从 Postgres 读取价格并回填。`writer` 删除缓存，把价格从 20 改为 25，等一秒后再删一次。请让最终 Redis 里是 20。',
    ),
    hint: text(
      'The writer assumes that every reader finishes within one second. You decide how long this reader takes.',
      '写请求假定所有读请求都能在一秒内完成，而这个读请求花多久由你决定。',
    ),
    protection: leaseProtection,
    solution: [
      'run reader>redis',
      'run reader>postgres',
      'run writer>redis',
      'run writer>postgres',
      'run writer>redis',
      'run reader>redis',
    ],
  },
];
