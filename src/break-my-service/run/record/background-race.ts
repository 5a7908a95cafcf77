/** Recognizes background work that raced, which even a run with serial requests cannot prevent. */

import type { RecordedStep, RecordedTrace } from './recorded-run.ts';

/** Returns two background reads in different processes that got the same data before either process wrote. */
export function backgroundRace({ steps }: RecordedTrace): [RecordedStep, RecordedStep] | undefined {
  const background = steps.filter(
    ({ attempt, handling, outlives, after, within }) => after && !(within ?? attempt ?? handling ?? outlives),
  );
  const reads = background.flatMap((step, i) => {
    const { statement } = step.command;
    const writes = background.filter(
      (one, j) => j > i && one.parent === step.parent && one.command.statement.role === 'write',
    );
    // A call does not change the data that another poller reads.
    const next = writes.find(({ command }) => !command.call) ?? writes[0];
    if (!next || (statement.role !== 'read' && statement.role !== 'lock')) return [];
    return { step, data: `${statement.shape} ${JSON.stringify(step.reply?.value)}`, writtenAt: next.time ?? 0 };
  });
  for (const same of Map.groupBy(reads, ({ data }) => data).values()) {
    for (const [i, { step, writtenAt }] of same.entries()) {
      const other = same.find((one, j) => j > i && one.step.parent !== step.parent && one.step.issuedAt < writtenAt);
      if (other) return [step, other.step];
    }
  }
  return undefined;
}
