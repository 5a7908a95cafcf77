/** Recognizes background work that raced, which even a run with serial requests cannot prevent. */

import type { RecordedStep, RecordedTrace } from './recorded-run.ts';

/** Returns two background reads in different processes that got the same data before either process wrote. */
export function backgroundRace({ steps }: RecordedTrace): [RecordedStep, RecordedStep] | undefined {
  const background = steps.filter(
    ({ attempt, handling, outlives, after, within }) => after && !(within ?? attempt ?? handling ?? outlives),
  );
  // The next write of each process. A call does not change the data that another poller reads, so it is the last resort.
  const writes = new Map<number, RecordedStep>();
  const reads = background.toReversed().flatMap((step) => {
    const { statement, call } = step.command;
    const next = writes.get(step.parent);
    if (statement.role === 'write' && (!call || !next || next.command.call)) writes.set(step.parent, step);
    if (!next || (statement.role !== 'read' && statement.role !== 'lock')) return [];
    return { step, data: `${statement.shape} ${JSON.stringify(step.reply?.value)}`, writtenAt: next.time ?? 0 };
  });
  for (const same of Map.groupBy(reads.reverse(), ({ data }) => data).values()) {
    for (const [i, { step, writtenAt }] of same.entries()) {
      const other = same.find((one, j) => j > i && one.step.parent !== step.parent && one.step.issuedAt < writtenAt);
      if (other) return [step, other.step];
    }
  }
  return undefined;
}
