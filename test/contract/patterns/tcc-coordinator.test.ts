/**
 * Tests the TCC coordinator. Each test case must pass against the real implementation and fail against one or more
 * mutants (copies with deliberate bugs).
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type {
  Call,
  TccBranch,
  TccConfirmed,
  TccCoordinator,
  TccOptions,
} from '../../../src/patterns/tcc-coordinator.ts';
import { Commands } from '../../support/patterns/command-boundaries.ts';
import { type Bug, itOnMutant, mutantOf } from '../../support/patterns/mutants.ts';
import { price, World } from './tcc-fixture.ts';

type Pattern = typeof import('../../../src/patterns/tcc-coordinator.ts');

const file = join(import.meta.dirname, '../../../src/patterns/tcc-coordinator.ts');
const world = new World();

/** Calls the services, which use the unmodified participant pattern. */
let services: Call;
/** Service calls that have not returned yet. */
const inFlight = new Set<Promise<unknown>>();

/** A simulated coordinator process, with its own connections and command boundaries. */
interface Process {
  readonly tcc: TccCoordinator;
  readonly commands: Commands;
  sever(): void;
}

interface Setting extends TccOptions {
  readonly name?: string;
  readonly call?: Call;
  /** Intercepts the commands that the coordinator sends to its log. */
  readonly toLog?: (command: string, send: () => Promise<unknown>) => Promise<unknown>;
}

function coordinator({ TccCoordinator }: Pattern, setting: Setting = {}): Process {
  const { name = 'shop', call = services, toLog = (_, send) => send(), ...options } = setting;
  const commands = new Commands();
  const log = world.database('orders', <T>(command: string, send: () => Promise<T>) =>
    commands.around(command, () => toLog(command, send) as Promise<T>),
  );
  const counted: Call = (service, operation, request) =>
    commands.around(`${operation} ${service}`, () => call(service, operation, request));
  const tcc = new TccCoordinator(name, ['inventory', 'accounts'], log, counted, { attempts: 3, retry: 2, ...options });
  return { tcc, commands, sever: () => log.sever() };
}

/** The branches of a purchase, which reserve one item and the money to pay for it. */
const purchase: readonly TccBranch[] = [
  { service: 'inventory', request: { count: 1 } },
  { service: 'accounts', request: { amount: price } },
];

/**
 * Returns whether the transaction was confirmed. Fails the test unless it is confirmed or canceled within 5 seconds.
 */
async function outcomeOf({ TccCancelled }: Pattern, transaction: Promise<TccConfirmed>): Promise<boolean> {
  const end = await Promise.race([
    transaction.then(
      () => 'confirmed',
      (error: unknown) => (error instanceof TccCancelled ? 'cancelled' : error),
    ),
    pause(5000, 'neither confirmed nor canceled', { ref: false }),
  ]);
  assert.ok(end === 'confirmed' || end === 'cancelled', String(end));
  return end === 'confirmed';
}

/** Repeats recovery until no branch is open, because a request that was in flight during the crash may execute late. */
async function recoverAll(tcc: TccCoordinator, when = ''): Promise<void> {
  const until = performance.now() + 3000;
  for (;;) {
    const { untold } = await tcc.recover();
    assert.deepEqual(untold, [], when);
    if ((await world.open()) === 0) return;
    assert.ok(performance.now() < until, `branches are still open after 3 s, ${when}`);
  }
}

/** Returns a `Call` that fails with 'service unreachable' for the given service and operation. */
function silent(service: string, operation: string): Call {
  return (asked, wanted, request) =>
    asked === service && wanted === operation
      ? Promise.reject(new Error('service unreachable'))
      : services(asked, wanted, request);
}

interface Case {
  readonly name: string;
  /** The mutants that this test case must detect. Each inner array lists the source edits for one mutant. */
  readonly bugs: readonly (readonly Bug[])[];
  run(pattern: Pattern): Promise<void>;
}

const decidesFirst =
  'const outcome = await this.#decided(id);\n    const unacknowledged = await this.#sendDecision(addresses, outcome);';
const presumes = "const outcome = await this.#decide(id, 'cancel');";
const presumesSilently =
  "const outcome = ((await this.#log.query<{ outcome: TccOutcome }>('SELECT outcome FROM tcc_decisions WHERE id = $1', [id])).rows[0]?.outcome ?? 'cancel') as TccOutcome;";

const cases: readonly Case[] = [
  {
    name: 'reaches the same outcome on all branches after a crash at any point, and leaves nothing for a second recovery',
    bugs: [
      // The decision is never logged.
      [['const outcome = await this.#decided(id);', "const outcome = 'confirm' as TccOutcome;"]],
      // The decision is logged only after Confirm is sent.
      [
        [
          decidesFirst,
          "const unacknowledged = await this.#sendDecision(addresses, 'confirm');\n    const outcome = await this.#decided(id);",
        ],
      ],
      // Recovery ignores transactions that have no logged decision.
      [
        [
          presumes,
          `if ((await this.#log.query('SELECT FROM tcc_decisions WHERE id = $1', [id])).rowCount === 0) return;\n      ${presumes}`,
        ],
      ],
      // Recovery cancels every transaction, regardless of the log.
      [[presumes, "const outcome = 'cancel' as TccOutcome;"]],
    ],
    async run(pattern) {
      let bought = 0;
      let boundary = 1;
      for (let alive = false; !alive; boundary += 1) {
        const when = `crashed at boundary ${boundary}`;
        const [crashable, after] = [coordinator(pattern), coordinator(pattern)];
        const died = crashable.commands.dieAt(boundary, crashable.sever);
        alive = await Promise.race([died.then(() => false), outcomeOf(pattern, crashable.tcc.run(purchase))]);
        await after.tcc.recover();
        // A request that was in flight during the crash still arrives, possibly after the first recovery.
        await Promise.allSettled(inFlight);
        await recoverAll(after.tcc, when);
        assert.deepEqual(await after.tcc.recover(), { confirmed: [], cancelled: [], untold: [] }, when);
        bought = Math.max(bought, (await world.money()).gone / price);
        await world.assertBought(bought, when);
        for (const { sever } of [crashable, after]) sever();
      }
      // The coordinator sends five commands: two Try calls, one write to the decision log and two Confirm calls. Check
      // that the loop injected a crash before and after each command.
      assert.equal(boundary, 2 * (2 + 1 + 2) + 2);
      assert.equal((await world.decisions()).confirm, bought);
    },
  },
  {
    name: 'completes a partially confirmed transaction after a crash, even with two concurrent recoveries',
    bugs: [[[presumes, "const outcome = 'cancel' as TccOutcome;"]]],
    async run(pattern) {
      const crashable = coordinator(pattern);
      const stops = [
        crashable.commands.stopAt(['before', 'confirm accounts']),
        crashable.commands.stopAt(['after', 'confirm inventory']),
      ];
      crashable.tcc.run(purchase).catch(() => {});
      await Promise.all(stops.map(({ reached }) => reached));
      crashable.sever();
      assert.deepEqual([(await world.stock()).reserved, (await world.money()).reserved], [0, price]);
      const [one, other] = [coordinator(pattern), coordinator(pattern)];
      const both = [one, other].map(({ commands }) => commands.stopAt(['after', 'INSERT INTO tcc_decisions']));
      const recoveries = [one.tcc.recover(), other.tcc.recover()];
      await Promise.race([Promise.all(both.map(({ reached }) => reached)), Promise.all(recoveries)]);
      for (const { go } of both) go();
      for (const { untold } of await Promise.all(recoveries)) assert.deepEqual(untold, []);
      await world.assertBought(1);
    },
  },
  {
    name: 'cancels all branches when one is refused, and reports the service and the reason',
    bugs: [
      [['const refusal = refusals.find((reason) => reason !== undefined);', 'const refusal = refusals[1];']],
      [['reason ?? state', "''"]],
      [["await this.#sendDecision(addresses, 'cancel');\n", '\n']],
    ],
    async run(pattern) {
      const { tcc } = coordinator(pattern);
      const tooMany = [{ service: 'inventory', request: { count: 1001 } }, ...purchase.slice(1)];
      const error = await tcc.run(tooMany).then(
        () => assert.fail('the transaction was confirmed'),
        (error: unknown) => error,
      );
      assert.ok(error instanceof pattern.TccCancelled, String(error));
      await world.assertBought(0);
      assert.match(error.message, /inventory: sold out/);
      assert.deepEqual(await world.decisions(), { confirm: 0, cancel: 0 });
    },
  },
  {
    name: 'cancels branches whose Try got no response or is still in flight',
    bugs: [
      [
        [
          "await this.#sendDecision(addresses, 'cancel');\n",
          "await this.#sendDecision(addresses.filter((_, i) => refusals[i] === undefined), 'cancel');\n",
        ],
      ],
      [['} catch (error) {\n      return', '} catch (error) {\n      return undefined;\n      return']],
    ],
    async run(pattern) {
      let late: Promise<unknown> = Promise.reject(new Error('the Try was not sent'));
      late.catch(() => {});
      const way = Promise.withResolvers<void>();
      const { tcc } = coordinator(pattern, {
        call: async (service, operation, request) => {
          if (operation !== 'try') return services(service, operation, request);
          // Delay the Try request to the accounts service, and drop the inventory service's response.
          if (service === 'accounts') late = way.promise.then(() => services(service, operation, request));
          else await services(service, operation, request);
          throw new Error('no response');
        },
      });
      assert.equal(await outcomeOf(pattern, tcc.run(purchase)), false);
      way.resolve();
      assert.deepEqual(await late, { state: 'cancelled' });
      await world.assertBought(0);
    },
  },
  {
    name: 'reaches a single decision when recovery runs at any point of a live transaction',
    bugs: [
      // Recovery does not log its decision to cancel.
      [[presumes, presumesSilently]],
      // The log allows an existing decision to be overwritten.
      [['SET outcome = made.outcome', 'SET outcome = EXCLUDED.outcome']],
      // The coordinator uses its proposed outcome instead of the logged outcome.
      [
        [
          'return await this.#decide(id, ',
          'return await (async (...asked: [string, TccOutcome]) => { await this.#decide(...asked); return asked[1]; })(id, ',
        ],
      ],
    ],
    async run(pattern) {
      let bought = 0;
      let cancelled = 0;
      for (let boundary = 1; boundary <= 2 * (2 + 1 + 2); boundary += 1) {
        const when = `paused at boundary ${boundary}`;
        const [first, second] = [coordinator(pattern), coordinator(pattern)];
        const stop = first.commands.stopAt(boundary);
        const transaction = first.tcc.run(purchase);
        transaction.catch(() => {});
        await stop.reached;
        // Wait for any other requests that are in flight.
        await Promise.allSettled(inFlight);
        await recoverAll(second.tcc, when);
        stop.go();
        if (await outcomeOf(pattern, transaction)) bought += 1;
        else cancelled += 1;
        await recoverAll(second.tcc, when);
        await world.assertBought(bought, when);
        assert.equal((await world.decisions()).confirm, bought, when);
        for (const { sever } of [first, second]) sever();
      }
      assert.ok(bought > 0 && cancelled > 0, `${bought} bought, ${cancelled} canceled`);
    },
  },
  {
    name: 'stays atomic when the coordinator finishes at any point of a recovery',
    bugs: [[[presumes, presumesSilently]], [['SET outcome = made.outcome', 'SET outcome = EXCLUDED.outcome']]],
    async run(pattern) {
      let bought = 0;
      // Recovery queries two services for open branches, logs a decision, and sends it to both services.
      for (let boundary = 1; boundary <= 2 * (2 + 1 + 2); boundary += 1) {
        const when = `recovery paused at boundary ${boundary}`;
        const [first, second] = [coordinator(pattern), coordinator(pattern)];
        const undecided = first.commands.stopAt(['before', 'INSERT INTO tcc_decisions']);
        const transaction = first.tcc.run(purchase);
        transaction.catch(() => {});
        await undecided.reached;
        const stop = second.commands.stopAt(boundary);
        const recovery = second.tcc.recover();
        await stop.reached;
        undecided.go();
        if (await outcomeOf(pattern, transaction)) bought += 1;
        stop.go();
        assert.deepEqual((await recovery).untold, [], when);
        await recoverAll(second.tcc, when);
        await world.assertBought(bought, when);
        for (const { sever } of [first, second]) sever();
      }
    },
  },
  {
    name: 'does not recover branches that are newer than `olderThan`',
    bugs: [[['{ coordinator: this.#name, olderThan }', '{ coordinator: this.#name, olderThan: 0 * olderThan }']]],
    async run(pattern) {
      const first = coordinator(pattern);
      const stop = first.commands.stopAt(['before', 'INSERT INTO tcc_decisions']);
      const transaction = first.tcc.run(purchase);
      transaction.catch(() => {});
      await stop.reached;
      const recovered = await coordinator(pattern).tcc.recover(60_000);
      stop.go();
      assert.deepEqual(recovered, { confirmed: [], cancelled: [], untold: [] });
      assert.equal(await outcomeOf(pattern, transaction), true);
      await world.assertBought(1);
    },
  },
  {
    name: 'checks the log when the response to writing its decision is lost',
    bugs: [
      [[".catch(() => this.#decide(id, 'cancel'))", '']],
      [[".catch(() => this.#decide(id, 'cancel'))", ".catch(() => 'cancel' as TccOutcome)"]],
    ],
    async run(pattern) {
      let lost = false;
      const { tcc } = coordinator(pattern, {
        toLog: async (_, send) => {
          const reply = await send();
          if (lost) return reply;
          lost = true;
          throw new Error('Connection terminated unexpectedly');
        },
      });
      assert.equal(await outcomeOf(pattern, tcc.run(purchase)), true);
      await world.assertBought(1);
    },
  },
  {
    name: 'stays in doubt while the log is unreachable, and then recovers the logged outcome',
    bugs: [
      [
        [
          'throw new TccInDoubt(',
          "await Promise.all(this.#services.map((service, i) => this.#end({ service, branch: id + ':' + i }, 'cancel')));\n      throw new TccInDoubt(",
        ],
      ],
    ],
    async run(pattern) {
      // The decision reaches the log, but the response and all later requests are lost.
      let arrived = 0;
      const { tcc } = coordinator(pattern, {
        toLog: async (_, send) => {
          arrived += 1;
          if (arrived === 1) await send();
          throw new Error('no response');
        },
      });
      await assert.rejects(tcc.run(purchase), pattern.TccInDoubt);
      assert.deepEqual([(await world.stock()).reserved, (await world.money()).reserved], [1, price]);
      await recoverAll(coordinator(pattern).tcc);
      await world.assertBought(1);
    },
  },
  {
    name: 'retries a Confirm that gets no response',
    bugs: [[['attempt < this.#attempts', 'attempt < 1']]],
    async run(pattern) {
      let asked = 0;
      const { tcc } = coordinator(pattern, {
        call: async (service, operation, request) => {
          const reply = await services(service, operation, request);
          if (operation !== 'confirm' || service !== 'accounts') return reply;
          asked += 1;
          if (asked < 3) throw new Error('no response');
          return reply;
        },
      });
      const { untold } = await tcc.run(purchase);
      assert.deepEqual(untold, []);
      await world.assertBought(1);
    },
  },
  {
    name: 'confirms while a service is down, reports that service, and completes its branch during recovery',
    bugs: [
      [['return addresses.filter((_, i) => !results[i])', 'return addresses.filter((_, i) => !results[i] && i < 0)']],
      [['listBranches(service).catch(() => unacknowledged.add(service))', 'listBranches(service).catch(() => {})']],
    ],
    async run(pattern) {
      const { tcc } = coordinator(pattern, { call: silent('accounts', 'confirm') });
      const { id, untold } = await tcc.run(purchase);
      assert.deepEqual(untold, ['accounts']);
      assert.deepEqual(await tcc.recover(), { confirmed: [id], cancelled: [], untold: ['accounts'] });
      const partitioned = coordinator(pattern, { call: silent('accounts', 'open') });
      assert.deepEqual(await partitioned.tcc.recover(), { confirmed: [], cancelled: [], untold: ['accounts'] });
      const connected = coordinator(pattern);
      assert.deepEqual(await connected.tcc.recover(), { confirmed: [id], cancelled: [], untold: [] });
      await world.assertBought(1);
    },
  },
  {
    name: 'reports a branch as unfinished when its state differs from the decision',
    bugs: [[["return state === (outcome === 'confirm' ? 'confirmed' : 'cancelled');", 'return state.length > 0;']]],
    async run(pattern) {
      const { tcc } = coordinator(pattern, {
        call: async (service, operation, request) => {
          const reply = await services(service, operation, request);
          // Simulate a manual cancellation of the branch.
          if (service === 'accounts' && operation === 'try') await services(service, 'cancel', request);
          return reply;
        },
      });
      const { untold } = await tcc.run(purchase);
      assert.deepEqual(untold, ['accounts']);
    },
  },
  {
    name: 'ignores transactions from coordinators with other names',
    bugs: [[['{ coordinator: this.#name, olderThan }', "{ coordinator: 'other', olderThan }"]]],
    async run(pattern) {
      const others = ['shop2', 'shop-2', 'other'].map((name) => coordinator(pattern, { name }));
      const stops = others.map(({ commands }) => commands.stopAt(['before', 'INSERT INTO tcc_decisions']));
      for (const { tcc } of others) tcc.run(purchase).catch(() => {});
      await Promise.all(stops.map(({ reached }) => reached));
      for (const { sever } of others) sever();
      assert.deepEqual(await coordinator(pattern).tcc.recover(), { confirmed: [], cancelled: [], untold: [] });
      assert.equal(await world.open(), 6);
    },
  },
  {
    name: 'deletes confirm decisions once all branches are finished, and never deletes cancel decisions',
    bugs: [
      [['!needed.has(id)', "id !== ''"]],
      [["outcome = 'confirm' AND ", '']],
      [["AND decided < clock_timestamp() - $2 * interval '1 ms'", 'AND $2 >= 0']],
    ],
    async run(pattern) {
      const [healthy, late] = [coordinator(pattern), coordinator(pattern)];
      // Recovery cancels this transaction and logs that decision.
      const undecided = late.commands.stopAt(['before', 'INSERT INTO tcc_decisions']);
      const transaction = late.tcc.run(purchase);
      transaction.catch(() => {});
      await undecided.reached;
      await recoverAll(healthy.tcc);
      await healthy.tcc.run(purchase);
      await coordinator(pattern, { call: silent('accounts', 'confirm') }).tcc.run(purchase);
      await healthy.tcc.forget(60_000);
      assert.deepEqual(await world.decisions(), { confirm: 2, cancel: 1 });
      assert.equal(await healthy.tcc.forget(0), 1);
      assert.deepEqual(await world.decisions(), { confirm: 1, cancel: 1 });
      undecided.go();
      assert.equal(await outcomeOf(pattern, transaction), false);
      await recoverAll(healthy.tcc);
      await world.assertBought(2);
    },
  },
  {
    name: "repeats a Confirm that was lost when the service's database crashed",
    bugs: [[[presumes, "const outcome = 'cancel' as TccOutcome;"]]],
    async run(pattern) {
      const { tcc } = coordinator(pattern);
      let bought = 0;
      // The Confirm transaction is sometimes flushed to disk before the crash. Repeat until a crash loses the
      // transaction.
      while ((await world.open()) === 0) {
        assert.ok(bought < 20, 'none of the crashes lost a Confirm');
        assert.deepEqual((await tcc.run(purchase)).untold, []);
        bought += 1;
        await world.crash('accounts');
      }
      await recoverAll(tcc);
      await world.assertBought(bought);
    },
  },
  {
    name: 'rejects a branch for an unknown service, which recovery would never query',
    bugs: [[['if (unlisted) throw', 'if (unlisted && !unlisted) throw']]],
    async run(pattern) {
      const { tcc } = coordinator(pattern);
      await assert.rejects(tcc.run([...purchase, { service: 'savings', request: {} }]), /has no service named savings/);
      assert.equal(await outcomeOf(pattern, tcc.run(purchase)), true);
      await world.assertBought(1);
    },
  },
];

describe('TCC coordinator', function () {
  this.timeout(60_000);

  before(() => world.start());
  after(() => world.close());
  beforeEach(async () => {
    await world.fill();
    const call = world.services(await import('../../../src/patterns/tcc-participant.ts'));
    services = (service, operation, request) => {
      const answer = call(service, operation, request);
      inFlight.add(answer);
      return answer.finally(() => inFlight.delete(answer));
    };
  });
  afterEach(() => world.empty());

  for (const { name, bugs, run } of cases) {
    it(name, async () => run(await import('../../../src/patterns/tcc-coordinator.ts')));
    bugs.forEach((bug, i) => {
      itOnMutant(`${name} (detects ${bugs.length > 1 ? `mutant ${i + 1}` : 'the mutant'})`, async () => {
        const mutant = await mutantOf<Pattern>(file, bug);
        await assert.rejects(run(mutant), assert.AssertionError);
      });
    });
  }
});
