/** The case that breaks an incident's original code, which is replayed before a search. */
import { sourceOf } from '../../common/faults/faults.ts';
import { readHistory } from '../../common/history/read.ts';
import type { AppCase } from '../../common/protocol/app/cases.ts';
import type { AppReplayResult, AppSearchResult } from '../../common/protocol/app/results.ts';
import { readJson } from './incident.ts';
import type { Project } from './project.ts';

export function knownCase({ incident, language }: Project): AppCase | undefined {
  const stored = readJson<Record<string, Record<string, AppCase>>>(incident.home, 'known-failures.json');
  const known = stored[incident.id]?.[language];
  return known && { ...known, scenario: Object.keys(incident.service.scenarios)[0] ?? '' };
}

/** Reports a replay that failed as a search that ended with its first case. */
export async function asSearch(known: AppCase, result: AppReplayResult): Promise<AppSearchResult> {
  const { verdict, ms, notes = [], ...replay } = result;
  const injected = (await readHistory(replay.history)).history.events.find((event) => event.type === 'fault');
  const target = injected && sourceOf(injected.target);
  const faults = target ? known.faults.map(({ fault, ...point }) => ({ kind: fault, target, ...point })) : [];
  const { fault, replays: playbacks = { of: 0, failed: 0 } } = verdict.diagnosis ?? {};
  const shrunk = fault && target ? [fault] : [];
  const run = { schedule: shrunk, shrunk, faults, playbacks, verdict, file: replay.history };
  return { ...replay, notes, cases: [], search: { found: true, seed: 0, tries: 1, ms, ...run } };
}
