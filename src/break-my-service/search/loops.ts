/**
 * Finds the iterations of loops that need no faults. A loop gets them in its first, second and last iterations, and
 * wherever an iteration differs from the earlier ones: in its commands, in their outcomes, or in who else uses its data.
 */
import { sqlValues, valueText } from '../../common/sql/values.ts';
import { isEmptyReply } from '../deploy/traffic/statements.ts';
import type { Execution } from '../run/execution.ts';
import { hasSite, isSql, requestOf, siteOf } from '../run/record/steps.ts';
import type { CaseRun } from '../run/run-case.ts';

const senderOf = (step: Execution): string => `${requestOf(step)} ${step.handling?.queue}`;

/** Is equal for the steps that the same code sends for the same request, with the same outcome. */
function kindOf(step: Execution, latestSites: Map<string, string>): string {
  const { command, reply, transaction, isDurable, isUnanswered } = step;
  const statement = siteOf(command, 0);
  if (hasSite(step)) latestSites.set(statement, siteOf(command, Infinity));
  const result = reply?.error
    ? reply.error.code
    : command.call
      ? Object(reply?.value).status
      : reply && isEmptyReply(reply);
  return [senderOf(step), latestSites.get(statement) ?? statement, result, !transaction, isDurable, isUnanswered].join(
    ' ',
  );
}

/** Returns the steps that only repeat an earlier iteration of their loop. */
export function repeatedSteps(run: CaseRun): Set<Execution> {
  const { trace, behavior } = run.stage;
  const all = trace.steps.filter(({ before, after }) => before ?? after);
  const shapeOf = ({ command }: Execution): string => command.statement.shape;
  const isPoll = (step: Execution): boolean => behavior.polls.has(shapeOf(step));
  // Only the shape identifies the loops of a job queue's own commands, which have no line in the user's code.
  const isPlain = (step: Execution): boolean =>
    !requestOf(step) && (isPoll(step) || !(step.handling || step.command.origin?.line));
  // An idle service repeats its polls without end, so they have no last iteration.
  const repeated = new Set(
    [...Map.groupBy(all.filter(isPlain), shapeOf).values()]
      .flatMap((same) => (same.some(isPoll) ? same : same.slice(0, -1)))
      .filter(({ before, after }) => ((after ?? before)?.occurrence ?? 0) > 2),
  );
  // Messages can arrive long before their turn.
  const sorted = all
    .filter((step) => !isPlain(step))
    .sort((a, b) => (a.handling?.ordinal ?? 0) - (b.handling?.ordinal ?? 0));
  const steps = [...Map.groupBy(sorted, senderOf).values()].flat();
  const latestSites = new Map<string, string>();
  const kinds = steps.map((step) => kindOf(step, latestSites));
  const loops = [...Map.groupBy(kinds.keys(), (at) => kinds[at]).values()].filter(({ length }) => length > 3);
  const unusual = loops.length > 0 ? withUnusualData(run, steps, kinds) : new Set();
  const firsts = new Map([...kinds.entries()].reverse().map(([at, kind]) => [kind, at]));
  // An unusual step has a name of its own, so that the rest of its iteration is unusual too.
  const names = kinds.map((kind, at) => (unusual.has(at) ? at : firsts.get(kind)));
  for (const loop of loops) {
    // The other steps that precede each execution. How often each occurs is a matter for its own loop.
    const gaps = loop.map((at, i) =>
      i === 0 ? 'start' : [...new Set(names.slice((loop[i - 1] ?? 0) + 1, at))].join(),
    );
    const seen = new Set<string>();
    for (const [i, at] of loop.entries()) {
      const around = [gaps[i - 1], gaps[i], gaps[i + 1] ?? 'end'];
      const isRepeated = seen.has(around.join('|')) || around.every((gap) => gap === gaps[i]);
      if (isRepeated && !unusual.has(at)) repeated.add(steps[at] as Execution);
      seen.add(around.join('|'));
    }
  }
  return repeated;
}

/** Splits lists, paths and JSON, but not text, times and keys. */
const partsOf = (value: unknown): string[] =>
  valueText(value)
    .split(/[,{}[\]"\\/?&=]+:?/)
    .filter(Boolean);

function valuesOf(step: Execution): string[] {
  const { command } = step;
  return (
    isSql(step)
      ? sqlValues(command).tokens.flatMap(({ value }) => value ?? [])
      : [command.key ?? [], command.args].flat()
  ).flatMap(partsOf);
}

/**
 * Returns the positions of the steps with a value that is used unlike those of the earlier iterations, such as the one ID
 * in a list that another request or an invariant also names.
 */
function withUnusualData(
  { stage, planned }: CaseRun,
  steps: readonly Execution[],
  kinds: readonly string[],
): Set<number> {
  const { noRows, proposed, calls, commands, after } = stage.deployment.scenario(planned.scenario);
  const checked = new Set(JSON.stringify([noRows, proposed, calls, commands, after]).match(/[\p{L}\w][\p{L}\w.:-]*/gu));
  const values = steps.map(valuesOf);
  const uses = steps.flatMap(({ reply }, at) =>
    [...new Set([...(values[at] ?? []), ...partsOf(reply?.value)])].map((value) => ({ value, kind: kinds[at] })),
  );
  const patterns = new Map<string, number>();
  const usage = new Map<string, number>();
  for (const [value, own] of Map.groupBy(uses, (use) => use.value)) {
    const users = [...Map.groupBy(own, ({ kind }) => kind)].map(([kind, { length }]) => `${kind} ${length > 1}`);
    const pattern = `${checked.has(value)} ${users}`;
    patterns.set(pattern, patterns.get(pattern) ?? patterns.size);
    usage.set(value, patterns.get(pattern) ?? 0);
  }
  const seen = new Map<string | undefined, Set<string>>();
  const isUnusual = (at: number): boolean => {
    const known = seen.get(kinds[at]) ?? new Set();
    const { size } = known;
    for (const [i, value] of values[at]?.entries() ?? []) known.add(`${i} ${usage.get(value)}`);
    seen.set(kinds[at], known);
    return size > 0 && known.size > size;
  };
  return new Set([...steps.keys()].filter(isUnusual));
}
