/** Reads the packaged incidents. See "Writing an incident" in docs/internals/extending.md. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Language, Text } from '../../common/text/text.ts';

export const incidentLanguages = ['java', 'javascript'] as const;
export type IncidentLanguage = (typeof incidentLanguages)[number];

/** An invariant, as a query that must return no rows or as the warnings that fail a run. */
export type Rule = { readonly noRows: string } | { readonly failOn: readonly string[] };

/** The parts of a service file's scenario that an incident reads. */
export interface Scenario {
  readonly noRows?: Readonly<Record<string, string>>;
  readonly before?: readonly object[];
  readonly after?: readonly object[];
  readonly [field: string]: unknown;
}

export interface Incident {
  readonly id: string;
  /** The absolute path of the folder that has all incidents and their base projects. */
  readonly home: string;
  readonly position: number;
  readonly title: Text;
  readonly ticket: readonly Text[];
  /** The ID of the related lab. */
  readonly lab: string;
  /** The entries of `features.json` that the project has. */
  readonly features: readonly string[];
  /** Fields of the service file. The first scenario shows the incident, and its first query is the model rule. */
  readonly service: { readonly scenarios: Readonly<Record<string, Scenario>> };
  /** Steps of a service file that the correct project passes, one at a time and without faults. */
  readonly ordinary: readonly object[];
  readonly traffic: {
    readonly steps: readonly (readonly { readonly send: string; readonly json?: unknown }[])[];
    readonly slow?: { readonly service: string; readonly every: number };
  };
  /** With `options`, the learner chooses the rule instead of writing it. */
  readonly rule: {
    readonly situation: Text;
    readonly hints: readonly Text[];
    readonly options?: readonly (Rule & { readonly text: Text })[];
  };
  /** The faulty lines, as excerpts by file. See `rangeOf`. */
  readonly cause: Readonly<Record<IncidentLanguage, Readonly<Record<string, readonly string[][]>>>>;
  readonly hints: readonly Text[];
  readonly fixHint: Text;
  readonly postmortem: Readonly<Record<'cause' | 'fix' | 'alternatives', Text>>;
}

export const readJson = <T>(...path: string[]): T => JSON.parse(readFileSync(join(...path), 'utf8'));

/**
 * Returns the incidents, easiest first.
 * @param language the language of the names of scenarios, steps and invariants
 */
export function readIncidents(home: string, language: Language = 'en'): Incident[] {
  const names = new Map(language === 'en' ? [] : Object.entries(readJson<object>(home, `names.${language}.json`)));
  const translate = (key: string, value: unknown): unknown => {
    if (key === 'name') return names.get(String(value)) ?? value;
    if (!['scenarios', 'noRows', 'responses'].includes(key) || typeof value !== 'object') return value;
    return Object.fromEntries(Object.entries(value ?? {}).map(([name, entry]) => [names.get(name) ?? name, entry]));
  };
  const read = (id: string): Incident => JSON.parse(readFileSync(join(home, id, 'incident.json'), 'utf8'), translate);
  return readdirSync(home)
    .filter((id) => existsSync(join(home, id, 'incident.json')))
    .map((id) => ({ ...read(id), id, home }))
    .sort((a, b) => a.position - b.position);
}

export function modelRule(incident: Incident): Rule {
  return incident.rule.options?.find((option) => 'failOn' in option) ?? { noRows: modelQuery(incident) ?? '' };
}

export function modelQuery({ service }: Incident): string | undefined {
  return Object.values(Object.values(service.scenarios)[0]?.noRows ?? {})[0];
}
