/** The cases that two-phase commit has to handle, on three servers, each on the pattern and on twins that do not. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Branch, Committed, TwoPhaseCommit } from '../../../src/patterns/two-phase-commit.ts';
import type { ServerNode } from '../../../src/runtimes/runtime.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import { Commands } from '../../support/command-boundaries.ts';
import { TestDatabase } from '../../support/databases.ts';
import { type Bug, itOnMutant, mutantOf } from '../../support/mutants.ts';
import { processesRuntime, startOptions, uniqueId } from '../support/runtimes.ts';

type Pattern = typeof import('../../../src/patterns/two-phase-commit.ts');
type Name = 'orders' | 'inventory' | 'accounts';

const file = join(import.meta.dirname, '../../../src/patterns/two-phase-commit.ts');
const place = processesRuntime();
const names: readonly Name[] = ['orders', 'inventory', 'accounts'];
const price = 30;
/** Of the article, and of the money to buy it with. */
const many = 1000;

const content: Readonly<Record<Name, string>> = {
  orders: 'CREATE TABLE orders (id text PRIMARY KEY)',
  inventory: `CREATE TABLE stock (article text PRIMARY KEY, count int NOT NULL CHECK (count >= 0));
    INSERT INTO stock VALUES ('tea', ${many})`,
  accounts: `CREATE TABLE accounts (owner text PRIMARY KEY, balance int NOT NULL CHECK (balance >= 0));
    INSERT INTO accounts VALUES ('ann', ${many * price});
    CREATE TABLE mandates (owner text REFERENCES accounts DEFERRABLE INITIALLY DEFERRED)`,
};

let nodes: Readonly<Record<Name, ServerNode>>;
/** The test's own sessions, beside those of coordinators. */
let beside: Readonly<Record<Name, TestDatabase>>;
let opened: TestDatabase[] = [];

/** A coordinator with sessions and commands of its own, as if it were a process. */
interface Process {
  /** Its name at the servers. */
  readonly application: string;
  readonly commit: TwoPhaseCommit;
  readonly commands: Commands;
  readonly databases: Readonly<Record<Name, TestDatabase>>;
  sever(): void;
}

/** What comes between a coordinator and one of its servers; by the server's name, 'log' too. */
type Between = (name: string, command: string, send: () => Promise<unknown>) => Promise<unknown>;

function coordinator(
  { TwoPhaseCommit }: Pattern,
  { name = 'shop', between = (_, __, send) => send() }: { name?: string; between?: Between } = {},
): Process {
  const commands = new Commands();
  const application = uniqueId('coordinator');
  const open = (node: ServerNode, server: string): TestDatabase => {
    const database = new TestDatabase(node.endpoint, <T>(command: string, send: () => Promise<T>) =>
      commands.around(command, () => between(server, command, send) as Promise<T>),
    );
    opened.push(database);
    return database;
  };
  const databases = {
    orders: open(nodes.orders, 'orders'),
    inventory: open(nodes.inventory, 'inventory'),
    accounts: open(nodes.accounts, 'accounts'),
  };
  const log = open(nodes.orders, 'log');
  const sever = (): void => {
    for (const database of [...Object.values(databases), log]) database.sever();
  };
  return { application, commit: new TwoPhaseCommit(name, databases, log), commands, databases, sever };
}

/** Resolves `retried` when a command is sent again that a server has refused. */
function refusals(): { readonly between: Between; readonly retried: Promise<void> } {
  const refused = new Set<string>();
  const { promise: retried, resolve } = Promise.withResolvers<void>();
  const between: Between = async (name, command, send) => {
    if (refused.has(`${name} ${command}`)) resolve();
    try {
      return await send();
    } catch (error) {
      refused.add(`${name} ${command}`);
      throw error;
    }
  };
  return { between, retried };
}

let purchases = 0;

/** An order, an article and its price. */
function purchase(): Record<Name, Branch> {
  purchases += 1;
  const id = `order-${purchases}`;
  return {
    orders: (session) => session.query('INSERT INTO orders VALUES ($1)', [id]),
    inventory: (session) => session.query("UPDATE stock SET count = count - 1 WHERE article = 'tea'"),
    accounts: (session) => session.query("UPDATE accounts SET balance = balance - $1 WHERE owner = 'ann'", [price]),
  };
}

/** How many purchases each database has seen. */
async function seen(): Promise<Record<Name, number>> {
  const number = async (name: Name, query: string): Promise<number> =>
    Number((await beside[name].query<{ n: number }>(query)).rows[0]?.n);
  const [orders, inventory, accounts] = await Promise.all([
    number('orders', 'SELECT count(*)::int AS n FROM orders'),
    number('inventory', `SELECT ${many} - count AS n FROM stock`),
    number('accounts', `SELECT (${many * price} - balance)::float / ${price} AS n FROM accounts`),
  ]);
  return { orders, inventory, accounts };
}

async function assertSeen(count: number, when = ''): Promise<void> {
  assert.deepEqual(await seen(), { orders: count, inventory: count, accounts: count }, when);
}

/** What is prepared, everywhere. */
async function prepared(): Promise<string[]> {
  const gids = names.map((name) => beside[name].query<{ gid: string }>('SELECT gid FROM pg_prepared_xacts'));
  return (await Promise.all(gids)).flatMap(({ rows }) => rows.map(({ gid }) => gid));
}

async function decisions(): Promise<{ commit: number; abort: number }> {
  const { rows } = await beside.orders.query<{ outcome: string }>('SELECT outcome FROM decisions');
  const of = (wanted: string): number => rows.filter(({ outcome }) => outcome === wanted).length;
  return { commit: of('commit'), abort: of('abort') };
}

/** Recovers until nothing is prepared. */
async function recoverAll(commit: TwoPhaseCommit, when = ''): Promise<void> {
  const until = performance.now() + 5000;
  for (;;) {
    const { untold } = await commit.recover();
    assert.deepEqual(untold, [], when);
    const left = await prepared();
    if (left.length === 0) return;
    assert.ok(performance.now() < until, `prepared 5 s later, ${when}: ${left.join(', ')}`);
  }
}

/** Whether it was committed; it must have an end, and no other than these two. */
async function outcomeOf({ TransactionAborted }: Pattern, transaction: Promise<Committed>): Promise<boolean> {
  const end = await Promise.race([
    transaction.then(
      () => 'committed',
      (error: unknown) => (error instanceof TransactionAborted ? 'aborted' : error),
    ),
    pause(5000, 'neither committed nor aborted', { ref: false }),
  ]);
  assert.ok(end === 'committed' || end === 'aborted', String(end));
  return end === 'committed';
}

interface Case {
  readonly name: string;
  /** Each a twin. */
  readonly bugs: readonly (readonly Bug[])[];
  run(pattern: Pattern): Promise<void>;
}

const decidesFirst =
  'const outcome = await this.#decided(id);\n    const untold = await this.#tell(id, branches, outcome);';
const presumes = "const outcome = await this.#decide(id, 'abort');";

const cases: readonly Case[] = [
  {
    name: 'ends everywhere alike wherever its coordinator dies, within 5 s, and a second recovery finds nothing to do',
    bugs: [
      // No decision is written down.
      [['const outcome = await this.#decided(id);', "const outcome = 'commit' as Outcome;"]],
      // It is written down too late.
      [
        [
          decidesFirst,
          "const untold = await this.#tell(id, branches, 'commit');\n    const outcome = await this.#decided(id);",
        ],
      ],
      // What is not in the log is left alone.
      [
        [
          presumes,
          `if ((await this.#log.query('SELECT FROM decisions WHERE id = $1', [id])).rowCount === 0) continue;\n      ${presumes}`,
        ],
      ],
      // All is presumed to be aborted.
      [[presumes, "const outcome = 'abort' as Outcome;"]],
    ],
    async run(pattern) {
      const whole = coordinator(pattern);
      await whole.commit.transact(purchase());
      let committed = 1;
      for (let boundary = 1; boundary <= whole.commands.passed; boundary += 1) {
        const when = `dead at boundary ${boundary}`;
        const { application, commit, commands, sever } = coordinator(pattern);
        const died = commands.dieAt(boundary, sever);
        commit.transact(purchase()).catch(() => {});
        await died;
        await gone(application);
        const after = coordinator(pattern);
        await recoverAll(after.commit, when);
        assert.deepEqual(await after.commit.recover(), { committed: [], aborted: [], untold: [] }, when);
        const { orders } = await seen();
        committed = Math.max(orders, committed);
        await assertSeen(committed, when);
        // Before the decision is sent there is none, and after its reply has come there is.
        const decided = 2 * (3 * names.length) + 1;
        if (boundary <= decided) assert.equal(orders, 1, when);
        if (boundary > decided) assert.equal(orders, 1 + boundary - decided, when);
        after.sever();
      }
      assert.equal((await decisions()).commit, committed);
    },
  },
  {
    name: 'has decided for good before it tells anybody: the log’s server may die',
    bugs: [
      [
        [
          decidesFirst,
          "const deciding = this.#decided(id);\n    const untold = await this.#tell(id, branches, 'commit');\n    const outcome = await deciding;",
        ],
      ],
    ],
    async run(pattern) {
      // The log is slow, and then its server dies without warning.
      const way = Promise.withResolvers<void>();
      const asked = Promise.withResolvers<void>();
      const { commit, commands, sever } = coordinator(pattern, {
        between: async (name, _, send) => {
          if (name === 'log') {
            asked.resolve();
            await way.promise;
          }
          return send();
        },
      });
      const stop = commands.stopAt(['before', 'COMMIT PREPARED']);
      const transaction = commit.transact(purchase());
      transaction.catch(() => {});
      await asked.promise;
      const early = await Promise.race([stop.reached.then(() => 'told'), pause(200, 'nobody told')]);
      assert.equal(early, 'nobody told');
      way.resolve();
      await stop.reached;
      sever();
      await nodes.orders.kill();
      await nodes.orders.restart();
      await reopen();
      assert.deepEqual(await decisions(), { commit: 1, abort: 0 });
      await recoverAll(coordinator(pattern).commit);
      await assertSeen(1);
    },
  },
  {
    name: 'is aborted everywhere when one database votes against it at the last moment',
    bugs: [[['if (against) {', 'if (against && votes.length === 0) {']]],
    async run(pattern) {
      const { commit } = coordinator(pattern);
      const transaction = commit.transact({
        ...purchase(),
        // A constraint that is looked at in PREPARE TRANSACTION.
        accounts: (session) => session.query("INSERT INTO mandates VALUES ('nobody')"),
      });
      assert.equal(await outcomeOf(pattern, transaction), false);
      await assertSeen(0);
      assert.deepEqual(await prepared(), []);
      assert.deepEqual(await decisions(), { commit: 0, abort: 0 });
    },
  },
  {
    name: 'is aborted everywhere when a server prepares no more',
    bugs: [[['if (against) {', 'if (against && votes.length === 0) {']]],
    async run(pattern) {
      for (let i = 0; i < 64; i += 1) await prepareAs(`other:${i}`);
      const { commit } = coordinator(pattern);
      assert.equal(await outcomeOf(pattern, commit.transact(purchase())), false);
      assert.deepEqual((await seen()).orders, 0);
      assert.equal((await prepared()).length, 64);
    },
  },
  {
    name: 'waits for all votes, also after one against it',
    bugs: [
      [
        ['Promise.allSettled(Object', 'Promise.all(Object'],
        ['const against = votes.find', 'const against = [].find'],
      ],
    ],
    async run(pattern) {
      const { commit, commands } = coordinator(pattern);
      const stop = commands.stopAt(['before', ':inventory']);
      const transaction = commit.transact({
        ...purchase(),
        accounts: () => Promise.reject(new Error('no money')),
      });
      transaction.catch(() => {});
      await stop.reached;
      await Promise.race([transaction.catch(() => {}), pause(1000)]);
      stop.go();
      assert.equal(
        await outcomeOf(
          pattern,
          transaction.catch((error: Error) => {
            throw error.message === 'no money' ? new pattern.TransactionAborted() : error;
          }),
        ),
        false,
      );
      for (let left = 20; left > 0; left -= 1) await prepared();
      assert.deepEqual(await prepared(), []);
      await assertSeen(0);
    },
  },
  {
    name: 'takes back what was prepared without its hearing of it',
    bugs: [
      [
        [
          "await this.#tell(id, branches, 'abort');",
          "await this.#tell(id, branches.filter((_, i) => votes[i]?.status === 'fulfilled'), 'abort');",
        ],
      ],
    ],
    async run(pattern) {
      const { commit } = coordinator(pattern, { between: losesReply('inventory', 'PREPARE TRANSACTION') });
      assert.equal(await outcomeOf(pattern, commit.transact(purchase())), false);
      assert.deepEqual(await prepared(), []);
      await assertSeen(0);
    },
  },
  {
    name: 'does not take a branch for prepared whose work has swallowed an error',
    bugs: [[['if (failure) throw', 'if (failure && !failure) throw']]],
    async run(pattern) {
      const { commit } = coordinator(pattern);
      const work = purchase();
      const transaction = commit.transact({
        ...work,
        accounts: async (session) => {
          await work.accounts(session);
          await session.query("UPDATE accounts SET balance = -1 WHERE owner = 'ann'").catch(() => {});
        },
      });
      assert.equal(await outcomeOf(pattern, transaction), false);
      await assertSeen(0);
    },
  },
  {
    name: 'commits a work that has returned to a savepoint',
    bugs: [[['failure = undefined;\n      return result', 'return result']]],
    async run(pattern) {
      const { commit } = coordinator(pattern);
      const work = purchase();
      const transaction = commit.transact({
        ...work,
        accounts: async (session) => {
          await session.query('SAVEPOINT before');
          await session.query("UPDATE accounts SET balance = -1 WHERE owner = 'ann'").catch(() => {});
          await session.query('ROLLBACK TO SAVEPOINT before');
          await work.accounts(session);
        },
      });
      assert.equal(await outcomeOf(pattern, transaction), true);
      await assertSeen(1);
    },
  },
  {
    name: 'may be recovered while its coordinator is at work, at any moment: one of them decides',
    bugs: [
      // The recovery does not write down what it presumes.
      [
        [
          presumes,
          "const outcome = ((await this.#log.query<{ outcome: Outcome }>('SELECT outcome FROM decisions WHERE id = $1', [id])).rows[0]?.outcome ?? 'abort') as Outcome;",
        ],
      ],
      // The last one to write decides.
      [['SET outcome = made.outcome', 'SET outcome = EXCLUDED.outcome']],
      // The coordinator takes its own word for it.
      [
        [
          'return await this.#decide(id, ',
          'return await (async (...asked: [string, Outcome]) => { await this.#decide(...asked); return asked[1]; })(id, ',
        ],
      ],
    ],
    async run(pattern) {
      let committed = 0;
      for (let boundary = 1; boundary <= 2 * (4 * names.length + 1); boundary += 1) {
        const when = `stopped at boundary ${boundary}`;
        const first = coordinator(pattern);
        const second = coordinator(pattern);
        const stop = first.commands.stopAt(boundary);
        const transaction = first.commit.transact(purchase());
        transaction.catch(() => {});
        await stop.reached;
        // Whatever of the other branches goes on meanwhile has come to its end, or to the coordinator.
        await idle();
        await recoverAll(second.commit, when);
        stop.go();
        if (await outcomeOf(pattern, transaction)) committed += 1;
        await recoverAll(second.commit, when);
        await assertSeen(committed, when);
        assert.equal((await decisions()).commit, committed, when);
        for (const { sever } of [first, second]) sever();
      }
      assert.ok(committed > 0 && committed < 20, `${committed} committed`);
    },
  },
  {
    name: 'may be ended by its coordinator while a recovery is at work, at any moment',
    bugs: [
      [
        [
          presumes,
          `const outcome = ((await this.#log.query<{ outcome: Outcome }>('SELECT outcome FROM decisions WHERE id = $1', [id])).rows[0]?.outcome ?? 'abort') as Outcome;`,
        ],
      ],
      [['SET outcome = made.outcome', 'SET outcome = EXCLUDED.outcome']],
    ],
    async run(pattern) {
      let committed = 0;
      // It looks at three databases, decides, tells three.
      for (let boundary = 1; boundary <= 2 * (names.length + 1 + names.length); boundary += 1) {
        const when = `recovery stopped at boundary ${boundary}`;
        const first = coordinator(pattern);
        const undecided = first.commands.stopAt(['before', 'INSERT INTO decisions']);
        const transaction = first.commit.transact(purchase());
        transaction.catch(() => {});
        await undecided.reached;
        const second = coordinator(pattern);
        const stop = second.commands.stopAt(boundary);
        const recovery = second.commit.recover();
        await stop.reached;
        undecided.go();
        if (await outcomeOf(pattern, transaction)) committed += 1;
        stop.go();
        assert.deepEqual((await recovery).untold, [], when);
        await recoverAll(second.commit, when);
        await assertSeen(committed, when);
        for (const { sever } of [first, second]) sever();
      }
    },
  },
  {
    name: 'may be recovered by two at once',
    bugs: [[['if (code === notThere) return;', '']]],
    async run(pattern) {
      const first = coordinator(pattern);
      const undecided = first.commands.stopAt(['after', 'INSERT INTO decisions']);
      first.commit.transact(purchase()).catch(() => {});
      await undecided.reached;
      first.sever();
      const [one, other] = [coordinator(pattern), coordinator(pattern)];
      const [stopOne, stopOther] = [one, other].map(({ commands }) =>
        commands.stopAt(['after', 'INSERT INTO decisions']),
      );
      const recoveries = [one.commit.recover(), other.commit.recover()];
      await Promise.all([stopOne?.reached, stopOther?.reached]);
      stopOne?.go();
      stopOther?.go();
      for (const { untold } of await Promise.all(recoveries)) assert.deepEqual(untold, []);
      await assertSeen(1);
      assert.deepEqual(await prepared(), []);
    },
  },
  {
    name: 'waits for another that is committing the same branch at the moment',
    bugs: [
      [['if (code !== busy || left <= 0) throw error;', 'throw error;']],
      [['if (code === notThere) return;', 'if (code === notThere || code === busy) return;']],
    ],
    async run(pattern) {
      const first = coordinator(pattern);
      const undecided = first.commands.stopAt(['after', 'INSERT INTO decisions']);
      first.commit.transact(purchase()).catch(() => {});
      await undecided.reached;
      first.sever();
      // A commit there waits for a replica that does not exist, and keeps the prepared transaction to itself.
      await replica("'nobody'");
      try {
        const one = coordinator(pattern).commit.recover();
        while ((await waitingForReplica()) === 0) await pause(2);
        const { between, retried } = refusals();
        const recovery = coordinator(pattern, { between }).commit.recover();
        const state = await Promise.race([recovery.then(({ untold }) => untold), retried.then(() => 'waits')]);
        assert.equal(state, 'waits');
        await replica("''");
        for (const { untold } of await Promise.all([one, recovery])) assert.deepEqual(untold, []);
      } finally {
        await replica("''");
      }
      await assertSeen(1);
    },
  },
  {
    name: 'leaves alone what others have prepared',
    bugs: [
      [[' AND starts_with(gid, $1)', " AND starts_with($1, 'shop')"]],
      [['gid.endsWith(end) ?', 'gid.length > 0 ?']],
      [[':`, olderThan],\n    );\n    // A server', '`, olderThan],\n    );\n    // A server']],
    ],
    async run(pattern) {
      // Other names, among them one that begins like ours, and a branch of ours of another database on this server.
      const others = ['by hand', 'other:1:accounts', 'shop-2:1:accounts', 'shop2:1:accounts', 'shop:1:savings'];
      for (const gid of others) await prepareAs(gid);
      const { commit } = coordinator(pattern);
      assert.deepEqual(await commit.recover(), { committed: [], aborted: [], untold: [] });
      assert.deepEqual((await prepared()).toSorted(), others.toSorted());
      assert.deepEqual(await decisions(), { commit: 0, abort: 0 });
    },
  },
  {
    name: 'is left to its coordinator while it is young',
    bugs: [[["AND prepared <= clock_timestamp() - $2 * interval '1 ms'", 'AND $2 >= 0']]],
    async run(pattern) {
      const { commit, commands } = coordinator(pattern);
      const undecided = commands.stopAt(['before', 'INSERT INTO decisions']);
      const transaction = commit.transact(purchase());
      transaction.catch(() => {});
      await undecided.reached;
      const { aborted } = await coordinator(pattern).commit.recover(60_000);
      undecided.go();
      assert.deepEqual(aborted, []);
      assert.equal(await outcomeOf(pattern, transaction), true);
      await assertSeen(1);
    },
  },
  {
    name: 'asks the log when it did not hear whether it has decided',
    bugs: [
      [[".catch(() => this.#decide(id, 'abort'))", '']],
      [[".catch(() => this.#decide(id, 'abort'))", ".catch(() => 'abort' as Outcome)"]],
    ],
    async run(pattern) {
      const { commit } = coordinator(pattern, { between: losesReply('log', 'INSERT INTO decisions') });
      assert.equal(await outcomeOf(pattern, commit.transact(purchase())), true);
      await assertSeen(1);
    },
  },
  {
    name: 'stays in doubt while the log is silent, and then is what it says',
    bugs: [
      [
        [
          'throw new TransactionInDoubt(',
          "await this.#tell(id, Object.keys(this.#databases), 'abort');\n      throw new TransactionInDoubt(",
        ],
      ],
    ],
    async run(pattern) {
      // The decision has arrived; nothing is heard of it, and nothing more arrives.
      let arrived = 0;
      const { commit } = coordinator(pattern, {
        between: async (name, _, send) => {
          if (name !== 'log') return send();
          arrived += 1;
          if (arrived === 1) await send();
          throw new Error('no answer');
        },
      });
      await assert.rejects(commit.transact(purchase()), pattern.TransactionInDoubt);
      assert.equal((await prepared()).length, names.length);
      await recoverAll(coordinator(pattern).commit);
      await assertSeen(1);
    },
  },
  {
    name: 'is committed also where a database could not be told, and says so; a recovery tells it',
    bugs: [
      [["told[i]?.status === 'rejected'", "told[i]?.status !== 'rejected' && i < 0"]],
      [['Promise.allSettled(branches', 'Promise.all(branches']],
    ],
    async run(pattern) {
      const { commit } = coordinator(pattern, {
        between: (name, command, send) =>
          name === 'accounts' && command.startsWith('COMMIT') ? Promise.reject(new Error('no way there')) : send(),
      });
      const { untold } = await commit.transact(purchase()).catch((error: Error) => assert.fail(error.message));
      assert.deepEqual(untold, ['accounts']);
      assert.deepEqual(await seen(), { orders: 1, inventory: 1, accounts: 0 });
      // A recovery that does not reach it either does what it can, and says so, too.
      const half = coordinator(pattern, {
        between: (name, _, send) => (name === 'accounts' ? Promise.reject(new Error('no way there')) : send()),
      });
      assert.deepEqual(await half.commit.recover(), { committed: [], aborted: [], untold: ['accounts'] });
      await recoverAll(coordinator(pattern).commit);
      await assertSeen(1);
    },
  },
  {
    name: 'forgets decisions when all have been told, and those to abort never',
    bugs: [
      [['!open.has(id)', "id !== ''"]],
      [["outcome = 'commit' AND ", '']],
      [["AND decided < clock_timestamp() - $2 * interval '1 ms'", 'AND $2 >= 0']],
    ],
    async run(pattern) {
      const [told, late] = [coordinator(pattern), coordinator(pattern)];
      // One is given up by a recovery, which writes it down.
      const undecided = late.commands.stopAt(['before', 'INSERT INTO decisions']);
      const transaction = late.commit.transact(purchase());
      transaction.catch(() => {});
      await undecided.reached;
      await recoverAll(told.commit);
      await told.commit.transact(purchase());
      const { commit } = coordinator(pattern, {
        between: (name, command, send) =>
          name === 'accounts' && command.startsWith('COMMIT') ? Promise.reject(new Error('no way there')) : send(),
      });
      await commit.transact(purchase());
      assert.deepEqual(await decisions(), { commit: 2, abort: 1 });
      await told.commit.forget(60_000);
      assert.deepEqual(await decisions(), { commit: 2, abort: 1 });
      await told.commit.forget(0);
      assert.deepEqual(await decisions(), { commit: 1, abort: 1 });
      undecided.go();
      assert.equal(await outcomeOf(pattern, transaction), false);
      await recoverAll(told.commit);
      await assertSeen(2);
    },
  },
];

/** The server carries the command out; its reply, and the connection, are lost. */
function losesReply(server: string, words: string): Between {
  let lost = false;
  return async (name, command, send) => {
    const reply = await send();
    if (lost || name !== server || !command.includes(words)) return reply;
    lost = true;
    throw new Error('Connection terminated unexpectedly');
  };
}

/** Prepares something at the accounts that locks nothing of ours. */
async function prepareAs(gid: string): Promise<void> {
  await beside.accounts.session(async (session) => {
    await session.query('BEGIN');
    await session.query('SELECT pg_advisory_xact_lock(hashtext($1))', [gid]);
    await session.query(`PREPARE TRANSACTION '${gid}'`);
  });
}

/** Lets commits at the accounts wait for a replica of that name, or for none. */
async function replica(name: string): Promise<void> {
  await beside.accounts.query(`ALTER SYSTEM SET synchronous_standby_names = ${name}`);
  await beside.accounts.query('SELECT pg_reload_conf()');
  const wanted = name.slice(1, -1);
  for (;;) {
    const { rows } = await beside.accounts.query<{ now: string }>(
      "SELECT current_setting('synchronous_standby_names') AS now",
    );
    if (rows[0]?.now === wanted) return;
    await pause(2);
  }
}

async function waitingForReplica(): Promise<number> {
  return (await beside.accounts.query("SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep'")).rowCount;
}

/** Resolves when no server has sessions of a dead process any more: what it had sent is carried out, or never will be. */
async function gone(application: string): Promise<void> {
  for (const name of names) {
    const sessions = 'SELECT FROM pg_stat_activity WHERE application_name = $1';
    while ((await beside[name].query(sessions, [application])).rowCount > 0) await pause(1);
  }
}

/** Resolves when no session of a coordinator has a statement under way. */
async function idle(): Promise<void> {
  for (const name of names) {
    const running =
      "SELECT FROM pg_stat_activity WHERE state = 'active' AND backend_type = 'client backend' AND pid <> pg_backend_pid()";
    while ((await beside[name].query(running)).rowCount > 0) await pause(1);
  }
}

async function reopen(): Promise<void> {
  beside = {
    orders: new TestDatabase(nodes.orders.endpoint),
    inventory: new TestDatabase(nodes.inventory.endpoint),
    accounts: new TestDatabase(nodes.accounts.endpoint),
  };
  opened.push(...Object.values(beside));
}

describe('two-phase commit', function () {
  this.timeout(60_000);

  before(async () => {
    const [orders, inventory, accounts] = await Promise.all([
      place.runtime.start(uniqueId('orders'), 'postgres', startOptions()),
      place.runtime.start(uniqueId('inventory'), 'postgres', startOptions()),
      place.runtime.start(uniqueId('accounts'), 'postgres', startOptions()),
    ]);
    nodes = { orders, inventory, accounts };
  });
  after(() => place.close());
  beforeEach(async () => {
    const { decisionLog } = await import('../../../src/patterns/two-phase-commit.ts');
    await Promise.all(names.map((name) => adminOf('postgres').fill?.(nodes[name].endpoint, content[name])));
    await adminOf('postgres').fill?.(nodes.orders.endpoint, decisionLog);
    await reopen();
  });
  afterEach(async () => {
    await Promise.all(opened.map((database) => database.close()));
    opened = [];
    await Promise.all(names.map((name) => adminOf('postgres').reset(nodes[name].endpoint)));
  });

  for (const { name, bugs, run } of cases) {
    it(name, async () => run(await import('../../../src/patterns/two-phase-commit.ts')));
    bugs.forEach((bug, i) => {
      itOnMutant(`${name}: its twin does not${bugs.length > 1 ? ` (${i + 1})` : ''}`, async () => {
        const twin = await mutantOf<Pattern>(file, bug);
        await assert.rejects(run(twin), assert.AssertionError);
      });
    });
  }
});
