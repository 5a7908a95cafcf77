/**
 * Tests the saga orchestrator and its steps. Each test case must pass against the real implementation and fail against
 * a mutant (a copy with a deliberate bug).
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Call, SagaState, SagaStep } from '../../../src/patterns/saga.ts';
import type { StepId } from '../../../src/patterns/saga-step.ts';
import type { ServerNode } from '../../../src/servers/runtimes/runtime.ts';
import { Commands } from '../../support/patterns/command-boundaries.ts';
import { type Bug, itOnMutant, mutantOf } from '../../support/patterns/mutants.ts';
import { processesRuntime, startOptions, uniqueId } from '../support/runtimes.ts';
import { untilWaiting } from './lock-waits.ts';
import {
  callOf,
  compensated,
  done,
  type Modules,
  orchestratorOf,
  order,
  refused,
  type Services,
  servicesOf,
  untouched,
  World,
} from './saga-fixture.ts';
import { storm } from './saga-stress.ts';

const folder = join(import.meta.dirname, '../../../src/patterns');
const place = processesRuntime();
let world: World;

interface Case {
  readonly name: string;
  /** The module to mutate, which is either the orchestrator or the participant side. */
  readonly in: 'saga' | 'step';
  readonly bug: readonly Bug[];
  run(modules: Modules): Promise<void>;
}

/** Resumes unfinished sagas, as a replacement orchestrator would, until the given saga reaches a final state. */
async function runToCompletion({ saga }: Modules, id: string, call: Call): Promise<SagaState | undefined> {
  const by = orchestratorOf(world.databases, call);
  for (const limit = performance.now() + 5000; performance.now() < limit; ) {
    await saga.resumeSagas(by);
    const next = await saga.nextLeaseEnd(by.log);
    const { rows } = await by.log.query<SagaState>('SELECT state, reason, parked FROM saga WHERE id = $1', [id]);
    if (!rows[0] || ['done', 'compensated'].includes(rows[0].state)) return rows[0];
    await pause(next);
  }
  return assert.fail('the saga did not reach a final state');
}

/** Creates a simulated process that crashes if it reaches the given boundary. */
function crashingAt(boundary: number) {
  const commands = new Commands();
  const databases = world.open(commands.around);
  const died = commands.dieAt(boundary, () => {
    for (const database of Object.values(databases)) database.sever();
  });
  const orchestrator = (services: Services) => orchestratorOf(databases, callOf(services, commands.around));
  return { commands, databases, died, orchestrator };
}

/**
 * Kills the orchestrator at each command boundary in turn. After a crash at the nth boundary, the replacement
 * orchestrator is also killed when it reaches its own nth boundary.
 */
async function atEveryBoundary(
  modules: Modules,
  steps: readonly SagaStep[],
  end: 'done' | 'compensated',
  services: Services = servicesOf(modules, world.databases),
): Promise<void> {
  for (let boundary = 1; ; boundary += 1) {
    await world.fill();
    const first = crashingAt(boundary);
    const run = modules.saga.runSaga(first.orchestrator(services), 'order-1', steps, {});
    await Promise.race([run, first.died]);
    const { passed } = first.commands;
    if (passed >= boundary) {
      await world.databases.orders.query('UPDATE saga SET claimed_until = now()');
      const second = crashingAt(boundary);
      await Promise.race([modules.saga.resumeSagas(second.orchestrator(services)), second.died]);
    }
    const state = await runToCompletion(modules, 'order-1', callOf(services));
    const what = { done, compensated, nothing: untouched }[state ? end : 'nothing'];
    assert.equal(await world.found(), what, `killed at boundary ${boundary}`);
    assert.equal(state?.state ?? end, end);
    if (passed < boundary) return assert.ok(boundary > 2 * steps.length, `only ${boundary} boundaries`);
  }
}

/** Returns a copy of the services with one operation replaced. */
function changed(services: Services, service: string, operation: string, put: Services[string][string]): Services {
  return { ...services, [service]: { ...services[service], [operation]: put } };
}

/** Returns a copy of the services in which one operation executes but its response is lost. */
function replyLost(services: Services, service: string, operation: string): Services {
  return changed(services, service, operation, async (id) => {
    await services[service]?.[operation]?.(id);
    throw new Error('the response was lost');
  });
}

/** Wraps `call` to record each request's service and operation. */
function recording(call: Call): { readonly call: Call; readonly asked: string[] } {
  const requested: string[] = [];
  return {
    asked: requested,
    call: (service, operation, request) => {
      requested.push(`${service} ${operation}`);
      return call(service, operation, request);
    },
  };
}

const cases: readonly Case[] = [
  {
    name: 'completes all steps or none when the orchestrator crashes at any point',
    in: 'saga',
    // The mutant runs the steps before it logs the saga.
    bug: [
      ['const { rowCount } = await by.log.query(\n    `INSERT', 'const begin = () => by.log.query(\n    `INSERT'],
      [
        'if (rowCount === 0) return stateOf(by.log, id);',
        `await forward(by, { id, steps, request, epoch: 1, state: 'running', undo_from: null }, 0);\n  await begin();`,
      ],
    ],
    run: (modules) => atEveryBoundary(modules, order, 'done'),
  },
  {
    name: 'compensates after a later step is refused, when the orchestrator crashes at any point',
    in: 'saga',
    bug: [[`state IN ('running', 'compensating') AND parked`, `state IN ('running') AND parked`]],
    run: (modules) => atEveryBoundary(modules, refused, 'compensated'),
  },
  {
    name: 'compensates a step with an unknown outcome, when the orchestrator crashes at any point',
    in: 'saga',
    bug: [[`outcome.state === 'refused' ? i - 1 : last`, 'i - 1']],
    run: (modules) =>
      atEveryBoundary(
        modules,
        refused,
        'compensated',
        replyLost(servicesOf(modules, world.databases), 'accounts', 'charge'),
      ),
  },
  {
    name: "continues forward after the pivot's response is lost, when the orchestrator crashes at any point",
    in: 'saga',
    bug: [[`if (outcome.state !== 'done') continue;`, 'continue;']],
    run: (modules) =>
      atEveryBoundary(modules, order, 'done', replyLost(servicesOf(modules, world.databases), 'accounts', 'charge')),
  },
  {
    name: 'commits a step and its outcome atomically when the service crashes at any point',
    in: 'step',
    bug: [[`if (!(await enter(session, id, 'done')))`, `if (!(await enter(database, id, 'done')))`]],
    run: (modules) => serviceAtEveryBoundary(modules, 'charge', 70),
  },
  {
    name: 'commits a compensation and its outcome atomically when the service crashes at any point',
    in: 'step',
    bug: [['await undo(session);', 'await undo(database);']],
    run: (modules) => serviceAtEveryBoundary(modules, 'refund', 100),
  },
  {
    name: 'runs a step once for 50 concurrent requests',
    in: 'step',
    bug: [[`if (!(await enter(session, id, 'done'))) return outcomeOf(session, id);`, '']],
    async run(modules) {
      await world.databases.accounts.query('UPDATE account SET balance = 10000');
      const { accounts } = servicesOf(modules, world.databases);
      const step = { saga: 'order-1', step: 2 };
      const outcomes = await Promise.all(Array.from({ length: 50 }, () => accounts.charge(step)));
      assert.ok(outcomes.every((outcome) => (outcome as SagaState).state === 'done'));
      assert.equal(await world.found(), 'orders: none; items: 10; money: 9970');
    },
  },
  {
    name: 'runs a single-statement step once for 50 concurrent requests',
    in: 'step',
    bug: [
      [`'done' WHERE EXISTS (SELECT FROM changed)`, `'done' WHERE EXISTS (SELECT FROM changed) ON CONFLICT DO NOTHING`],
    ],
    async run(modules) {
      await world.databases.accounts.query('UPDATE account SET balance = 10000');
      const outcomes = await Promise.all(Array.from({ length: 50 }, () => chargeInOneStatement(modules, 'order-1')));
      assert.ok(outcomes.every(({ state }) => state === 'done'));
      assert.equal(await world.found(), 'orders: none; items: 10; money: 9970');
    },
  },
  {
    name: 'permanently refuses a single-statement step that changes no rows',
    in: 'step',
    bug: [['await refuse(database, id, refusal)', `{ state: 'refused', reason: refusal }`]],
    async run(modules) {
      const refusal = { state: 'refused', reason: 'not enough money' };
      await world.databases.accounts.query('UPDATE account SET balance = 10');
      assert.deepEqual(await chargeInOneStatement(modules, 'order-1'), refusal);
      await world.databases.accounts.query('UPDATE account SET balance = 100');
      assert.deepEqual(await chargeInOneStatement(modules, 'order-1'), refusal);
      assert.equal(await world.found(), untouched);
      // Retrying a completed step must return 'done', even if the balance is too low for another charge.
      await chargeInOneStatement(modules, 'order-2');
      await world.databases.accounts.query('UPDATE account SET balance = 10');
      assert.deepEqual(await chargeInOneStatement(modules, 'order-2'), { state: 'done' });
    },
  },
  {
    name: 'leaves no effect when a single-statement step races with its compensation, in 200 runs',
    in: 'step',
    bug: [
      [`'done' WHERE EXISTS (SELECT FROM changed)`, `'done' WHERE EXISTS (SELECT FROM changed) ON CONFLICT DO NOTHING`],
    ],
    run: (modules) => raceWithCompensation(modules, ({ saga }) => chargeInOneStatement(modules, saga)),
  },
  {
    name: "rethrows a unique violation from the step's own statement",
    in: 'step',
    bug: [['if (!outcome) throw error;\n    return outcome;', `return outcome ?? { state: 'done' };`]],
    async run({ step }) {
      await world.databases.orders.query('CREATE UNIQUE INDEX own_key ON orders (id)');
      const open = (saga: string) =>
        step.runStatement(
          world.databases.orders,
          { saga, step: 0 },
          'INSERT INTO orders (id) VALUES ($1)',
          ['one'],
          '',
        );
      try {
        assert.deepEqual(await open('order-1'), { state: 'done' });
        await assert.rejects(open('order-2'), /own_key/);
      } finally {
        await world.databases.orders.query('DROP INDEX own_key');
      }
    },
  },
  {
    name: 'compensates a step once despite concurrent and repeated requests',
    in: 'step',
    bug: [[' FOR UPDATE', '']],
    async run(modules) {
      const { accounts } = servicesOf(modules, world.databases);
      const step = { saga: 'order-1', step: 2 };
      await accounts.charge(step);
      const gate = Promise.withResolvers<void>();
      const undoing = Promise.withResolvers<void>();
      const first = modules.step.compensateStep(world.databases.accounts, step, async (session) => {
        await session.query('UPDATE account SET balance = balance + 30');
        undoing.resolve();
        await gate.promise;
      });
      await undoing.promise;
      const second = accounts.refund(step);
      await untilWaiting(world.databases.accounts);
      gate.resolve();
      await Promise.all([first, second]);
      assert.deepEqual(await accounts.refund(step), { state: 'compensated' });
      assert.equal(await world.found(), untouched);
    },
  },
  {
    name: 'rejects every request for a step that arrives after its compensation',
    in: 'step',
    bug: [
      [
        `if (await enter(session, id, 'compensated')) return`,
        `if ((await session.query('SELECT FROM saga_step WHERE saga = $1 AND step = $2', [id.saga, id.step])).rowCount === 0) return`,
      ],
    ],
    async run(modules) {
      const { accounts } = servicesOf(modules, world.databases);
      const step = { saga: 'order-1', step: 2 };
      assert.deepEqual(await accounts.refund(step), { state: 'compensated' });
      assert.equal(await world.found(), untouched);
      for (let late = 0; late < 3; late += 1) {
        const { state } = (await accounts.charge(step)) as SagaState;
        assert.equal(state, 'compensated');
      }
      assert.equal(await world.found(), untouched);
    },
  },
  {
    name: 'leaves no effect when a step races with its compensation, in 200 runs',
    in: 'step',
    bug: [
      [
        `if (await enter(session, id, 'compensated')) return`,
        `if ((await session.query('SELECT FROM saga_step WHERE saga = $1 AND step = $2', [id.saga, id.step])).rowCount === 0) return`,
      ],
    ],
    run: (modules) => raceWithCompensation(modules, servicesOf(modules, world.databases).accounts.charge),
  },
  {
    name: 'returns the same refusal whenever a refused step is retried',
    in: 'step',
    bug: [
      [
        `await enter(database, id, 'refused', reason);\n  return outcomeOf(database, id);`,
        `return { state: 'refused', reason };`,
      ],
    ],
    async run(modules) {
      await world.databases.accounts.query('UPDATE account SET balance = 10');
      const { accounts } = servicesOf(modules, world.databases);
      const step = { saga: 'order-1', step: 2 };
      const refusal = { state: 'refused', reason: 'not enough money' };
      assert.deepEqual(await accounts.charge(step), refusal);
      await world.databases.accounts.query('UPDATE account SET balance = 100');
      assert.deepEqual(await accounts.charge(step), refusal);
      // A refused step has nothing to compensate.
      assert.deepEqual(await accounts.refund(step), refusal);
      assert.equal(await world.found(), untouched);
    },
  },
  {
    name: 'compensates in reverse order and reports the reason',
    in: 'saga',
    bug: [['for (let i = undoFrom; i >= 0; i -= 1)', 'for (let i = 0; i <= undoFrom; i += 1)']],
    async run(modules) {
      const { call, asked: requested } = recording(callOf(servicesOf(modules, world.databases)));
      const state = await modules.saga.runSaga(orchestratorOf(world.databases, call), 'order-1', refused, {});
      assert.deepEqual(requested, [
        ...['orders open', 'inventory reserve', 'accounts charge', 'inventory dispatch'],
        ...['accounts refund', 'inventory release', 'orders reject'],
      ]);
      assert.deepEqual(state, { state: 'compensated', reason: 'inventory dispatch: no lorry', parked: null });
      assert.equal(await world.found(), compensated);
    },
  },
  {
    name: 'retries a failing compensation with exponential backoff',
    in: 'saga',
    bug: [[' * 2 ** (failures - 1)', '']],
    async run(modules) {
      const services = servicesOf(modules, world.databases);
      const times: number[] = [];
      const failing = changed(services, 'accounts', 'refund', async (id) => {
        times.push(performance.now());
        if (times.length <= 5) throw new Error('accounts is down');
        return services.accounts.refund(id);
      });
      const by = { ...orchestratorOf(world.databases, callOf(failing)), backoff: 20, lease: 10_000 };
      const { state } = await modules.saga.runSaga(by, 'order-1', refused, {});
      assert.equal(state, 'compensated');
      assert.equal(await world.found(), compensated);
      const pauses = times.slice(1).map((time, i) => time - (times[i] ?? 0));
      // Timers can fire up to a millisecond early.
      for (const [i, ms] of pauses.entries()) assert.ok(ms >= 10 * 2 ** i - 1, `pause ${i + 1}: ${ms} ms`);
    },
  },
  {
    name: 'compensates a step that gets no response, and ignores its late requests',
    in: 'saga',
    bug: [[`outcome.state === 'refused' ? i - 1 : last`, 'i - 1']],
    async run(modules) {
      const services = servicesOf(modules, world.databases);
      const late: (() => Promise<unknown> | undefined)[] = [];
      const silent = changed(services, 'inventory', 'reserve', async (id) => {
        late.push(() => services.inventory.reserve(id));
        throw new Error('no response');
      });
      const by = { ...orchestratorOf(world.databases, callOf(silent)), lease: 10_000 };
      const state = await modules.saga.runSaga(by, 'order-1', order, {});
      assert.deepEqual(state, { state: 'compensated', reason: 'inventory reserve: no response', parked: null });
      assert.equal(late.length, by.tries);
      for (const arrive of late) await arrive();
      assert.equal(await world.found(), compensated);
    },
  },
  {
    name: 'never compensates after the pivot',
    in: 'saga',
    bug: [
      ['if (!compensation) throw new Stuck(reason);', ''],
      [`if (outcome.state !== 'done') continue;`, 'continue;'],
    ],
    async run(modules) {
      const services = servicesOf(modules, world.databases);
      let failures = 0;
      const failing = changed(services, 'orders', 'approve', async (id) => {
        failures += 1;
        if (failures <= 9) throw new Error('orders is down');
        return services.orders.approve(id);
      });
      const { call, asked: requested } = recording(callOf(failing));
      const by = { ...orchestratorOf(world.databases, call), longestPause: 5, lease: 10_000, parkAfter: 8 };
      const first = await modules.saga.runSaga(by, 'order-1', order, {});
      assert.equal(first.state, 'running');
      assert.equal(first.parked, 'orders approve: orders is down');
      assert.equal(await modules.saga.unparkSaga(by.log, 'order-1'), true);
      const last = await runToCompletion(modules, 'order-1', call);
      assert.equal(last?.state, 'done');
      assert.equal(await world.found(), done);
      const back = requested.filter((entry) => /reject|release|prevent/.test(entry));
      assert.deepEqual(back, []);
    },
  },
  {
    name: 'parks and lists a saga whose compensation keeps failing, and resumes it once it is unparked',
    in: 'saga',
    bug: [[`if (outcome.state === 'unknown') throw`, 'if (false) throw']],
    async run(modules) {
      const services = servicesOf(modules, world.databases);
      const failing = changed(services, 'inventory', 'release', () => Promise.reject(new Error('inventory is down')));
      const by = { ...orchestratorOf(world.databases, callOf(failing)), longestPause: 5, lease: 10_000 };
      const state = await modules.saga.runSaga(by, 'order-1', refused, {});
      assert.equal(state.state, 'compensating');
      const parked = [{ id: 'order-1', parked: 'inventory release: inventory is down' }];
      assert.deepEqual(await modules.saga.parkedSagas(by.log), parked);
      // A parked saga is not resumed, so its earlier steps are not compensated yet.
      await world.databases.orders.query('UPDATE saga SET claimed_until = now()');
      const fixed = { ...by, call: callOf(services) };
      assert.deepEqual(await modules.saga.resumeSagas(fixed), []);
      assert.equal(await world.found(), 'orders: pending; items: 9; money: 100');
      assert.equal(await modules.saga.unparkSaga(by.log, 'order-1'), true);
      assert.deepEqual(await modules.saga.resumeSagas(fixed), ['order-1']);
      assert.equal(await world.found(), compensated);
      assert.deepEqual(await modules.saga.parkedSagas(by.log), []);
    },
  },
  {
    name: 'changes nothing when a paused orchestrator resumes after a takeover',
    in: 'saga',
    bug: [['AND epoch = $2`', 'AND epoch >= $2`']],
    async run(modules) {
      const services = servicesOf(modules, world.databases);
      const asleep = Promise.withResolvers<void>();
      const gate = Promise.withResolvers<void>();
      const call: Call = async (service, operation, request) => {
        if (operation === 'reserve') {
          asleep.resolve();
          await gate.promise;
          throw new Error('no response');
        }
        return callOf(services)(service, operation, request);
      };
      const first = modules.saga.runSaga({ ...orchestratorOf(world.databases, call), tries: 1 }, 'order-1', order, {});
      await asleep.promise;
      await runToCompletion(modules, 'order-1', callOf(services));
      assert.equal(await world.found(), done);
      gate.resolve();
      assert.deepEqual(await first, { state: 'done', reason: null, parked: null });
      assert.equal(await world.found(), done);
    },
  },
  {
    name: 'prevents a stale orchestrator from running a later step after another orchestrator has compensated',
    in: 'saga',
    bug: [[`outcome.state === 'refused' ? i - 1 : last`, `outcome.state === 'refused' ? i - 1 : i`]],
    async run(modules) {
      const services = servicesOf(modules, world.databases);
      const started = Promise.withResolvers<void>();
      const gate = Promise.withResolvers<void>();
      const late = changed(services, 'inventory', 'reserve', async (id) => {
        started.resolve();
        await gate.promise;
        return services.inventory.reserve(id);
      });
      const first = modules.saga.runSaga(orchestratorOf(world.databases, callOf(late)), 'order-1', order, {});
      await started.promise;
      await runToCompletion(modules, 'order-1', callOf(replyLost(services, 'orders', 'open')));
      assert.equal(await world.found(), compensated);
      gate.resolve();
      const { state } = await first;
      assert.equal(await world.found(), compensated);
      assert.equal(state, 'compensated');
    },
  },
  {
    name: 'is resumed by only one of two concurrent orchestrators',
    in: 'saga',
    bug: [[' FOR UPDATE SKIP LOCKED', '']],
    async run(modules) {
      const { orders } = world.databases;
      await orders.query(`INSERT INTO saga (id, steps, request, claimed_until) VALUES ('order-1', $1, '{}', now())`, [
        JSON.stringify(order),
      ]);
      const by = { ...orchestratorOf(world.databases, callOf(servicesOf(modules, world.databases))), lease: 10_000 };
      const resumed = await orders.transaction(async (session) => {
        // A third session locks the row, so that neither orchestrator gets a head start.
        await session.query('SELECT FROM saga FOR UPDATE');
        const both = Promise.all([modules.saga.resumeSagas(by), modules.saga.resumeSagas(by)]);
        await Promise.race([both, untilWaiting(orders, 2)]);
        return [both];
      });
      const ids = (await resumed[0])?.flat() ?? [];
      assert.deepEqual([...ids, ...(await modules.saga.resumeSagas(by))], ['order-1']);
      assert.equal(await world.found(), done);
    },
  },
  {
    name: 'is not taken over while its orchestrator holds the lease',
    in: 'saga',
    bug: [[' AND claimed_until <= now()', '']],
    async run(modules) {
      const services = servicesOf(modules, world.databases);
      const requested = Promise.withResolvers<void>();
      const gate = Promise.withResolvers<void>();
      const slow = changed(services, 'inventory', 'reserve', async (id) => {
        requested.resolve();
        await gate.promise;
        return services.inventory.reserve(id);
      });
      const by = { ...orchestratorOf(world.databases, callOf(slow)), lease: 10_000 };
      const first = modules.saga.runSaga(by, 'order-1', order, {});
      await requested.promise;
      const resumed = await modules.saga.resumeSagas({ ...by, call: callOf(services) });
      gate.resolve();
      await first;
      assert.deepEqual(resumed, []);
    },
  },
  {
    name: 'renews its lease between retries',
    in: 'saga',
    bug: [['await updateSaga(by, { id, epoch }, renewal, by.lease, delay);', '']],
    async run(modules) {
      const services = servicesOf(modules, world.databases);
      let tries = 0;
      let resumed: string[] | undefined;
      const failing = changed(services, 'inventory', 'reserve', async (id) => {
        tries += 1;
        // Expire the lease during the second attempt. Unless the orchestrator renews the lease, another worker can take
        // over the saga during the third attempt.
        if (tries === 2) await world.databases.orders.query('UPDATE saga SET claimed_until = now()');
        if (tries < 3) throw new Error('inventory is down');
        resumed = await modules.saga.resumeSagas({ ...by, call: callOf(services) });
        return services.inventory.reserve(id);
      });
      const by = { ...orchestratorOf(world.databases, callOf(failing)), lease: 10_000, tries: 3 };
      const { state } = await modules.saga.runSaga(by, 'order-1', order, {});
      assert.equal(state, 'done');
      assert.deepEqual(resumed, []);
    },
  },
  {
    name: 'reports when the next lease expires, ignoring parked sagas',
    in: 'saga',
    bug: [
      [
        `WHERE state IN ('running', 'compensating') AND parked IS NULL\``,
        `WHERE state IN ('running', 'compensating')\``,
      ],
    ],
    async run(modules) {
      const services = servicesOf(modules, world.databases);
      const down = changed(services, 'orders', 'approve', () => Promise.reject(new Error('orders is down')));
      let left: number | undefined;
      const call: Call = async (...request) => {
        left = await modules.saga.nextLeaseEnd(by.log);
        return callOf(down)(...request);
      };
      const by = { ...orchestratorOf(world.databases, call), lease: 60_000, parkAfter: 1 };
      assert.equal(await modules.saga.nextLeaseEnd(by.log), undefined);
      const { parked } = await modules.saga.runSaga(by, 'order-1', order, {});
      assert.equal(parked, 'orders approve: orders is down');
      assert.ok(left !== undefined && left > 30_000 && left <= 60_000, `${left} ms`);
      assert.equal(await modules.saga.nextLeaseEnd(by.log), undefined);
    },
  },
  {
    name: 'does not run again with the same ID',
    in: 'saga',
    bug: [['if (rowCount === 0) return stateOf(by.log, id);', '']],
    async run(modules) {
      const { call, asked: requested } = recording(callOf(servicesOf(modules, world.databases)));
      const by = orchestratorOf(world.databases, call);
      const states = [
        await modules.saga.runSaga(by, 'order-1', order, {}),
        await modules.saga.runSaga(by, 'order-1', order, {}),
      ];
      assert.deepEqual(states[1], states[0]);
      assert.equal(requested.length, order.length);
      assert.equal(await world.found(), done);
    },
  },
  {
    name: "blocks another saga with a semantic lock until the first saga's outcome is final",
    in: 'step',
    bug: [[' WHERE held.saga = EXCLUDED.saga', '']],
    run: semanticLock,
  },
  {
    name: 'completes or compensates every saga under randomly lost and delayed requests, responses and statements',
    in: 'saga',
    bug: [[`outcome.state === 'refused' ? i - 1 : last`, 'i - 1']],
    async run(modules) {
      const seed = Math.floor(Math.random() * 2 ** 31);
      assert.deepEqual(await storm(modules, world, seed, 150), [], `seed ${seed}`);
    },
  },
];

/** Charges the account with a single-statement step. */
function chargeInOneStatement({ step }: Modules, saga: string) {
  const charge = 'UPDATE account SET balance = balance - $1 WHERE balance >= $1';
  return step.runStatement(world.databases.accounts, { saga, step: 2 }, charge, [30], 'not enough money');
}

async function raceWithCompensation(modules: Modules, charge: (id: StepId) => Promise<unknown>): Promise<void> {
  await world.databases.accounts.query('UPDATE account SET balance = 10000');
  const { refund } = servicesOf(modules, world.databases).accounts;
  for (let i = 0; i < 200; i += 10) {
    await Promise.all(
      Array.from({ length: 10 }, async (_, n) => {
        const both = n % 2 ? [charge, refund] : [refund, charge];
        await Promise.all(both.map((ask) => ask({ saga: `order-${i + n}`, step: 2 })));
      }),
    );
  }
  assert.equal(await world.found(), 'orders: none; items: 10; money: 10000');
  const { rows } = await world.databases.accounts.query('SELECT DISTINCT state FROM saga_step');
  assert.deepEqual(rows, [{ state: 'compensated' }]);
}

/**
 * Runs an operation repeatedly, killing the service at a different command boundary each time. After each crash, the
 * operation is retried on another instance.
 */
async function serviceAtEveryBoundary(modules: Modules, operation: 'charge' | 'refund', money: number): Promise<void> {
  const step = { saga: 'order-1', step: 2 };
  for (let boundary = 1; ; boundary += 1) {
    await world.fill();
    const crashable = crashingAt(boundary);
    const { accounts } = servicesOf(modules, world.databases);
    if (operation === 'refund') await accounts.charge(step);
    await Promise.race([servicesOf(modules, crashable.databases).accounts[operation](step), crashable.died]);
    await accounts[operation](step);
    assert.equal(await world.found(), `orders: none; items: 10; money: ${money}`, `killed at boundary ${boundary}`);
    if (crashable.commands.passed < boundary) return assert.ok(boundary > 8);
  }
}

async function semanticLock(modules: Modules): Promise<void> {
  const { lockFor, unlockFor, runStep, compensateStep, SemanticallyLocked } = modules.step;
  const accounts = world.databases.accounts;
  const refusedOnce = Promise.withResolvers<void>();
  const services = {
    ...servicesOf(modules, world.databases),
    accounts: {
      charge: (id: StepId) =>
        runStep(accounts, id, async (session) => {
          await lockFor(session, id.saga, 'account');
          await session.query('UPDATE account SET balance = balance - 30');
        }).catch((error: unknown) => {
          if (error instanceof SemanticallyLocked) refusedOnce.resolve();
          throw error;
        }),
      refund: (id: StepId) =>
        compensateStep(accounts, id, async (session) => {
          await session.query('UPDATE account SET balance = balance + 30');
          await unlockFor(session, id.saga, 'account');
        }),
    },
  };
  const charge: readonly SagaStep[] = [
    { service: 'accounts', operation: 'charge', compensation: 'refund' },
    { service: 'inventory', operation: 'dispatch', compensation: 'recall' },
  ];
  const requested = Promise.withResolvers<void>();
  const gate = Promise.withResolvers<void>();
  const slow = changed(services, 'inventory', 'dispatch', async (id) => {
    requested.resolve();
    await gate.promise;
    return services.inventory.dispatch(id);
  });
  const by = { ...orchestratorOf(world.databases, callOf(slow)), lease: 10_000 };
  const first = modules.saga.runSaga(by, 'order-1', charge, {});
  await requested.promise;

  const read = 'SELECT balance, EXISTS (SELECT FROM saga_lock WHERE key = $1) AS undecided FROM account';
  const dirty = await world.databases.accounts.query(read, ['account']);
  assert.deepEqual(dirty.rows, [{ balance: 70, undecided: true }]);

  const retrying = { ...by, call: callOf(services), tries: 200, longestPause: 5 };
  const second = modules.saga.runSaga(retrying, 'order-2', charge.slice(0, 1), {});
  const entered = await Promise.race([second.then(() => true), refusedOnce.promise.then(() => false)]);
  gate.resolve();
  await first;
  const { state } = await second;
  assert.equal(entered, false, 'the second saga wrote while the first held the semantic lock');
  assert.equal(state, 'done');
  const { rows } = await world.databases.accounts.query('SELECT balance FROM account');
  assert.deepEqual(rows, [{ balance: 70 }]);
}

describe('saga', function () {
  this.timeout(60_000);
  let node: ServerNode;

  before(async () => {
    node = await place.runtime.start(uniqueId('postgres'), 'postgres', startOptions());
    world = await World.make(node.endpoint, await reference());
  });
  after(async () => {
    await world?.close();
    await place.close();
  });
  beforeEach(async () => {
    await world.reopen();
    await world.fill();
  });

  for (const { name, in: where, bug, run } of cases) {
    it(name, async () => run(await reference()));
    itOnMutant(`${name} (detects the mutant)`, async () => {
      const modules = await reference();
      const mutant =
        where === 'saga'
          ? { ...modules, saga: await mutantOf<Modules['saga']>(join(folder, 'saga.ts'), bug) }
          : { ...modules, step: await mutantOf<Modules['step']>(join(folder, 'saga-step.ts'), bug) };
      await assert.rejects(run(mutant), assert.AssertionError);
    });
  }
});

async function reference(): Promise<Modules> {
  return {
    saga: await import('../../../src/patterns/saga.ts'),
    step: await import('../../../src/patterns/saga-step.ts'),
  };
}
