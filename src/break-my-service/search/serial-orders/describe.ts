/** Words the difference between a run and the serial order that comes closest. */
import type { Damage } from '../../../common/protocol/app/evidence.ts';
import { counted, type Text, text } from '../../../common/text/text.ts';
import { abbreviateText } from '../../../inspector/abbreviate.ts';
import type { Violation } from '../../run/record/checker.ts';
import { type Change, labelOf } from './changes.ts';
import { countOf, type Difference, type Mismatch, type Outcome } from './compare.ts';

const maxShown = 8;
const subjectOf = ([actual, serial]: Mismatch): Change => (actual ?? serial) as Change;
const isTotal = ({ action, kind }: Change): boolean => action === 'CALL' || (action === 'UPDATE' && kind === 'amount');
const rankOf = (change: Change): number =>
  isTotal(change) ? 0 : ['count', 'amount', 'state', 'other'].indexOf(change.kind) + 1;

function clauseOf({ action, table, column }: Change, values: string): Text {
  const [field, count] = [`${table}.${column}`, Number(values)];
  if (action === 'CALL') return text(`${table} took effect ${counted(count, 'time')}`, `${table} 生效了 ${count} 次`);
  if (!column && action === 'INSERT')
    return text(`${table} gained ${counted(count, 'row')}`, `${table} 新增了 ${count} 行`);
  if (!column) return text(`${table} lost ${counted(count, 'row')}`, `${table} 删除了 ${count} 行`);
  if (!values) return text(`${field} did not change`, `${field} 没有变化`);
  return action === 'UPDATE'
    ? text(`${field} went ${values}`, `${field} 的变化为 ${values}`)
    : text(`the new values of ${field} were ${values}`, `${field} 的新值为 ${values}`);
}

/** @param mask hides credentials, which cannot be recognized once a value has been shortened */
export function describeDifference(
  actual: Outcome,
  { nearest, mismatches }: Difference,
  mask: (value: string) => string,
): Omit<Violation, 'invariant'> {
  const counted = mismatches
    .map(subjectOf)
    .flatMap(({ action, table, column }) => (column ? [] : `${action} ${table}`));
  // Another number of rows explains their values.
  const shown = mismatches
    .filter((one) => !subjectOf(one).column || !counted.includes(`${subjectOf(one).action} ${subjectOf(one).table}`))
    .sort((a, b) => rankOf(subjectOf(a)) - rankOf(subjectOf(b)));
  const valuesOf = (change: Change | undefined): string => abbreviateText(mask(change?.values.join(', ') ?? ''), 80);
  const [worst] = shown;
  const [own, other] = [actual, nearest].map((outcome, side) => {
    const [successes, sent] = [countOf(outcome, 'success') + countOf(outcome, 'idle'), outcome.answers.length];
    const writers = countOf(outcome, 'success');
    const { en, 'zh-cn': zh } = worst
      ? clauseOf(subjectOf(worst), valuesOf(worst[side]))
      : text(`${writers} wrote data`, `其中 ${writers} 个写入了数据`);
    return text(`${successes} of ${sent} succeeded, and ${en}`, `${sent} 个请求中有 ${successes} 个成功，${zh}`);
  }) as [Text, Text];
  const subjects = shown.length > 0 ? shown.map(subjectOf) : actual.changes;
  const rank = Math.min(...subjects.map(rankOf));
  const damage: Damage = rank === 0 ? 'amounts' : rank === 1 ? 'rows' : 'values';
  const values = shown.map((one) => [mask(labelOf(subjectOf(one))), ...one.map((side) => valuesOf(side) || '-')]);
  const stored = subjects.filter(({ action, table }) => action !== 'CALL' && /^[\w.]+$/.test(table));
  const list = (names: readonly string[]): string => [...new Set(names)].join(', ');
  return {
    kind: 'serial',
    damage,
    observed: text(
      `${own.en}. In the closest serial run, ${other.en}`,
      `${own['zh-cn']}。而在最接近的串行运行中，${other['zh-cn']}`,
    ),
    ...(values.length > 1 && {
      rows: { columns: ['change', 'actual', 'serial'], values: values.slice(0, maxShown), total: values.length },
    }),
    ...(stored.length > 0 && {
      query: `SELECT ${list(stored.map(({ column = '1' }) => column))} FROM ${list(stored.map(({ table }) => table))}`,
    }),
  };
}
