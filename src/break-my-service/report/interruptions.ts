/** Explains a crash or a lost reply by comparing the run's writes with those of a run without faults. */

import type { CaseRun } from '../run/run-case.ts';
import type { Injected } from '../run/stage.ts';
import type { Execution } from '../run/trace.ts';
import { type Cause, cite, mayCheckOutside } from './citations.ts';
import type { RemedyName } from './remedies.ts';
import { accumulates, alike, hasSameArguments, isBookkeeping, isSql, modelOf, Writes } from './writes.ts';

export function interruptionCause(
  run: CaseRun,
  { step: faulted }: Injected,
  writes: Writes,
  serial: readonly CaseRun[],
): Cause | undefined {
  const { attempts, steps } = run.stage.trace;
  const { attempt, outlives, command, time = 0 } = faulted;
  if (outlives) {
    const [lost] = writes.likeliest(writes.all.filter(({ transaction }) => transaction === command.transaction));
    if (lost && !writes.applied.includes(lost))
      return { cited: cite({ uncommitted: lost, fault: faulted }), remedy: 'earlyResponse' };
  }
  const matters = (write: Execution): boolean => writes.isSuspect(write) || !isBookkeeping(write);
  const isOwn = (step: Execution): boolean =>
    step.attempt?.request === attempt?.request &&
    step.command.connection.gateway.service === command.connection.gateway.service;
  const explains = (...some: Execution[]): boolean =>
    !run.violation?.query || some.some((one) => writes.isSuspect(one));
  const own = writes.applied.filter((write) => isOwn(write) && matters(write));
  const before = own.filter((write) => write.parent === faulted.parent && writes.visibleAt(write) <= time);
  const after = own.filter((write) => writes.visibleAt(write) > time);
  const model = modelOf(run, serial);
  const normal = model ? new Writes(model).applied : [];
  const expected = normal.filter((write) => isOwn(write) && matters(write));

  const originalOf = (write: Execution): Execution | undefined => {
    const same = alike(write, before).find((one) => hasSameArguments(one, write));
    return same ? (accumulates(write) ? same : undefined) : alike(write, before)[0];
  };
  const [repeated] = writes.likeliest(
    after.filter((write) => originalOf(write) && alike(write, own).length > alike(write, expected).length),
  );
  if (repeated && explains(repeated))
    return { cited: cite({ applied: originalOf(repeated), repeated }), remedy: attempt ? 'duplicate' : 'repeatedJob' };

  const applied = writes.likeliest(before).at(-1);
  const [missing] = writes.likeliest(
    expected.filter((write) => alike(write, expected).indexOf(write) >= alike(write, own).length),
  );
  if (applied && missing && explains(applied, missing)) {
    const startsWork = normal.some((write) => !write.attempt && write.issuedAt > missing.issuedAt && matters(write));
    return { cited: cite({ applied, missing }), remedy: partialRemedy(applied, missing, startsWork) };
  }

  const retried = attempt && alike(faulted, steps).find((step) => isOwn(step) && step.parent > faulted.parent);
  if (retried && !missing && mayCheckOutside(run))
    return { cited: cite({ fault: faulted, retried }), remedy: 'outsideEffect' };

  const last = attempts.findLast((one) => (attempt ? one.request === attempt.request : one.invoke.time < time));
  if (!applied || command.call || !faulted.isDurable || !explains(applied) || (last?.response?.status ?? 0) < 400)
    return undefined;
  const [write] = writes.likeliest(
    writes.applied.filter((one) => one.attempt === last && one.issuedAt > time && matters(one)),
  );
  return { cited: cite({ applied, write }), remedy: write && 'unknownOutcome' };
}

function partialRemedy(applied: Execution, missing: Execution, startsWork: boolean): RemedyName | undefined {
  const takesJob = /DELETE|POP|REM|ACK|XREADGROUP/.test(
    applied.command.statement.shape.split(' ')[0]?.toUpperCase() ?? '',
  );
  if (!applied.attempt && takesJob) return 'consumer';
  if (applied.command.connection.server === missing.command.connection.server)
    return isSql(applied) ? 'oneTransaction' : undefined;
  if (!applied.attempt) return undefined;
  return startsWork && isSql(applied) ? 'lostJob' : 'twoServers';
}
