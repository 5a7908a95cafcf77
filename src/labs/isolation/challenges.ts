import { analyzeCommand } from '../../common/sql/analyze.ts';
import { text } from '../../common/text/text.ts';
import type { Challenge } from '../../course/challenge.ts';
import type { Actor } from '../../engine/step/step-workload.ts';
import { checkBank } from './checker.ts';
import { type Call, type DatabaseId, open, processesOn, watch, withdraw } from './setup.ts';

/** A and B each handle one request at REPEATABLE READ. */
function race(
  database: DatabaseId,
  a: Call,
  b: Call,
): Pick<Challenge, 'client' | 'processes' | 'watch' | 'check' | 'actors'> {
  const actor = (process: string, { operation, values }: Call): Actor => ({
    process,
    script: ({ ask }) => ask(operation, { database, ...values }),
    isAutomatic(command) {
      const { kind, step } = analyzeCommand({ operation: command.operation, value: command.args });
      return kind === 'session' || step === 'rollback';
    },
  });
  const actors = [actor('A', a), actor('B', b)];
  return { client: 'repeatable-read', processes: processesOn(database), watch, check: checkBank, actors };
}

export const challenges: readonly Challenge[] = [
  {
    id: 'lose-a-withdrawal',
    follows: 'lost-update',
    title: text('Make the bank forget a withdrawal', '让银行漏记一笔取款'),
    setup: text(
      'Account 1 holds 100. A withdraws 30 and B withdraws 50, on MySQL at `REPEATABLE READ`. Each reads the balance, writes the new balance and commits. Get both paid, but leave more than 20 in the account.',
      '账户 1 有 100。在 MySQL 的 `REPEATABLE READ` 级别下，A 取 30，B 取 50。两者都是读取余额、写入新余额，然后提交。请让两笔取款都成功，而余额大于 20。',
    ),
    hint: text(
      'A plain `SELECT` locks nothing. What does a client write if the balance changes after it has read it?',
      '普通的 `SELECT` 不加锁。如果余额在读取之后变了，客户端会写入什么？',
    ),
    protection: text(
      'At `SERIALIZABLE`, MySQL locks the rows that each client reads. The two updates deadlock, so one client is rolled back and retries with the new balance.',
      '在 `SERIALIZABLE` 级别下，MySQL 会锁住读到的行。两条更新语句形成死锁，其中一方被回滚，再用新的余额重试。',
    ),
    ...race('mysql', withdraw(1, 30), withdraw(1, 50)),
    goal: ['lost-update'],
    solution: ['run A>mysql', 'run B>mysql', 'finish'],
  },
  {
    id: 'overdraw',
    follows: 'write-skew',
    title: text('Withdraw more than Ann has', '取走比 Ann 的存款更多的钱'),
    setup: text(
      'Ann has 100 in each of two accounts. A and B each check that her total covers 150, and withdraw it from a different account, on Postgres at `REPEATABLE READ`. Make her total negative.',
      'Ann 的两个账户各有 100。在 Postgres 的 `REPEATABLE READ` 级别下，A 和 B 都先检查总额够不够 150，再从不同的账户取出 150。请让总额变成负数。',
    ),
    hint: text(
      'A transaction sees only what was committed before its first read. Updates of different rows do not conflict.',
      '事务只能看到它第一次读取之前提交的数据。更新不同的行不会冲突。',
    ),
    protection: text(
      'At `SERIALIZABLE`, Postgres detects that each client read a row that the other wrote, and aborts one. Its retry finds only 50 and refuses.',
      '在 `SERIALIZABLE` 级别下，Postgres 发现双方都读了对方写入的行，于是中止其中一方。它重试时发现只剩 50，便拒绝取款。',
    ),
    ...race('postgres', withdraw(1, 150), withdraw(2, 150)),
    goal: ['write-skew'],
    solution: ['run A>postgres', 'run B>postgres', 'finish'],
  },
  {
    id: 'deadlock-inserts',
    follows: 'gap-lock',
    title: text('Deadlock two inserts of different rows', '让插入不同行的两个事务死锁'),
    setup: text(
      'Accounts 1 and 2 exist. A opens account 3 and B opens account 4, on MySQL at `REPEATABLE READ`. Each looks for its row with `FOR UPDATE`, and then inserts it. Make one fail with a deadlock.',
      '已有账户 1 和 2。在 MySQL 的 `REPEATABLE READ` 级别下，A 开设账户 3，B 开设账户 4。两者都先用 `FOR UPDATE` 查找自己的行，再插入。请让其中一方因死锁而失败。',
    ),
    hint: text(
      'A search for a missing row locks the gap where it would be. Both clients can hold that lock, and it blocks only inserts.',
      '查找不存在的行会锁住它所在的间隙。两个客户端可以同时持有这把锁，它只阻塞插入。',
    ),
    protection: text(
      'Each client inserts without searching first, and relies on the primary key. No gap is locked, so neither insert waits.',
      '两个客户端都不先查找，而是直接插入并依靠主键。间隙没有被锁住，两条插入语句都不用等待。',
    ),
    ...race('mysql', open(3), open(4)),
    goal: ['insert-conflict'],
    solution: ['run A>mysql', 'run B>mysql', 'finish'],
  },
];
