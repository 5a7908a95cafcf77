/** Explains a crash or a lost reply by comparing the run's writes with those of a run without faults. */

import { hasTrait } from '../../common/commands/traits.ts';
import { text } from '../../common/text/text.ts';
import type { RecordedFault, RecordedStep } from '../run/record/recorded-run.ts';
import { isCallback, isSql } from '../run/record/steps.ts';
import type { Calls } from './calls/calls.ts';
import { reportedSuccess } from './calls/reactions.ts';
import { type Cause, cite, mayCheckOutside } from './citations.ts';
import { handoffOf } from './outlines.ts';
import type { RemedyName } from './remedies.ts';
import { accumulates, alike, alikeIn, isBookkeeping, usesTargetOf } from './writes.ts';

const withSameArguments = alikeIn(({ command }) => command.args);

export function interruptionCause(calls: Calls, { step: faulted }: RecordedFault): Cause | undefined {
  const { run, writes } = calls;
  const { attempts, steps } = run;
  const { attempt, outlives, command, time = 0 } = faulted;
  if (outlives) {
    const [lost] = writes.likeliest(writes.all.filter(({ transaction }) => transaction === command.transaction));
    if (lost && !writes.applied.includes(lost))
      return { cited: cite({ uncommitted: lost, fault: faulted }), remedy: 'earlyResponse' };
  }
  const matters = (write: RecordedStep): boolean => writes.isSuspect(write) || !isBookkeeping(write);
  const isOwn = (step: RecordedStep): boolean =>
    step.attempt?.request === attempt?.request &&
    step.command.connection.gateway.service === command.connection.gateway.service;
  const explains = (...some: RecordedStep[]): boolean =>
    !run.violation?.query || some.some((one) => writes.isSuspect(one));
  const own = writes.applied.filter((write) => isOwn(write) && matters(write));
  const before = own.filter((write) => write.parent === faulted.parent && writes.visibleAt(write) <= time);
  const after = own.filter((write) => writes.visibleAt(write) > time);
  const normal = calls.normal.writes.applied;
  const expected = normal.filter((write) => isOwn(write) && matters(write));

  const originalOf = (write: RecordedStep): RecordedStep | undefined => {
    const [same] = withSameArguments(write, before);
    return same ? (accumulates(write) ? same : undefined) : alike(write, before)[0];
  };
  const [repeated] = writes.likeliest(
    after.filter((write) => originalOf(write) && alike(write, own).length > alike(write, expected).length),
  );
  if (repeated && explains(repeated)) {
    const remedy = attempt ? 'duplicate' : isCallback(repeated) ? 'repeatedCallback' : 'repeatedJob';
    return { cited: cite({ applied: originalOf(repeated), repeated }), remedy };
  }

  const applied = writes.likeliest(before).at(-1);
  const [missing] = writes.likeliest(
    expected.filter((write) => alike(write, expected).indexOf(write) >= alike(write, own).length),
  );
  if (applied && missing && explains(applied, missing)) {
    const startsWork = normal.some((write) => !write.attempt && write.issuedAt > missing.issuedAt && matters(write));
    const isAtomic =
      missing.transaction && alike(applied, normal).some((one) => one.transaction === missing.transaction);
    const remedy = isAtomic ? undefined : partialRemedy(applied, missing, startsWork);
    return { cited: cite({ applied, missing }), remedy };
  }

  if (missing && handoffOf(missing) && handoffOf(faulted) && !attempt && explains(missing))
    return { cited: cite({ fault: faulted, missing }), remedy: 'lostHandoff' };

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

/** Recognizes work that was lost because a retry took the first attempt's record as proof that the work was done. */
export function withSkippedRetry({ run, writes, effects }: Calls, cause: Cause): Cause {
  const mark = cause.cited.find(({ role }) => role === 'applied')?.step;
  if ((cause.remedy !== 'lostCall' && cause.remedy !== 'twoServers') || !mark || writes.isSuspect(mark)) return cause;
  // The driver, the service or its caller may have retried.
  const later = run.steps.filter(
    ({ attempt, issuedAt }) => attempt?.request === mark.attempt?.request && issuedAt > mark.issuedAt,
  );
  const step = later.findLast((one) => usesTargetOf(one, mark));
  if (!step || !reportedSuccess(step) || effects.some((one) => later.includes(one))) return cause;
  const caption = text('found that record when it retried, and reported success', '重试时发现了这条记录，随即报告成功');
  return { cited: [...cause.cited, { role: 'retried', step, caption }], blamed: mark, remedy: 'earlyMark' };
}

function partialRemedy(applied: RecordedStep, missing: RecordedStep, startsWork: boolean): RemedyName | undefined {
  const takesJob = hasTrait(applied.command.operation, 'takes') || applied.command.statement.label.startsWith('DELETE');
  if (!applied.attempt && takesJob) return 'consumer';
  if (applied.command.connection.server === missing.command.connection.server)
    return isSql(applied) ? 'oneTransaction' : undefined;
  if (!applied.attempt) return undefined;
  return startsWork && isSql(applied) ? 'lostJob' : 'twoServers';
}
