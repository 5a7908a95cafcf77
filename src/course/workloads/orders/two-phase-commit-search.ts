/** The fault search for two-phase commit. The coordinator places orders, and a standby runs recovery. */

import type { HistoryEvent, Unrecorded } from '../../../common/protocol/history.ts';
import { analyzeCommand } from '../../../common/sql/analyze.ts';
import { matchesPhrase } from '../../../common/sql/predicates.ts';
import { findIncompleteRecovery, recoveryLimit } from '../../../engine/checkers/transactions/recovery-passes.ts';
import type { FaultCase } from '../../../engine/search/fault-case-plan.ts';
import { hasEffect } from '../../../engine/search/injection-points.ts';
import { withServiceFaults } from '../../../engine/search/service-faults.ts';
import { succeeds } from '../../../engine/search/workload/process-tracker.ts';
import { type Driver, type RunContext, twelveHours } from '../../../engine/search/workload/workload.ts';
import type { Stage } from '../../../engine/stage/stage.ts';
import type { LabSearch } from '../../lab-search.ts';
import { openKeys, raceWithRecovery, recoverUntilClosed } from '../services/service-search.ts';
import { waitForEvent } from '../services/wait-for-events.ts';
import { type OrderTask, shopModel } from './model.ts';
import { findShopMismatch, type OrderChecker, orderTransactions } from './order-checker.ts';
import { orderInputs, orderServed, type ShopOrder } from './order-inputs.ts';
import { boundaryInputs, limits, sellingOut, withScarceData } from './order-situations.ts';

interface TwoPhaseSearchOptions extends Pick<LabSearch, 'processes' | 'watch'> {
  /** The databases in which an order has a branch. */
  readonly databases: readonly string[];
  readonly check: OrderChecker;
}

/** The coordinator keeps its connections but does nothing, for longer than recovery may take. */
const hang: FaultCase = {
  id: 'stop:long',
  targets: ['coordinator'],
  meanwhile: ['recovery'],
  until: { patient: true, most: recoveryLimit + 1000 },
  appliesAt: hasEffect,
};

export function twoPhaseSearch({ processes, watch, databases, check }: TwoPhaseSearchOptions): LabSearch {
  const task: OrderTask = {
    transactions: orderTransactions(databases),
    results: () => ({ done: { outcome: 'committed' }, refused: { outcome: 'aborted' } }),
  };
  const withoutStock = { ...boundaryInputs, last: boundaryInputs.whole, tooMany: boundaryInputs.excess };
  return {
    ...withServiceFaults({
      processes,
      cases: [hang],
      workload: {
        model: shopModel(task),
        inputs: { ordinary: orderInputs.ordinary, unaffordable: orderInputs.unaffordable },
        boundaryInputs: databases.includes('inventory') ? boundaryInputs : withoutStock,
        situations: { limits, 'selling-out': { ...sellingOut, at: hasEffect } },
        steps: [['ordinary'], 'settle', ['unaffordable']],
        horizon: twelveHours,
        contract: { served: orderServed('outcome', 'committed', 'aborted') },
        start: (context) => start(context, databases.length),
      },
    }),
    watch,
    content: withScarceData,
    race: {
      contenders: [{ process: 'coordinator' }, { process: 'standby' }],
      commands: 4,
      start: { side: 'after', words: 'PREPARE', nth: databases.length },
      run: raceWithRecovery,
    },
    check(events) {
      const result = check.atomic(withoutLatePrepares(events));
      if (result.outcome === 'violated') return result;
      return (
        findShopMismatch(events, task, () => ({ name: 'missing-effect' })) ?? findIncompleteRecovery(events) ?? result
      );
    },
  };
}

function start({ stage }: RunContext, branches: number): Driver<ShopOrder> {
  const prepared = trackPrepared(stage);
  const recover = async (): Promise<void> => {
    await stage.refreshState();
    await succeeds(stage.client('standby').ask('recover', {}));
    await stage.refreshState();
  };
  let turn: Promise<unknown> = Promise.resolve();
  return {
    // An order starts once the previous one holds all of its row locks. Otherwise the two could deadlock across
    // databases, which the exercise does not ask the coordinator to detect.
    async send(order) {
      const begun = turn.then(() => stage.client('coordinator').ask('order', order));
      turn = begun.then((ordering) => {
        const prepares = (event: Unrecorded): boolean =>
          event.type === 'invoke' &&
          event.parent === ordering.op &&
          matchesPhrase(analyzeCommand(event), 'prepare') === true;
        return Promise.race([succeeds(ordering), waitForEvent(stage, prepares, branches)]);
      });
      return (await begun).done;
    },
    recover,
    settle: () => recoverUntilClosed(stage, prepared, recover),
  };
}

/** Returns a set of the prepared transactions in all databases, which is updated as servers report their state. */
export function trackPrepared(stage: Stage): ReadonlySet<string> {
  return openKeys(stage, ({ key }) => key.startsWith('prepared/'));
}

/** Omits the transactions that were prepared after the last recovery began, which recovery had no chance to find. */
function withoutLatePrepares(events: readonly HistoryEvent[]): HistoryEvent[] {
  const last = events.findLast((event) => event.type === 'invoke' && event.operation === 'recover')?.time ?? 0;
  const late = (event: HistoryEvent): boolean =>
    event.type === 'state' &&
    event.key.startsWith('prepared/') &&
    event.value !== null &&
    (event.since ?? event.time) > last;
  return events.filter((event) => !late(event));
}
