/** The cases that a coordinator of TCC has to handle, each on the pattern and on twins that do not. */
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
import { Commands } from '../../support/command-boundaries.ts';
import { type Bug, itOnMutant, mutantOf } from '../../support/mutants.ts';
import { price, World } from './tcc-fixture.ts';

type Pattern = typeof import('../../../src/patterns/tcc-coordinator.ts');

const file = join(import.meta.dirname, '../../../src/patterns/tcc-coordinator.ts');
const world = new World();

/** Calls the services of the reference. */
let services: Call;
/** Calls that services have not answered yet. */
const underWay = new Set<Promise<unknown>>();

/** A coordinator with sessions and commands of its own, as if it were a process. */
interface Process {
  readonly tcc: TccCoordinator;
  readonly commands: Commands;
  sever(): void;
}

interface Setting extends TccOptions {
  readonly name?: string;
  readonly call?: Call;
  /** What comes between the coordinator and its log. */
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

/** An article and its price. */
const purchase: readonly TccBranch[] = [
  { service: 'inventory', request: { count: 1 } },
  { service: 'accounts', request: { amount: price } },
];

/** Whether it was confirmed; it must have an end, and no other than these two. */
async function outcomeOf({ TccCancelled }: Pattern, transaction: Promise<TccConfirmed>): Promise<boolean> {
  const end = await Promise.race([
    transaction.then(
      () => 'confirmed',
      (error: unknown) => (error instanceof TccCancelled ? 'cancelled' : error),
    ),
    pause(5000, 'neither confirmed nor cancelled', { ref: false }),
  ]);
  assert.ok(end === 'confirmed' || end === 'cancelled', String(end));
  return end === 'confirmed';
}

/** Recovers until nothing is open: an operation that was under way when the coordinator died may be carried out late. */
async function recoverAll(tcc: TccCoordinator, when = ''): Promise<void> {
  const until = performance.now() + 3000;
  for (;;) {
    const { untold } = await tcc.recover();
    assert.deepEqual(untold, [], when);
    if ((await world.open()) === 0) return;
    assert.ok(performance.now() < until, `open 3 s later, ${when}`);
  }
}

/** No answer is heard from a service; of `operation` only. */
function silent(service: string, operation: string): Call {
  return (asked, wanted, request) =>
    asked === service && wanted === operation
      ? Promise.reject(new Error('nobody there'))
      : services(asked, wanted, request);
}

interface Case {
  readonly name: string;
  /** Each a twin. */
  readonly bugs: readonly (readonly Bug[])[];
  run(pattern: Pattern): Promise<void>;
}

const decidesFirst = 'const outcome = await this.#decided(id);\n    const untold = await this.#tell(asked, outcome);';
const presumes = "const outcome = await this.#decide(id, 'cancel');";
const presumesSilently =
  "const outcome = ((await this.#log.query<{ outcome: TccOutcome }>('SELECT outcome FROM tcc_decisions WHERE id = $1', [id])).rows[0]?.outcome ?? 'cancel') as TccOutcome;";

const cases: readonly Case[] = [
  {
    name: 'ends everywhere alike wherever it dies, and a second recovery finds nothing to do',
    bugs: [
      // No decision is written down.
      [['const outcome = await this.#decided(id);', "const outcome = 'confirm' as TccOutcome;"]],
      // It is written down too late.
      [
        [
          decidesFirst,
          "const untold = await this.#tell(asked, 'confirm');\n    const outcome = await this.#decided(id);",
        ],
      ],
      // What is abandoned is left alone.
      [
        [
          presumes,
          `if ((await this.#log.query('SELECT FROM tcc_decisions WHERE id = $1', [id])).rowCount === 0) return;\n      ${presumes}`,
        ],
      ],
      // All is presumed to be cancelled.
      [[presumes, "const outcome = 'cancel' as TccOutcome;"]],
    ],
    async run(pattern) {
      let bought = 0;
      let boundary = 1;
      for (let alive = false; !alive; boundary += 1) {
        const when = `dead at boundary ${boundary}`;
        const [mortal, after] = [coordinator(pattern), coordinator(pattern)];
        const died = mortal.commands.dieAt(boundary, mortal.sever);
        alive = await Promise.race([died.then(() => false), outcomeOf(pattern, mortal.tcc.run(purchase))]);
        await after.tcc.recover();
        // A call that was on its way at the death arrives all the same, and may have come after the recovery.
        await Promise.allSettled(underWay);
        await recoverAll(after.tcc, when);
        assert.deepEqual(await after.tcc.recover(), { confirmed: [], cancelled: [], untold: [] }, when);
        bought = Math.max(bought, (await world.money()).gone / price);
        await world.assertBought(bought, when);
        for (const { sever } of [mortal, after]) sever();
      }
      // Two tries, the decision, two confirmations; it dies before and after each of them.
      assert.equal(boundary, 2 * (2 + 1 + 2) + 2);
      assert.equal((await world.decisions()).confirm, bought);
    },
  },
  {
    name: 'finishes after it was killed when one of two had confirmed, also by two recoveries at once',
    bugs: [[[presumes, "const outcome = 'cancel' as TccOutcome;"]]],
    async run(pattern) {
      const mortal = coordinator(pattern);
      const stops = [
        mortal.commands.stopAt(['before', 'confirm accounts']),
        mortal.commands.stopAt(['after', 'confirm inventory']),
      ];
      mortal.tcc.run(purchase).catch(() => {});
      await Promise.all(stops.map(({ reached }) => reached));
      mortal.sever();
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
    name: 'cancels everywhere when one refuses, and says who and why',
    bugs: [
      [['const refusal = refusals.find((reason) => reason !== undefined);', 'const refusal = refusals[1];']],
      [['reason ?? state', "''"]],
      [["await this.#tell(asked, 'cancel');\n", '\n']],
    ],
    async run(pattern) {
      const { tcc } = coordinator(pattern);
      const dear = [{ service: 'inventory', request: { count: 1001 } }, ...purchase.slice(1)];
      const error = await tcc.run(dear).then(
        () => assert.fail('it was confirmed'),
        (error: unknown) => error,
      );
      assert.ok(error instanceof pattern.TccCancelled, String(error));
      await world.assertBought(0);
      assert.match(error.message, /inventory: sold out/);
      assert.deepEqual(await world.decisions(), { confirm: 0, cancel: 0 });
    },
  },
  {
    name: 'cancels also where it has heard no answer to the try, and where the try is still on its way',
    bugs: [
      [
        [
          "await this.#tell(asked, 'cancel');\n",
          "await this.#tell(asked.filter((_, i) => refusals[i] === undefined), 'cancel');\n",
        ],
      ],
      [['} catch (error) {\n      return', '} catch (error) {\n      return undefined;\n      return']],
    ],
    async run(pattern) {
      let late: Promise<unknown> = Promise.reject(new Error('it was not sent'));
      late.catch(() => {});
      const way = Promise.withResolvers<void>();
      const { tcc } = coordinator(pattern, {
        call: async (service, operation, request) => {
          if (operation !== 'try') return services(service, operation, request);
          // The one comes late, and of the other the reply is lost.
          if (service === 'accounts') late = way.promise.then(() => services(service, operation, request));
          else await services(service, operation, request);
          throw new Error('no answer');
        },
      });
      assert.equal(await outcomeOf(pattern, tcc.run(purchase)), false);
      way.resolve();
      assert.deepEqual(await late, { state: 'cancelled' });
      await world.assertBought(0);
    },
  },
  {
    name: 'may be recovered while it is at work, at any moment: one of them decides',
    bugs: [
      // The recovery does not write down what it presumes.
      [[presumes, presumesSilently]],
      // The last one to write decides.
      [['SET outcome = made.outcome', 'SET outcome = EXCLUDED.outcome']],
      // The coordinator takes its own word for it.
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
        const when = `stopped at boundary ${boundary}`;
        const [first, second] = [coordinator(pattern), coordinator(pattern)];
        const stop = first.commands.stopAt(boundary);
        const transaction = first.tcc.run(purchase);
        transaction.catch(() => {});
        await stop.reached;
        // Whatever else was on its way has arrived.
        await Promise.allSettled(underWay);
        await recoverAll(second.tcc, when);
        stop.go();
        if (await outcomeOf(pattern, transaction)) bought += 1;
        else cancelled += 1;
        await recoverAll(second.tcc, when);
        await world.assertBought(bought, when);
        assert.equal((await world.decisions()).confirm, bought, when);
        for (const { sever } of [first, second]) sever();
      }
      assert.ok(bought > 0 && cancelled > 0, `${bought} bought, ${cancelled} cancelled`);
    },
  },
  {
    name: 'may end a transaction while a recovery is at work, at any moment',
    bugs: [[[presumes, presumesSilently]], [['SET outcome = made.outcome', 'SET outcome = EXCLUDED.outcome']]],
    async run(pattern) {
      let bought = 0;
      // It asks two services what is open, decides, tells two.
      for (let boundary = 1; boundary <= 2 * (2 + 1 + 2); boundary += 1) {
        const when = `recovery stopped at boundary ${boundary}`;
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
    name: 'is left alone by a recovery while its tries are young',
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
    name: 'asks the log when it did not hear whether it has decided',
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
    name: 'stays in doubt while the log is silent, and then is what it says',
    bugs: [
      [
        [
          'throw new TccInDoubt(',
          "await Promise.all(this.#services.map((service, i) => this.#end({ service, branch: id + ':' + i }, 'cancel')));\n      throw new TccInDoubt(",
        ],
      ],
    ],
    async run(pattern) {
      // The decision has arrived; nothing is heard of it, and nothing more arrives.
      let arrived = 0;
      const { tcc } = coordinator(pattern, {
        toLog: async (_, send) => {
          arrived += 1;
          if (arrived === 1) await send();
          throw new Error('no answer');
        },
      });
      await assert.rejects(tcc.run(purchase), pattern.TccInDoubt);
      assert.deepEqual([(await world.stock()).reserved, (await world.money()).reserved], [1, price]);
      await recoverAll(coordinator(pattern).tcc);
      await world.assertBought(1);
    },
  },
  {
    name: 'asks a service again that did not answer to the confirmation',
    bugs: [[['attempt < this.#attempts', 'attempt < 1']]],
    async run(pattern) {
      let asked = 0;
      const { tcc } = coordinator(pattern, {
        call: async (service, operation, request) => {
          const reply = await services(service, operation, request);
          if (operation !== 'confirm' || service !== 'accounts') return reply;
          asked += 1;
          if (asked < 3) throw new Error('no answer');
          return reply;
        },
      });
      const { untold } = await tcc.run(purchase);
      assert.deepEqual(untold, []);
      await world.assertBought(1);
    },
  },
  {
    name: 'is confirmed also where a service is down, and says so; a recovery finishes it',
    bugs: [
      [['return asked.filter((_, i) => !told[i])', 'return asked.filter((_, i) => !told[i] && i < 0)']],
      [['look(service).catch(() => untold.add(service))', 'look(service).catch(() => {})']],
    ],
    async run(pattern) {
      const { tcc } = coordinator(pattern, { call: silent('accounts', 'confirm') });
      const { id, untold } = await tcc.run(purchase);
      assert.deepEqual(untold, ['accounts']);
      assert.deepEqual(await tcc.recover(), { confirmed: [id], cancelled: [], untold: ['accounts'] });
      const deaf = coordinator(pattern, { call: silent('accounts', 'open') });
      assert.deepEqual(await deaf.tcc.recover(), { confirmed: [], cancelled: [], untold: ['accounts'] });
      const whole = coordinator(pattern);
      assert.deepEqual(await whole.tcc.recover(), { confirmed: [id], cancelled: [], untold: [] });
      await world.assertBought(1);
    },
  },
  {
    name: 'does not take for done what a service says it has done otherwise',
    bugs: [[["return state === (outcome === 'confirm' ? 'confirmed' : 'cancelled');", 'return state.length > 0;']]],
    async run(pattern) {
      const { tcc } = coordinator(pattern, {
        call: async (service, operation, request) => {
          const reply = await services(service, operation, request);
          // Somebody cancels it by hand.
          if (service === 'accounts' && operation === 'try') await services(service, 'cancel', request);
          return reply;
        },
      });
      const { untold } = await tcc.run(purchase);
      assert.deepEqual(untold, ['accounts']);
    },
  },
  {
    name: 'leaves alone what coordinators of another name have begun',
    bugs: [[['{ coordinator: this.#name, olderThan }', "{ coordinator: 'other', olderThan }"]]],
    async run(pattern) {
      const mortals = ['shop2', 'shop-2', 'other'].map((name) => coordinator(pattern, { name }));
      const stops = mortals.map(({ commands }) => commands.stopAt(['before', 'INSERT INTO tcc_decisions']));
      for (const { tcc } of mortals) tcc.run(purchase).catch(() => {});
      await Promise.all(stops.map(({ reached }) => reached));
      for (const { sever } of mortals) sever();
      assert.deepEqual(await coordinator(pattern).tcc.recover(), { confirmed: [], cancelled: [], untold: [] });
      assert.equal(await world.open(), 6);
    },
  },
  {
    name: 'forgets decisions when all have been told, and those to cancel never',
    bugs: [
      [['!needed.has(id)', "id !== ''"]],
      [["outcome = 'confirm' AND ", '']],
      [["AND decided < clock_timestamp() - $2 * interval '1 ms'", 'AND $2 >= 0']],
    ],
    async run(pattern) {
      const [told, late] = [coordinator(pattern), coordinator(pattern)];
      // One is given up by a recovery, which writes it down.
      const undecided = late.commands.stopAt(['before', 'INSERT INTO tcc_decisions']);
      const transaction = late.tcc.run(purchase);
      transaction.catch(() => {});
      await undecided.reached;
      await recoverAll(told.tcc);
      await told.tcc.run(purchase);
      await coordinator(pattern, { call: silent('accounts', 'confirm') }).tcc.run(purchase);
      await told.tcc.forget(60_000);
      assert.deepEqual(await world.decisions(), { confirm: 2, cancel: 1 });
      assert.equal(await told.tcc.forget(0), 1);
      assert.deepEqual(await world.decisions(), { confirm: 1, cancel: 1 });
      undecided.go();
      assert.equal(await outcomeOf(pattern, transaction), false);
      await recoverAll(told.tcc);
      await world.assertBought(2);
    },
  },
  {
    name: 'confirms again what a crash of a service’s server has taken back',
    bugs: [[[presumes, "const outcome = 'cancel' as TccOutcome;"]]],
    async run(pattern) {
      const { tcc } = coordinator(pattern);
      let bought = 0;
      // Sometimes the disk is faster than the crash: then once more.
      while ((await world.open()) === 0) {
        assert.ok(bought < 20, 'no crash has taken anything back');
        assert.deepEqual((await tcc.run(purchase)).untold, []);
        bought += 1;
        await world.crash('accounts');
      }
      await recoverAll(tcc);
      await world.assertBought(bought);
    },
  },
  {
    name: 'begins nothing at a service where no recovery would look for it',
    bugs: [[['if (stranger) throw', 'if (stranger && !stranger) throw']]],
    async run(pattern) {
      const { tcc } = coordinator(pattern);
      await assert.rejects(
        tcc.run([...purchase, { service: 'savings', request: {} }]),
        /does not know a service savings/,
      );
      assert.equal(await outcomeOf(pattern, tcc.run(purchase)), true);
      await world.assertBought(1);
    },
  },
];

describe('a coordinator of TCC', function () {
  this.timeout(60_000);

  before(() => world.start());
  after(() => world.close());
  beforeEach(async () => {
    await world.fill();
    const call = world.services(await import('../../../src/patterns/tcc-participant.ts'));
    services = (service, operation, request) => {
      const answer = call(service, operation, request);
      underWay.add(answer);
      return answer.finally(() => underWay.delete(answer));
    };
  });
  afterEach(() => world.empty());

  for (const { name, bugs, run } of cases) {
    it(name, async () => run(await import('../../../src/patterns/tcc-coordinator.ts')));
    bugs.forEach((bug, i) => {
      itOnMutant(`${name}: its twin does not${bugs.length > 1 ? ` (${i + 1})` : ''}`, async () => {
        const twin = await mutantOf<Pattern>(file, bug);
        await assert.rejects(run(twin), assert.AssertionError);
      });
    });
  }
});
