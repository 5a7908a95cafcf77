/** Compares two serial runs, and tells a check or an effect that has disappeared from work that is needed only once. */

import type { AppCommand } from '../deploy/traffic/gateway.ts';
import { originOf } from '../run/behavior.ts';
import type { Attempt, Execution } from '../run/execution.ts';
import { finalAttempts } from '../run/invariants.ts';
import { backgroundRace } from '../run/record/background-race.ts';
import { hasSite } from '../run/record/steps.ts';
import type { CaseRun } from '../run/run-case.ts';
import type { Scenario } from '../setup/service-file/config.ts';
import { asWritten } from '../setup/service-file/resolve.ts';

const stepsOf = ({ stage }: CaseRun): Execution[] =>
  stage.trace.steps.filter(({ after, command }) => after && !/commit|rollback/.test(command.statement.role));
const isRead = ({ command }: Execution): boolean => command.statement.role === 'read';
/** Tells apart commands of one shape. A retry or a poll keeps its key or source line, even if its values change. */
const useOf = ({ command }: Execution): string => command.key ?? originOf(command);
const shapeOf = ({ after }: Execution): string => `${after?.service} ${after?.server} ${after?.statement}`;
const keyOf = (step: Execution): string => `${step.attempt?.request} ${shapeOf(step)}`;

/** Returns the request of each durable write. */
export const writers = ({ stage }: CaseRun): Attempt[] =>
  stage.trace.steps.flatMap(({ attempt, isDurable }) => (isDurable && attempt) || []);

/** Returns whether a scenario's invariants or `after` steps name a table, key or route that a command uses. */
export function isNamedIn(scenario: Scenario, command: AppCommand): boolean {
  const invariants = [scenario, scenario.proposed].map((one) => one && Object.values(asWritten(one)));
  const all = JSON.stringify([invariants, scenario.after, scenario.commands]).toLowerCase();
  const words = new Set(all.match(/[\p{L}\w$]+/gu));
  return command.statement.subjects.some((subject) => {
    const name = subject.toLowerCase().replace(/\/\*.*/, '');
    return words.has(name) || (/.[^\p{L}\w$]|\/./u.test(name) && all.includes(name));
  });
}

/** Returns the commands of a run that the other run lacks. */
function missingFrom(run: CaseRun, other: CaseRun): Execution[] {
  const [own, others] = [stepsOf(run), stepsOf(other)];
  const byShape = (steps: Execution[]): Map<string, Execution[]> => Map.groupBy(steps, shapeOf);
  const [ownShapes, otherShapes] = [byShape(own), byShape(others)];
  const inBackground = (shapes: typeof ownShapes, step: Execution): number =>
    shapes.get(shapeOf(step))?.filter(({ attempt }) => !attempt).length ?? 0;
  const counterparts = Map.groupBy(others, keyOf);
  return [...Map.groupBy(own, keyOf)].flatMap(([key, steps]) => {
    const [first] = steps as [Execution];
    if (!first.attempt) return otherShapes.has(shapeOf(first)) ? [] : steps;
    const theirs = counterparts.get(key) ?? [];
    const isUnclear = [...steps, ...theirs].some((step) => step.command.key === undefined && !hasSite(step));
    if (isUnclear && theirs.length >= steps.length) return [];
    const uses = new Set(theirs.map(useOf));
    // A command that the request does not wait for can arrive on either side of the response.
    const moved = Math.max(0, inBackground(otherShapes, first) - inBackground(ownShapes, first));
    const isMissing = uses.size + moved < new Set(steps.map(useOf)).size;
    return isMissing ? steps.filter((step) => !uses.has(useOf(step))) : [];
  });
}

function sharesData({ command: a }: Execution, { command: b }: Execution): boolean {
  // A script can use more keys than its first.
  return a.statement.subjects.some((subject) => b.statement.subjects.includes(subject) || b.args.includes(subject));
}

/**
 * Returns the missing commands that can decide a verdict. The others prepare the work that follows them and use data of
 * their own, as a cached setting, an access token or a block of IDs does.
 * @param changing the tables that the scenario changes, and the views
 */
function decisive(run: CaseRun, other: CaseRun, changing: ReadonlySet<string>): Execution[] {
  const scenario = run.stage.deployment.scenario(run.planned.scenario);
  const [steps, missing] = [stepsOf(run), missingFrom(run, other)];
  const kept = steps.filter((step) => !missing.includes(step));
  return missing.filter((step) => {
    const { statement, key, call } = step.command;
    if (!step.attempt) return !isRead(step) && isNamedIn(scenario, step.command);
    if (kept.some((one) => sharesData(step, one) && !(isRead(step) && isRead(one)))) return true;
    if (isRead(step) && key === undefined && !call) {
      const isOwnData = missing.some((one) => !isRead(one) && sharesData(step, one));
      return !isOwnData && statement.subjects.some((table) => changing.has(table.toLowerCase()));
    }
    const isLast = !steps.slice(steps.indexOf(step)).some((one) => one.attempt === step.attempt && kept.includes(one));
    return isLast || (!isRead(step) && isNamedIn(scenario, step.command));
  });
}

/** Returns whether a job changed the data before the first request had read it, which happens by chance. */
export function wasOvertaken({ stage: { trace } }: CaseRun): boolean {
  const first = trace.attempts[0]?.step;
  const earlier = trace.steps.slice(0, first ? trace.steps.indexOf(first) : 0);
  return earlier.some(({ attempt, after, isDurable }) => !attempt && after && isDurable);
}

/** Returns a short name for each difference, by a key that is the same in every run. */
export function differences(expected: CaseRun, run: CaseRun, changing: ReadonlySet<string>): Map<string, string> {
  // In a run on instance A alone, only the first request meets the same process as in other runs.
  const isRehearsal = [expected, run].some((one) => one.wasAlone);
  const counts = (request: number | undefined): boolean => !isRehearsal || request === run.planned.order[0];
  const found = new Map<string, string>();
  for (const step of [...decisive(expected, run, changing), ...decisive(run, expected, changing)])
    if (counts(step.attempt?.request)) found.set(keyOf(step), step.command.statement.label);
  for (const [i, { request, response, invoke }] of finalAttempts(expected.stage).entries()) {
    if (counts(request) && response?.status !== finalAttempts(run.stage)[i]?.response?.status)
      found.set(`${request}`, `${invoke.operation}: ${response?.status}`);
  }
  const [violated, again] = [expected, run].map(({ violation, stage }) =>
    violation?.kind === 'failOn' || backgroundRace(stage.trace) ? undefined : violation?.invariant,
  );
  return isRehearsal || violated === again ? found : found.set('violation', `"${violated ?? again}"`);
}
