/** Recognizes seed data so plentiful that a scenario's requests cannot exhaust it. */
import { type Text, text } from '../../../common/text/text.ts';
import { isSql, sqlOf } from '../../run/record/steps.ts';
import type { ScenarioRunner } from '../scenario-runner.ts';
import { responsesIn } from '../serial-responses.ts';
import { formatAmount, isSigned, measuresOf } from './measures.ts';
import { sample, tablesOf } from './samples.ts';

/** Returns advice if every request succeeds and an amount falls, but none reaches zero. It can take two serial runs. */
export async function unreachedLimit(runner: ScenarioRunner): Promise<Text | undefined> {
  const { runs } = runner.baseline;
  const order = runs[0]?.planned.order ?? [];
  const updates = runs[0]?.stage.trace.steps.some((step) => isSql(step) && sqlOf(step).verb === 'UPDATE');
  if (order.length < 2 || !updates || responsesIn(runs).some(({ status = 500 }) => status >= 400)) return undefined;
  const tables = await tablesOf(runner, runner.effects.writtenTables);
  const [one, all] = await sample(runner, tables, [order.slice(0, 1), order]);
  const falling = tables.flatMap(({ name, columns }, i) => {
    const [before = [], first = [], after = []] = [all?.before[i], one?.after[i], all?.after[i]];
    return measuresOf(name, columns, { before, after }).flatMap(({ use, isRow, expression, subject, of }) => {
      const [start = 0n, next = start, end = start] = [before, first, after].map(of);
      return (isRow || use === 'each') && !isSigned(expression) && end < start ? { subject, start, next, end } : [];
    });
  });
  const found = falling.find(({ start, next, end }) => end < next && next < start);
  if (!found || falling.some(({ end }) => end <= 0n)) return undefined;
  const [start, end, enough] = [found.start, found.end, found.start - found.next].map(formatAmount);
  return text(
    `The requests cannot exhaust ${found.subject.en}, which falls only from ${start} to ${end}. To test that limit, start it at ${enough}.`,
    `这些请求无法耗尽 ${found.subject['zh-cn']}，它只从 ${start} 降到 ${end}。如需测试这个限制，请把初始值设为 ${enough}。`,
  );
}
