/**
 * Checks a learner's rule and fix with Break My Service. The service file and the seed data come from the package, so
 * the learner can neither read the invariants in advance nor weaken them.
 */
import { existsSync } from 'node:fs';
import { symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Files } from '../../common/platform/files/patch-files.ts';
import { removeFolder, temporaryFolder } from '../../common/platform/processes/owned-resources.ts';
import { type AppSearchResult, observedFailures } from '../../common/protocol/app/results.ts';
import { reportOf } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import { outcomeOf } from '../../common/verdicts/service-searches.ts';
import { type Incident, type Rule, readJson, type Scenario } from './incident.ts';
import { correctFiles, givenFiles, type Project, writeFiles } from './project.ts';

/** Searches the named scenarios of a service file, and returns the results in that order. */
export type Search = (file: string, scenarios: string[]) => Promise<AppSearchResult[]>;

export function serviceFileOf({ incident, language, folder }: Project): Incident['service'] & { root: string } {
  const { start, build } = readJson<{ start: string; build: string }>(incident.home, `${language}.json`);
  const prepare = [{ build }, { sql: 'schema.sql' }, { sql: join(incident.home, 'shared', 'seed.sql') }];
  const shared = { ...readJson<object>(incident.home, 'service.json'), start, prepare };
  return { ...shared, root: folder, ...incident.service };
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
  /** Why the project is unusable. For example, it does not compile, or it refuses every request. */
  readonly problem?: Text;
}

export const fixOutcomes: Readonly<Record<FixResult['outcome'], Text>> = {
  solved: text(
    'Solved. A complete search of the incident’s scenarios found no failure. Other requests and faults were not tested.',
    '已解决。对这起事故的各个场景做了完整搜索，没有发现错误。其他请求和故障未经测试。',
  ),
  failed: text('Not solved. The search found a failure.', '尚未解决。搜索发现了错误。'),
  incomplete: text(
    'Not solved. The search found no failure, but it did not test every case.',
    '尚未解决。搜索没有发现错误，但没有测完全部用例。',
  ),
  unusable: text(
    'Not solved. The project does not start, or ordinary requests fail.',
    '尚未解决。项目无法启动，或普通请求失败。',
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
  const searches = await searchFile(serviceFileOf(project), search).catch(problemOf);
  if (!Array.isArray(searches)) return { outcome: 'unusable', searches: [], problem: searches };
  const passed = searches.filter((one) => outcomeOf(one) === 'holds').length;
  if (passed === Object.keys(project.incident.service.scenarios).length) return { outcome: 'solved', searches };
  return { outcome: searches.some((one) => one.search.found) ? 'failed' : 'incomplete', searches };
}

type NamedRule = Rule & { readonly name: string };

/** Searches the first scenario in a temporary project. The rule replaces all of the scenario's own requirements. */
function searchCopy(
  project: Project,
  files: Files,
  search: Search,
  rule: NamedRule,
): Promise<AppSearchResult | undefined> {
  return inTemporaryFolder(async (folder) => {
    await writeFiles(folder, files, 'en');
    const packages = join(project.folder, 'node_modules');
    if (existsSync(packages)) await symlink(packages, join(folder, 'node_modules'), 'junction');
    const service = serviceFileOf({ ...project, folder });
    const [name = '', scenario = {}] = Object.entries(service.scenarios)[0] ?? [];
    const failOn: readonly string[] = 'failOn' in rule ? rule.failOn : [];
    const only = {
      ...service,
      failOn,
      allow: observedFailures.filter((one) => !failOn.includes(one)),
      scenarios: { [name]: withOnly(rule, scenario) },
    };
    return (await searchFile(only, search))[0];
  });
}

function withOnly(rule: NamedRule, { before, together, after = [], faults }: Scenario): Scenario {
  const noRows = 'noRows' in rule ? { [rule.name]: rule.noRows } : {};
  return { before, together, faults, noRows, after: after.map((step) => ({ ...step, expect: undefined })) };
}

/** Searches the code as it was given, whatever the learner has changed since. */
export function searchOriginal(
  project: Project,
  search: Search,
  rule: NamedRule,
): Promise<AppSearchResult | undefined> {
  return searchCopy(project, givenFiles(project), search, rule);
}

export interface RuleResult {
  /** A weak rule holds on the faulty code, and a strict one fails on the correct project too. */
  readonly outcome: 'accepted' | 'weak' | 'strict' | 'incomplete';
  /** The search that decided the outcome. For an accepted rule, it has the failure of the faulty code. */
  readonly result: AppSearchResult | undefined;
}

/**
 * Tests a rule on the original code, and then on the correct project.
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
  const holds = (result: AppSearchResult | undefined): boolean => !!result && outcomeOf(result) === 'holds';
  const given = await searchOriginal(project, search.given, rule);
  if (!isBroken(given)) return { outcome: holds(given) ? 'weak' : 'incomplete', result: given };
  const correct = await searchCopy(project, correctFiles(project), search.correct, rule);
  if (holds(correct)) return { outcome: 'accepted', result: given };
  return { outcome: isBroken(correct) ? 'strict' : 'incomplete', result: correct };
}
