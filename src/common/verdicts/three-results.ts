/** The three results of a test. Only a pass is green, exits with 0 or passes in a report. */
import { type Text, text } from '../text/text.ts';

const order = ['failed', 'undecided', 'passed'] as const;
export type ResultKind = (typeof order)[number];

export const resultLabels: Readonly<Record<ResultKind, Text>> = {
  failed: text('Failed', '失败'),
  undecided: text('Undecided', '未定'),
  passed: text('Passed', '通过'),
};

export function failuresFirst<Item>(items: readonly Item[], kindOf: (item: Item) => ResultKind): Item[] {
  return order.flatMap((kind) => items.filter((item) => kindOf(item) === kind));
}

export function describeTotals(kinds: readonly ResultKind[]): Text {
  const [failed, undecided, passed] = order.map((kind) => kinds.filter((one) => one === kind).length);
  return text(
    `${failed} failed, ${undecided} undecided, ${passed} passed`,
    `${failed} 个失败，${undecided} 个未定，${passed} 个通过`,
  );
}
