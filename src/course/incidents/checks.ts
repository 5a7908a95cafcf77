/**
 * Checks a learner's rule and fix with Break My Service. The service file and the seed data come from the package, so
 * the learner can neither read the invariants in advance nor weaken them.
 */
import { existsSync } from 'node:fs';
import { symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Files } from '../../common/platform/files/patch-files.ts';
import { removeFolder, temporaryFolder } from '../../common/platform/processes/owned-resources.ts';
import type { AppCase } from '../../common/protocol/app/cases.ts';
import { type AppSearchResult, observedFailures } from '../../common/protocol/app/results.ts';
import { reportOf } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import { outcomeOf } from '../../common/verdicts/service-searches.ts';
import { type Incident, type Rule, readJson, type Scenario } from './incident.ts';
import { knownCase } from './known-failure.ts';
import { correctFiles, givenFiles, type Project, writeFiles } from './project.ts';

/**
 * Searches the named scenarios of a service file until one fails, and returns the results in that order.
 * @param known is replayed first. If it fails, that is the only result.
 */
export type Search = (file: string, scenarios: string[], known?: AppCase) => Promise<AppSearchResult[]>;

/** The scenario that sends the ordinary requests, and then the first scenario's, without faults. No learner sees it pass. */
const ordinary = 'ordinary requests';

export function serviceFileOf({ incident, language, folder }: Project): Incident['service'] & { root: string } {
  const { start, build, env } = readJson<{ start: string; build: string; env?: object }>(
    incident.home,
    `${language}.json`,
  );
  const shared = readJson<{ env: object }>(incident.home, 'service.json');
  const prepare = [{ build }, { sql: 'schema.sql' }, { sql: join(incident.home, 'shared', 'seed.sql') }];
  const own = { root: folder, start, prepare, env: { ...shared.env, ...env } };
  const { scenarios } = incident.service;
  const serial = { ...Object.values(scenarios)[0], before: incident.ordinary, faults: [] };
  return { ...shared, ...own, ...incident.service, scenarios: { ...scenarios, [ordinary]: serial } };
}

/** A search without faults is undecided at best. */
function hasPassed(result: AppSearchResult): boolean {
  const { scenario, search, interrupted } = result;
  return scenario === ordinary ? !search.found && !search.unconfirmed && !interrupted : outcomeOf(result) === 'holds';
}

function replayingFirst(project: Project, search: Search): Search {
  return (file, scenarios) => search(file, scenarios, knownCase(project));
}

async function inTemporaryFolder<T>(work: (folder: string) => Promise<T>): Promise<T> {
  const folder = await temporaryFolder('incident');
  return work(folder).finally(() => removeFolder(folder));
}

function searchFile(service: Incident['service'], search: Search): Promise<AppSearchResult[]> {
  return inTemporaryFolder(async (folder) => {
    const file = join(folder, 'app.json');
    await writeFile(file, JSON.stringify(service, null, 2));
    // The regression tests are deleted with the folder.
    return (await search(file, Object.keys(service.scenarios))).map(({ test: _, ...result }) => result);
  });
}

export interface FixResult {
  readonly outcome: 'solved' | 'failed' | 'incomplete' | 'unusable';
  readonly searches: readonly AppSearchResult[];
  /** Why the project is unusable. For example, it does not compile, or which ordinary request it answered wrongly. */
  readonly problem?: Text;
}

export const fixOutcomes: Readonly<Record<FixResult['outcome'], Text>> = {
  solved: text(
    'Solved. A complete search of the incident’s scenarios found no failure, and ordinary requests still work.',
    '已解决。对这起事故的各个场景做了完整搜索，没有发现错误，普通请求也仍然正常。',
  ),
  failed: text('Not solved. The search found a failure.', '尚未解决。搜索发现了错误。'),
  incomplete: text(
    'Not solved. The search found no failure, but it did not test every case.',
    '尚未解决。搜索没有发现错误，但没有测完全部用例。',
  ),
  unusable: text(
    'Not solved. The project does not start, or an ordinary request got the wrong response.',
    '尚未解决。项目无法启动，或某个普通请求得到了错误的响应。',
  ),
};

/**
 * Returns the message of an error that the project or the rule caused, without its place in the hidden service file.
 * @throws any other error
 */
export function problemOf(error: unknown): Text {
  const { code, text, facts } = reportOf(error);
  if (!['bad-app-file', 'app-prepare-failed', 'app-start-failed'].includes(code)) throw error;
  return facts?.why ?? text;
}

export async function checkFix(project: Project, search: Search): Promise<FixResult> {
  const service = serviceFileOf(project);
  const all = await searchFile(service, replayingFirst(project, search)).catch(problemOf);
  if (!Array.isArray(all)) return { outcome: 'unusable', searches: [], problem: all };
  const searches = all.filter((one) => one.scenario !== ordinary || !hasPassed(one));
  if (all.filter(hasPassed).length === Object.keys(service.scenarios).length) return { outcome: 'solved', searches };
  return { outcome: searches.some((one) => one.search.found) ? 'failed' : 'incomplete', searches };
}

type NamedRule = Rule & { readonly name: string };

/** These reproduce every incident. Under the others, the original code also breaks rules that the ticket is not about. */
const ruleFaults = ['pause', 'drop-reply'];

/** Searches the first scenario and the named others in a temporary project. The rule replaces their own requirements. */
function searchCopy(
  project: Project,
  files: Files,
  search: Search,
  rule: NamedRule,
  others: readonly string[] = [],
): Promise<AppSearchResult[]> {
  return inTemporaryFolder(async (folder) => {
    await writeFiles(folder, files, 'en');
    const packages = join(project.folder, 'node_modules');
    if (existsSync(packages)) await symlink(packages, join(folder, 'node_modules'), 'junction');
    const service = serviceFileOf({ ...project, folder });
    const chosen = Object.entries(service.scenarios).filter(([name], i) => i === 0 || others.includes(name));
    const failOn: readonly string[] = 'failOn' in rule ? rule.failOn : [];
    const only = {
      ...service,
      faults: ruleFaults,
      failOn,
      allow: observedFailures.filter((one) => !failOn.includes(one)),
      scenarios: Object.fromEntries(chosen.map(([name, scenario]) => [name, withOnly(rule, scenario)])),
    };
    return searchFile(only, search);
  });
}

function withOnly(rule: NamedRule, { before, together, after = [], faults }: Scenario): Scenario {
  const noRows = 'noRows' in rule ? { [rule.name]: rule.noRows } : {};
  // Without another check, a rule about data that no request changes would be an error in the service file.
  const check = { send: 'GET /health', expect: { status: 200 } };
  return { before, together, faults, noRows, after: [...after, check] };
}

/** Searches the code as it was given, whatever the learner has changed since. */
export async function searchOriginal(
  project: Project,
  search: Search,
  rule: NamedRule,
): Promise<AppSearchResult | undefined> {
  return (await searchCopy(project, givenFiles(project), replayingFirst(project, search), rule))[0];
}

export interface RuleResult {
  /** A weak rule holds on the faulty code, and a strict one fails on the correct project too. */
  readonly outcome: 'accepted' | 'weak' | 'strict' | 'incomplete';
  /** The search that decided the outcome. For an accepted rule, it has the failure of the faulty code. */
  readonly result: AppSearchResult | undefined;
}

/**
 * Tests a rule on the original code, and then on the correct project, which also gets the ordinary requests.
 * @param rule `name` is what a verdict calls the query
 */
export async function checkRule(
  project: Project,
  rule: NamedRule,
  search: Record<'given' | 'correct', Search>,
): Promise<RuleResult> {
  const names = 'failOn' in rule ? rule.failOn : [rule.name];
  const isBroken = (result: AppSearchResult | undefined): boolean =>
    result?.search.found === true && names.includes(result.search.verdict.finding?.invariant ?? '');
  const given = await searchOriginal(project, search.given, rule);
  if (!isBroken(given)) return { outcome: given && hasPassed(given) ? 'weak' : 'incomplete', result: given };
  const correct = await searchCopy(project, correctFiles(project), search.correct, rule, [ordinary]);
  if (correct.filter(hasPassed).length === 2) return { outcome: 'accepted', result: given };
  const broken = correct.find(isBroken);
  return { outcome: broken ? 'strict' : 'incomplete', result: broken };
}
