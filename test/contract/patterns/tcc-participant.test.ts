/**
 * Tests the TCC participant. Each test case must pass against the real implementation and fail against one or more
 * mutants (copies with deliberate bugs).
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { TccParticipant, TccReply } from '../../../src/patterns/tcc-participant.ts';
import { Commands } from '../../support/patterns/command-boundaries.ts';
import type { Around } from '../../support/patterns/databases.ts';
import { type Bug, itOnMutant, mutantOf } from '../../support/patterns/mutants.ts';
import { money, type Participants, World } from './tcc-fixture.ts';

const file = join(import.meta.dirname, '../../../src/patterns/tcc-participant.ts');
const world = new World();
const request = { amount: 10 };
const all = 30_000;

/** The expected account states before Try, after Try and after Confirm. */
const untouched = { free: all, reserved: 0, gone: 0 };
const reserved = { free: all - 10, reserved: 10, gone: 0 };
const paid = { free: all - 10, reserved: 0, gone: 10 };

type Accounts = TccParticipant<{ readonly amount: number }>;

function accounts({ TccParticipant }: Participants, around?: Around): Accounts {
  return new TccParticipant(world.database('accounts', around), money);
}

/** Returns the state from a response. Fails the test if the operation throws. */
async function state(reply: Promise<TccReply>): Promise<string> {
  return (await reply.catch((error: Error) => assert.fail(error.message))).state;
}

/** Returns each branch's state from the fence table. */
async function fences(): Promise<Readonly<Record<string, string>>> {
  const rows = await world.beside
    .get('accounts')
    ?.query<{ branch: string; state: string }>('SELECT branch, state FROM tcc_fence');
  return Object.fromEntries(rows?.rows.map(({ branch, state }) => [branch, state]) ?? []);
}

/** Returns a seeded generator of integers below a limit (mulberry32). */
function random(seed: number): (limit: number) => number {
  let state = seed;
  return (limit) => {
    state = (state + 0x6d2b79f5) | 0;
    let t = Math.imul(state ^ (state >>> 15), 1 | state);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return ((t ^ (t >>> 14)) >>> 0) % limit;
  };
}

/** Adds a random delay of up to 3 ms before and after each command. */
function withJitter(seed: number): Around {
  const next = random(seed);
  const randomDelay = async (): Promise<void> => {
    const ms = next(8) - 4;
    if (ms > 0) await pause(ms);
  };
  return async (_, send) => {
    await randomDelay();
    const reply = await send();
    await randomDelay();
    return reply;
  };
}

interface Case {
  readonly name: string;
  /** The mutants that this test case must detect. Each inner array lists the source edits for one mutant. */
  readonly bugs: readonly (readonly Bug[])[];
  run(pattern: Participants): Promise<void>;
}

const cases: readonly Case[] = [
  {
    name: 'consumes the reservation on Confirm and releases it on Cancel',
    bugs: [
      [['await confirm.call(this.#resource, session, tried.request);', '']],
      [['if (cancelled.tried) await', 'if (!cancelled) await']],
    ],
    async run(pattern) {
      const service = accounts(pattern);
      assert.equal(await state(service.try({ branch: 'a', request })), 'tried');
      assert.deepEqual(await world.money(), reserved);
      assert.equal(await state(service.cancel({ branch: 'a' })), 'cancelled');
      assert.deepEqual(await world.money(), untouched);
      assert.equal(await state(service.try({ branch: 'b', request })), 'tried');
      assert.equal(await state(service.confirm({ branch: 'b' })), 'confirmed');
      assert.deepEqual(await world.money(), paid);
    },
  },
  {
    name: 'leaves only a tombstone after a Cancel without a Try (empty rollback)',
    bugs: [
      [
        ['if (cancelled.tried) await', 'await'],
        ['cancelled.request)', '{ amount: 10 } as Request)'],
      ],
      [["VALUES ($1, 'cancelled')", "SELECT branch, 'cancelled' FROM tcc_fence WHERE branch = $1"]],
    ],
    async run(pattern) {
      await state(accounts(pattern).cancel({ branch: 'a' }));
      assert.deepEqual(await fences(), { a: 'cancelled' });
      assert.deepEqual(await world.money(), untouched);
    },
  },
  {
    name: 'rejects every Try that arrives after its Cancel (suspension)',
    bugs: [
      [["VALUES ($1, 'cancelled')", "SELECT branch, 'cancelled' FROM tcc_fence WHERE branch = $1"]],
      [
        [
          'ON CONFLICT (branch) DO NOTHING',
          "ON CONFLICT (branch) DO UPDATE SET state = 'tried', request = EXCLUDED.request",
        ],
      ],
      [['if (rowCount === 0) return stateOf(session, branch);', '']],
    ],
    async run(pattern) {
      const service = accounts(pattern);
      await state(service.cancel({ branch: 'a' }));
      const late = [1, 2, 3].map(() => state(service.try({ branch: 'a', request })));
      const replies = await Promise.all(late);
      assert.deepEqual(await world.money(), untouched);
      assert.deepEqual(replies, ['cancelled', 'cancelled', 'cancelled']);
      assert.deepEqual(await fences(), { a: 'cancelled' });
    },
  },
  {
    name: 'reserves once despite concurrent and repeated Try requests',
    bugs: [[['if (rowCount === 0) return stateOf(session, branch);', '']]],
    async run(pattern) {
      const service = accounts(pattern);
      const replies = await Promise.all([1, 2].map(() => state(service.try({ branch: 'a', request }))));
      replies.push(await state(service.try({ branch: 'a', request })));
      assert.deepEqual(await world.money(), reserved);
      assert.deepEqual(replies, ['tried', 'tried', 'tried']);
    },
  },
  {
    name: 'applies a single-statement Confirm once, and ignores it after a Cancel or without a Try',
    bugs: [[["WHERE branch = $1 AND state = 'tried' RETURNING", 'WHERE branch = $1 RETURNING']]],
    async run(pattern) {
      const sent: string[] = [];
      const database = world.database('accounts', (command, send) => {
        sent.push(command);
        return send();
      });
      const confirm = `UPDATE accounts SET reserved = reserved - (request->>'amount')::int, paid = paid + (request->>'amount')::int FROM tried`;
      const service = new pattern.TccParticipant(database, { ...money, confirm });
      await state(service.try({ branch: 'a', request }));
      sent.length = 0;
      assert.equal(await state(service.confirm({ branch: 'a' })), 'confirmed');
      assert.equal(sent.length, 1);
      assert.deepEqual(await world.money(), paid);
      const replies = await Promise.all([1, 2].map(() => state(service.confirm({ branch: 'a' }))));
      assert.deepEqual(replies, ['confirmed', 'confirmed']);
      assert.equal(await state(service.confirm({ branch: 'b' })), 'absent');
      await state(service.cancel({ branch: 'c' }));
      assert.equal(await state(service.confirm({ branch: 'c' })), 'cancelled');
      assert.deepEqual(await world.money(), paid);
    },
  },
  {
    name: 'confirms once despite concurrent and repeated Confirm requests',
    bugs: [
      [["WHERE branch = $1 AND state = 'tried' RETURNING", "WHERE branch = $1 AND state <> 'cancelled' RETURNING"]],
    ],
    async run(pattern) {
      const service = accounts(pattern);
      // Reserve money for two other branches as well. If Confirm were applied twice, it would consume their
      // reservations.
      for (const branch of ['a', 'b', 'c']) await service.try({ branch, request });
      const replies = await Promise.all([1, 2].map(() => state(service.confirm({ branch: 'a' }))));
      replies.push(await state(service.confirm({ branch: 'a' })));
      assert.deepEqual(await world.money(), { free: all - 30, reserved: 20, gone: 10 });
      assert.deepEqual(replies, ['confirmed', 'confirmed', 'confirmed']);
    },
  },
  {
    name: 'releases once despite concurrent and repeated Cancel requests',
    bugs: [[["WHERE fence.state = 'tried'", "WHERE fence.state <> 'confirmed'"]]],
    async run(pattern) {
      const service = accounts(pattern);
      for (const branch of ['a', 'b', 'c']) await service.try({ branch, request });
      const replies = await Promise.all([1, 2].map(() => state(service.cancel({ branch: 'a' }))));
      replies.push(await state(service.cancel({ branch: 'a' })));
      assert.deepEqual(await world.money(), { free: all - 20, reserved: 20, gone: 0 });
      assert.deepEqual(replies, ['cancelled', 'cancelled', 'cancelled']);
    },
  },
  {
    name: 'rejects a Confirm after a Cancel or without a Try',
    bugs: [
      [["WHERE branch = $1 AND state = 'tried' RETURNING", "WHERE branch = $1 AND state <> 'confirmed' RETURNING"]],
      [["rows[0] ?? { state: 'absent' }", "rows[0] ?? { state: 'confirmed' }"]],
    ],
    async run(pattern) {
      const service = accounts(pattern);
      for (const branch of ['a', 'b']) await service.try({ branch, request });
      await service.cancel({ branch: 'a' });
      const replies = [await state(service.confirm({ branch: 'a' })), await state(service.confirm({ branch: 'c' }))];
      assert.deepEqual(await world.money(), reserved);
      assert.deepEqual(replies, ['cancelled', 'absent']);
      assert.deepEqual(await fences(), { a: 'cancelled', b: 'tried' });
    },
  },
  {
    name: 'rejects a Cancel after a Confirm',
    bugs: [[["WHERE fence.state = 'tried'", "WHERE fence.state <> 'cancelled'"]]],
    async run(pattern) {
      const service = accounts(pattern);
      for (const branch of ['a', 'b']) await service.try({ branch, request });
      await service.confirm({ branch: 'a' });
      const reply = await state(service.cancel({ branch: 'a' }));
      assert.deepEqual(await world.money(), { free: all - 20, reserved: 10, gone: 10 });
      assert.equal(reply, 'confirmed');
      assert.deepEqual(await fences(), { a: 'confirmed', b: 'tried' });
    },
  },
  {
    name: 'rolls back a refused Try and reports the reason',
    bugs: [
      [
        [
          'await this.#resource.reserve?.(session, request);',
          'await this.#resource.reserve?.(session, request).catch(() => {});',
        ],
      ],
      [['reason: error.message', "reason: ''"]],
    ],
    async run(pattern) {
      const service = new pattern.TccParticipant(world.database('accounts'), {
        ...money,
        reserve: async (session, wanted: typeof request) => {
          await money.reserve(session, wanted);
          throw new pattern.TccRefused('the account is closed');
        },
      });
      const reply = await service.try({ branch: 'a', request });
      assert.deepEqual(reply, { state: 'refused', reason: 'the account is closed' });
      assert.deepEqual(await fences(), {});
      assert.deepEqual(await world.money(), untouched);
      assert.equal(await state(service.cancel({ branch: 'a' })), 'cancelled');
    },
  },
  {
    name: 'uses only the fence for a resource that has nothing to reserve',
    bugs: [[['reserve?.(', 'reserve(']], [['cancel?.(', 'cancel(']]],
    async run(pattern) {
      const coming = { confirm: money.cancel };
      const service = new pattern.TccParticipant(world.database('accounts'), coming);
      await accounts(pattern).try({ branch: 'out', request });
      assert.equal(await state(service.try({ branch: 'in', request })), 'tried');
      assert.deepEqual(await world.money(), { free: all - 10, reserved: 10, gone: 0 });
      assert.equal(await state(service.cancel({ branch: 'in' })), 'cancelled');
      assert.equal(await state(service.try({ branch: 'in', request })), 'cancelled');
      assert.equal(await state(service.try({ branch: 'in again', request })), 'tried');
      assert.equal(await state(service.confirm({ branch: 'in again' })), 'confirmed');
      assert.deepEqual(await world.money(), untouched);
    },
  },
  {
    name: 'confirms a reservation even if the available balance has since dropped to zero',
    bugs: [
      [
        [
          'await confirm.call(this.#resource, ',
          'await this.#resource.reserve(session, tried.request);\n      await confirm.call(this.#resource, ',
        ],
      ],
    ],
    async run(pattern) {
      const service = accounts(pattern);
      await service.try({ branch: 'a', request });
      // Another branch reserves the rest of the balance.
      await service.try({ branch: 'b', request: { amount: all - 10 } });
      assert.equal(await state(service.try({ branch: 'c', request })), 'refused');
      assert.equal(await state(service.confirm({ branch: 'a' })), 'confirmed');
      assert.deepEqual(await world.money(), { free: 0, reserved: all - 10, gone: 10 });
    },
  },
  {
    name: 'changes the fence and the resource atomically when the process crashes at any point',
    bugs: [
      [
        [
          'await this.#resource.reserve?.(session, request);',
          'await this.#database.transaction((own) => this.#resource.reserve(own, request));',
        ],
      ],
      [
        [
          'await confirm.call(this.#resource, session, tried.request);',
          'await this.#database.transaction((own) => this.#resource.confirm(own, tried.request));',
        ],
      ],
      [
        [
          'await this.#resource.cancel?.(session, cancelled.request);',
          'await this.#database.transaction((own) => this.#resource.cancel(own, cancelled.request));',
        ],
      ],
    ],
    async run(pattern) {
      let confirmed = 0;
      for (const last of ['confirm', 'cancel'] as const) {
        // Crash one command boundary later in each iteration, until the process completes both operations.
        for (let boundary = 1, alive = false; !alive; boundary += 1) {
          const when = `${last}, crashed at boundary ${boundary}`;
          const branch = `${last}-${boundary}`;
          const commands = new Commands();
          const database = world.database('accounts', commands.around);
          const crashable = new pattern.TccParticipant(database, money);
          const died = commands.dieAt(boundary, () => database.sever());
          const life = crashable.try({ branch, request }).then(() => crashable[last]({ branch }));
          alive = await Promise.race([died.then(() => false), life.then(() => true)]);
          assert.ok(!alive || boundary > 16, `only ${boundary} boundaries`);
          // The caller received no response, so it retries after the service restarts.
          const again = accounts(pattern);
          if (boundary <= 8) assert.equal(await state(again.try({ branch, request })), 'tried', when);
          const ended = await state(again[last]({ branch }));
          if (last === 'confirm') confirmed += 1;
          const now = await world.money();
          assert.deepEqual(now, { free: all - 10 * confirmed, reserved: 0, gone: 10 * confirmed }, when);
          assert.equal(ended, last === 'confirm' ? 'confirmed' : 'cancelled', when);
        }
      }
    },
  },
  {
    name: 'lists open branches, filtered by coordinator and age',
    bugs: [
      [["WHERE state = 'tried' AND changed", "WHERE state <> 'cancelled' AND changed"]],
      [[' AND starts_with(branch, $1)', " AND $1 <> ''"]],
      [["changed <= clock_timestamp() - $2 * interval '1 ms'", '$2 >= 0']],
    ],
    async run(pattern) {
      const service = accounts(pattern);
      for (const branch of ['shop:1:0', 'shop:2:0', 'shop:3:0', 'shop:4:1', 'shop2:1:0', 'shop-2:1:0']) {
        await service.try({ branch, request });
      }
      await service.confirm({ branch: 'shop:1:0' });
      await service.cancel({ branch: 'shop:2:0' });
      const { branches } = await service.open({ coordinator: 'shop', olderThan: 0 });
      assert.deepEqual(branches.toSorted(), ['shop:3:0', 'shop:4:1']);
      assert.deepEqual(await service.open({ coordinator: 'shop', olderThan: 60_000 }), { branches: [] });
    },
  },
  {
    name: 'deletes old finished branches, but never open branches',
    bugs: [
      [["WHERE state <> 'tried' AND changed", "WHERE state <> 'open' AND changed"]],
      [["AND changed < clock_timestamp() - $1 * interval '1 ms'", 'AND $1 >= 0']],
    ],
    async run(pattern) {
      const service = accounts(pattern);
      for (const branch of ['a', 'b', 'c']) await service.try({ branch, request });
      await service.confirm({ branch: 'a' });
      await service.cancel({ branch: 'b' });
      await service.forget(60_000);
      assert.deepEqual(await fences(), { a: 'confirmed', b: 'cancelled', c: 'tried' });
      assert.equal(await service.forget(0), 2);
      assert.deepEqual(await fences(), { c: 'tried' });
    },
  },
  {
    name: 'leaves nothing reserved when Try races with Cancel, in 200 interleavings',
    bugs: [
      // Both mutants check the state and then act on it, without making the two steps atomic.
      [
        [
          'const { rowCount } = await session.query(',
          "if ((await stateOf(session, branch)).state === 'cancelled') return { state: 'cancelled' };\n        const { rowCount } = await session.query(",
        ],
        [
          'ON CONFLICT (branch) DO NOTHING',
          "ON CONFLICT (branch) DO UPDATE SET state = 'tried', request = EXCLUDED.request",
        ],
      ],
      [
        [
          'const { rows } = await session.query<{ request: Request; tried: boolean }>(',
          "if ((await stateOf(session, branch)).state === 'absent') return { state: 'cancelled' };\n      const { rows } = await session.query<{ request: Request; tried: boolean }>(",
        ],
      ],
    ],
    async run(pattern) {
      const [one, other] = [accounts(pattern, withJitter(1)), accounts(pattern, withJitter(2))];
      const next = random(3);
      let won = 0;
      for (let i = 0; i < 200; i += 1) {
        const branch = String(i);
        const head = next(9) - 4;
        const tried = pause(Math.max(0, head)).then(() => state(one.try({ branch, request })));
        const cancelled = pause(Math.max(0, -head)).then(() => state(other.cancel({ branch })));
        const replies = await Promise.all([tried, cancelled]);
        assert.deepEqual(await world.money(), untouched, `interleaving ${i}: ${replies}`);
        assert.equal((await fences())[branch], 'cancelled', `interleaving ${i}: ${replies}`);
        if (replies[0] === 'tried') won += 1;
      }
      assert.ok(won > 20 && won < 180, `the races were too one-sided: Try came first in ${won} of 200`);
    },
  },
  {
    name: 'applies exactly one operation when Confirm races with Cancel, in 200 interleavings',
    bugs: [
      [
        [
          'const { rows } = await session.query<{ request: Request }>(',
          "if ((await stateOf(session, branch)).state !== 'tried') return stateOf(session, branch);\n      const { rows } = await session.query<{ request: Request }>(",
        ],
        ["WHERE branch = $1 AND state = 'tried' RETURNING", 'WHERE branch = $1 RETURNING'],
      ],
    ],
    async run(pattern) {
      const [one, other] = [accounts(pattern, withJitter(4)), accounts(pattern, withJitter(5))];
      const next = random(6);
      // Reserve money for an unrelated branch. If Confirm and Cancel both took effect on the same branch, the second
      // operation would take money from this reservation.
      await one.try({ branch: 'else', request: { amount: 5000 } });
      let confirmed = 0;
      for (let i = 0; i < 200; i += 1) {
        const branch = String(i);
        await one.try({ branch, request });
        const head = next(9) - 4;
        const replies = await Promise.all([
          pause(Math.max(0, head)).then(() => state(one.confirm({ branch }))),
          pause(Math.max(0, -head)).then(() => state(other.cancel({ branch }))),
        ]);
        const [end] = replies;
        if (end === 'confirmed') confirmed += 1;
        const now = { free: all - 5000 - 10 * confirmed, reserved: 5000, gone: 10 * confirmed };
        assert.deepEqual(await world.money(), now, `interleaving ${i}: ${replies}`);
        assert.deepEqual(replies, [end, end]);
      }
      assert.ok(
        confirmed > 20 && confirmed < 180,
        `the races were too one-sided: Confirm came first in ${confirmed} of 200`,
      );
    },
  },
];

describe('TCC participant', function () {
  this.timeout(60_000);

  before(() => world.start());
  after(() => world.close());
  beforeEach(() => world.fill());
  afterEach(() => world.empty());

  for (const { name, bugs, run } of cases) {
    it(name, async () => run(await import('../../../src/patterns/tcc-participant.ts')));
    bugs.forEach((bug, i) => {
      itOnMutant(`${name} (detects ${bugs.length > 1 ? `mutant ${i + 1}` : 'the mutant'})`, async () => {
        const mutant = await mutantOf<Participants>(file, bug);
        await assert.rejects(run(mutant), assert.AssertionError);
      });
    });
  }
});
