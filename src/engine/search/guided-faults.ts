/** Uses coverage to choose the runs that are worth extending with another fault. */
import { faultCases } from '../../common/faults/faults.ts';
import { serverErrors } from '../../common/servers/server-errors.ts';
import { type FaultCasePlan, type Injection, injectionsAt } from './fault-case-plan.ts';
import { hasEffect, type InjectionPoint, isCall, pointKey } from './injection-points.ts';
import type { Trace } from './run-trace.ts';

/** A fault case that passed. */
export interface Tested extends Injection {
  readonly trace: Trace;
}

/** Returns the runs that executed a branch that no earlier run executed. */
export function novelRuns(tested: readonly Tested[], usual: ReadonlySet<string>): ReadonlySet<Tested> {
  const seen = new Set(usual);
  return new Set(
    tested.filter(({ trace }) => {
      const known = seen.size;
      for (const branch of trace.branches) seen.add(branch);
      return seen.size > known;
    }),
  );
}

/**
 * Plans crashes in an operation that continued after a fault. The operation's later commands may be the usual ones, but
 * it now sends them on the basis of a wrong or outdated belief. A run qualifies if it reached a new branch, or if the
 * operation moved on after a write that failed.
 * @param usual The branches that run without faults.
 */
export function crashesAfter(tested: readonly Tested[], usual: ReadonlySet<string>, plan: FaultCasePlan): Injection[] {
  const novel = novelRuns(tested, usual);
  const crash = plan.each.filter(({ id }) => id === 'kill').map(({ appliesAt: _, ...always }) => always);
  return tested.flatMap((run) => {
    const { point, caseId, fault, trace, script } = run;
    if (faultCases[caseId].wholeRun) {
      // What a process writes with a wrong clock matters most when others must clean up after it.
      const written = trace.points.filter((one) => one.process === point.process && hasEffect(one));
      return injectionsAt(written.slice(0, 2), { ...plan, each: crash }).map((one) => ({
        ...following(one),
        behind: fault,
      }));
    }
    const hasFailed = caseId === 'hold:discard-once' || (fault.error !== undefined && !serverErrors[fault.error].fatal);
    const isInDoubt = hasEffect(point) && ((fault.until?.tries ?? 0) > 1 || (hasFailed && !isRetried(run)));
    const isOvertaken = caseId === 'stop' && point.side === 'after' && point.during === plan.recovered;
    if (!fault.from.at || fault.kind === 'kill' || !(novel.has(run) || isInDoubt || isOvertaken)) return [];
    const later = distinct(trace.afterFault).filter((one) => pointKey(one) !== pointKey(point));
    const effects = later.filter(hasEffect).slice(0, novel.has(run) ? 2 : 1);
    // After a pause, others may have acted on work that is still uncommitted.
    const points = distinct([...(fault.meanwhile ? later.slice(0, 1) : []), ...effects]);
    return injectionsAt(points, { ...plan, each: crash }).map((one) => ({ ...following(one), behind: fault, script }));
  });
}

/**
 * Plans a long pause at the last write of an operation that moved on after the server rejected a write. The session is
 * still open, so recovery must take over whatever the rejected command has left on it.
 */
export function pausesAfterErrors(tested: readonly Tested[], plan: FaultCasePlan): Injection[] {
  const each = plan.each.filter(({ id, meanwhile }) => id === 'stop:long' && meanwhile?.includes('recovery'));
  return tested.flatMap((run) => {
    const { point, fault: behind, trace, script } = run;
    if (!behind.error || serverErrors[behind.error].fatal || !hasEffect(point) || isRetried(run)) return [];
    const last = trace.afterFault.filter(hasEffect).slice(-1);
    return injectionsAt(last, { ...plan, each }).map((one) => ({ ...following(one), behind, script }));
  });
}

/**
 * Plans the remaining server errors where the first one reached an error handler, because a handler can treat each code
 * differently. If the handler retried, the error is also repeated until the retries run out.
 */
export function otherErrors(tested: readonly Tested[], usual: ReadonlySet<string>, plan: FaultCasePlan): Injection[] {
  const handlers = new Set<string>();
  const errors = { ...plan, each: plan.each.filter(({ id }) => faultCases[id].error) };
  return tested.flatMap((run) => {
    const { point, fault, trace, script } = run;
    const handler = [...trace.branches].filter((branch) => !usual.has(branch)).sort();
    const key = JSON.stringify([point.during, point.errors, handler]);
    if (!fault.error || handler.length === 0 || handlers.has(key)) return [];
    handlers.add(key);
    const others = injectionsAt([point], errors, 'guided').map((one) => ({ ...one, script }));
    if (!isRetried(run) || !fault.until) return others;
    const until = {
      ...fault.until,
      tries: 20,
      fastForward: plan.each.find(({ until }) => until?.fastForward)?.until?.fastForward,
    };
    return [...others, { point, caseId: 'reject:repeatedly' as const, fault: { ...fault, until }, script }];
  });
}

/**
 * Plans an outage during the recovery from each crash. See {@link FaultCasePlan.recovered}.
 * @param recovery The injection points that the code reaches only after a fault.
 */
export function outagesAfter(
  tested: readonly Tested[],
  recovery: readonly InjectionPoint[],
  plan: FaultCasePlan,
): Injection[] {
  const each = plan.each.filter(({ id }) => id === 'cut:refuse');
  return tested.flatMap(({ caseId, point, fault, trace, script }) => {
    if (caseId !== 'kill' || point.during !== plan.recovered) return [];
    const reached = recovery.filter((one) => trace.points.map(pointKey).includes(pointKey(one)));
    return injectionsAt(reached, { ...plan, each }).map((one) => ({ ...one, behind: fault, script }));
  });
}

/**
 * Follows each crash or pause after a call with an outage of each service that is called next, both for the recovery
 * that takes over and for the operation that resumes. Whichever of them gives up must respect what the other has done.
 */
export function outagesAfterTakeover(tested: readonly Tested[], plan: FaultCasePlan): Injection[] {
  if (plan.standby === undefined) return [];
  const outages = { ...plan, each: plan.each.filter(({ id }) => id === 'cut:refuse') };
  const atFirstCalls = (points: readonly InjectionPoint[]): readonly Injection[] => {
    const calls = points.filter(({ side, operation }) => side === 'after' && isCall(operation));
    const byLink = Map.groupBy(calls, ({ process, service }) => `${process}>${service}`);
    return [...byLink.values()].flatMap((sameLink) => injectionsAt(sameLink.slice(0, 1), outages));
  };
  return tested.flatMap(({ caseId, point, fault: behind, trace, script, visit }) => {
    if ((caseId !== 'kill' && caseId !== 'stop') || visit || !isCall(point.operation) || !hasEffect(point)) return [];
    const recovering = atFirstCalls(trace.points.filter(({ during }) => during !== point.during));
    // Other requests pass the same points during the pause, so this outage must wait for the pause to end.
    const resuming = atFirstCalls(trace.afterFault).map(following);
    return [...resuming, ...recovering].map((one) => ({ ...one, behind, script }));
  });
}

/**
 * Plans an outage for the retry or lookup that follows a lost response. The write has taken effect, but the code cannot
 * find that out. If the loss was noticed late, the outage lasts only as long again, so that the code resumes within its lease.
 */
export function outagesDuringRetries(tested: readonly Tested[], plan: FaultCasePlan): Injection[] {
  const each = plan.each.filter(({ id, nth }) => id === 'cut:refuse' && nth === undefined);
  return tested.flatMap((run) => {
    const { caseId, point, fault: behind, script, visit } = run;
    const isLost = caseId === 'hold:discard-once' || caseId === 'hold:discard-late';
    if (!isLost || visit || !hasEffect(point) || point.during === 'run') return [];
    const next = run.trace.afterFault.filter(
      ({ service, command }) => service === point.service && command !== 'ROLLBACK',
    );
    return distinct(next)
      .flatMap((one) => injectionsAt([one], { ...plan, each }))
      .slice(0, 1)
      .map((one) => {
        // Other clients may hold leases in this script, so the outage passes in real time.
        const { most = 0, tries = 0 } = one.fault.until ?? {};
        const limit = (caseId === 'hold:discard-late' && behind.until?.most) || 2500;
        const until = { most: Math.min(most, limit), tries, sever: true } as const;
        return { ...one, fault: { ...one.fault, until, follows: true as const }, behind, script };
      });
  });
}

const following = (one: Injection): Injection => ({ ...one, fault: { ...one.fault, follows: true } });

function isRetried({ point, trace }: Tested): boolean {
  return trace.afterFault.some((one) => pointKey(one) === pointKey(point));
}

function distinct(points: readonly InjectionPoint[]): InjectionPoint[] {
  return [...new Map(points.map((point) => [pointKey(point), point])).values()];
}
