/** Replaces the names of users' steps in scenarios with those steps, and adds the users' logins. */
import type { JsonPath } from '../../../common/history/json-position.ts';
import { text } from '../../../common/text/text.ts';
import { parseExact } from './exact-json.ts';
import type { Problem } from './problem.ts';
import type { AppFile, AppRequest, AppScenario, ScenarioStep, WrittenFile, WrittenScenario } from './schema.ts';
import { patterns } from './syntax.ts';

type Users = NonNullable<WrittenFile['users']>;
type Entry = NonNullable<WrittenScenario['before']>[number];
/** A step, and where the file defines it. */
type Placed = { readonly step: Exclude<Entry, string>; readonly path: JsonPath };

/** Matches the end of a reference such as 'ann: POST /orders (9 times)'. */
const repetition = / \(([1-9]\d?) times\)$/;

/** Writes a run of equal references once. */
export const withRepetitions = (references: readonly string[]): string[] =>
  references.flatMap((one, i) => {
    const count = [...references.slice(i), ''].findIndex((other) => other !== one);
    return references[i - 1] === one ? [] : count > 1 ? `${one} (${count} times)` : one;
  });

function lookUp(users: Users, reference: string): { user: string; step: ScenarioStep; path: JsonPath } | undefined {
  const [, user = '', name = ''] = patterns.userStep.exec(reference.replace(repetition, '')) ?? [];
  const { steps = {}, headers } = users[user] ?? {};
  const found = Object.hasOwn(steps, name) ? steps[name] : undefined;
  if (!found) return undefined;
  const withHeaders = 'send' in found && headers ? { ...found, headers: { ...headers, ...found.headers } } : found;
  return { user, step: { name: `${user}: ${name}`, ...withHeaders }, path: ['users', user, 'steps', name] };
}

function placedSteps(users: Users, name: string, scenario: WrittenScenario): Record<'before' | 'together', Placed[]> {
  const lists = { before: [] as Placed[], together: [] as Placed[] };
  const loggedIn = new Set<string>();
  for (const list of ['before', 'together'] as const) {
    for (const [i, entry] of (scenario[list] ?? []).entries()) {
      if (typeof entry !== 'string') lists[list].push({ step: entry, path: ['scenarios', name, list, i] });
      const found = typeof entry === 'string' && lookUp(users, entry);
      if (!found) continue;
      const { user, step, path } = found;
      const login = loggedIn.has(user) ? [] : (users[user]?.login ?? []);
      lists.before.push(...login.map((step, at) => ({ step, path: ['users', user, 'login', at] })));
      loggedIn.add(user);
      // One step can prepare some scenarios, and race in others.
      const { save: _save, expect: _expect, perInstance: _perInstance, ...request } = step;
      const times = Number(repetition.exec(String(entry))?.[1] ?? 1);
      lists[list].push(...Array<Placed>(times).fill({ step: list === 'together' ? request : step, path }));
    }
  }
  return lists;
}

export function withUserSteps(users: Users, name: string, scenario: WrittenScenario): AppScenario {
  const { before, together } = placedSteps(users, name, scenario);
  return {
    ...scenario,
    before: before.map(({ step }) => step),
    together: together.map(({ step }) => step as AppRequest),
    ...(scenario.together?.every((entry) => typeof entry === 'string') && { hasUsers: true }),
  };
}

export function withUsers({ scenarios = {}, ...file }: WrittenFile): AppFile {
  const entries = Object.entries(scenarios).map(([name, one]) => [name, withUserSteps(file.users ?? {}, name, one)]);
  return { ...file, scenarios: Object.fromEntries(entries) };
}

/** Returns where a valid file defines the value that has the given path in the result of {@link withUsers}. */
export function writtenPath(json: string, path: JsonPath): JsonPath {
  const [top, name = '', list, index, ...rest] = path;
  if (top !== 'scenarios' || (list !== 'before' && list !== 'together') || typeof index !== 'number') return path;
  const { users, scenarios } = (json.includes('"users"') ? parseExact(json) : {}) as WrittenFile;
  const scenario = scenarios?.[name];
  const placed = users && scenario && placedSteps(users, String(name), scenario)[list][index];
  return placed ? [...placed.path, ...rest] : path;
}

/** The paths of these problems refer to the file as it is written. */
export function* userProblems({ users = {}, scenarios = {} }: WrittenFile): Generator<Problem, undefined> {
  for (const [name, scenario] of Object.entries(scenarios)) {
    for (const list of ['before', 'together'] as const) {
      for (const [i, entry] of (scenario[list] ?? []).entries()) {
        if (typeof entry !== 'string') continue;
        const [found, path] = [lookUp(users, entry), ['scenarios', name, list, i]];
        const next = text(
          'Write a user of "users" and one of its "steps", as in "ann: POST /cart".',
          '请写出 "users" 中的一个用户及其 "steps" 中的一个步骤，例如 "ann: POST /cart"。',
        );
        if (!found) yield [path, text(`the step "${entry}" is not defined`, `没有定义步骤“${entry}”`), next];
        else if (list === 'together' && !('send' in found.step))
          yield [path, text(`the step "${entry}" is not a request`, `步骤“${entry}”不是请求`)];
      }
    }
  }
}
