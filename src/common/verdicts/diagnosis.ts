/** The part of a failure report that links the fault to the code. The verdict supplies the damage and the source line. */
import type * as v from 'valibot';
import type { diagnosis } from '../protocol/diagnosis-schema.ts';
import { type Text, text } from '../text/text.ts';

export type VerdictDiagnosis = v.InferOutput<typeof diagnosis>;
export type Replays = VerdictDiagnosis['replays'];

export interface DiagnosisRow {
  readonly label: Text;
  readonly value: Text;
}

export function describeReplays({ of, failed }: Replays): Text {
  if (of === 0) return text('Seen in one run, not replayed.', '在一次运行中出现，未重放。');
  const en = `Reproduced in ${failed} of ${of} ${of === 1 ? 'replay' : 'replays'}`;
  const zh = `重放 ${of} 次，复现了 ${failed} 次`;
  if (failed === of) return text(`${en}.`, `${zh}。`);
  return text(`${en}, so the failure depends on timing.`, `${zh}，说明这个问题取决于时序。`);
}

/** Returns the labeled parts of a diagnosis in display order. */
export function diagnosisRows({ fault, reaction, advice, replays }: VerdictDiagnosis): DiagnosisRow[] {
  return [
    { label: text('Fault', '故障'), value: fault },
    { label: text('Reaction', '代码行为'), value: reaction },
    ...(advice ? [{ label: text('Suggestion', '建议'), value: advice }] : []),
    { label: text('Replays', '重放'), value: describeReplays(replays) },
  ];
}

/** Removes the advice, which would give away the answer to an exercise. */
export function withoutAdvice(found: VerdictDiagnosis | undefined): VerdictDiagnosis | undefined {
  return found && { ...found, advice: undefined };
}

/** Formats a diagnosis as lines of plain text. */
export function diagnosisLines(found: VerdictDiagnosis | undefined): Text[] {
  return (found ? diagnosisRows(found) : []).map(({ label, value }) =>
    text(`${label.en}: ${value.en}`, `${label['zh-cn']}：${value['zh-cn']}`),
  );
}
