/** What is tried at each place between two commands: a fault that strikes there, and when it is over. */

import { isModule } from '../../languages.ts';
import { canStrike } from '../../protocol/faults.ts';
import type { TrialName } from '../../protocol/places.ts';
import type { Moment } from './moment.ts';
import type { Place, Visited } from './place.ts';
import { type End, faultOf, type PlannedFault, type PlannedKind } from './schedule.ts';

export interface Trial {
  readonly name: TrialName;
  /** The processes that it may strike, where it strikes one; all that are visited unless it is said. */
  readonly processes?: readonly string[];
  /** The links ('A>redis') that it may strike, where it is one that strikes a link. */
  readonly links?: readonly string[];
  /** The servers that it may strike, where it is one that strikes the server that is asked. */
  readonly servers?: readonly string[];
  /** Whether it can do at a place what no other trial does; everywhere unless it is said. */
  tells?(place: Place): boolean;
  /** When it is over, told as a moment of the process that it strikes; absent: for good. */
  readonly until?: Omit<End, 'moment'> & { readonly moment?: Omit<Moment, 'process'> };
}

/** Which places are tried, and how. */
export interface Trials {
  readonly visited: readonly Visited[];
  readonly each: readonly Trial[];
}

/** One run of many: a trial at a place. */
export interface Attempt {
  readonly place: Place;
  readonly trial: TrialName;
  readonly fault: PlannedFault;
  /** The fault without which the code does not come to this place. */
  readonly behind?: PlannedFault;
}

const kinds: Readonly<Record<TrialName, PlannedKind>> = {
  dies: 'kill',
  'stands-still': 'freeze',
  pauses: 'freeze',
  'answer-lost': 'lose',
  'answers-lost': 'lose',
  'requests-lost': 'drop',
  outage: 'drop',
  silence: 'cut',
  'edge-silence': 'cut',
  'long-silence': 'cut',
  'clock-ahead': 'clock-ahead',
  'clock-behind': 'clock-behind',
  'cut-off': 'cut',
};

/** Every trial at every place: each place is visited once before one is visited again, as no trial finds most. */
export function attemptsAt(places: readonly Place[], { each }: Trials): readonly Attempt[] {
  const first = places.filter((place, i) => places.findIndex(({ process }) => process === place.process) === i);
  return each.flatMap((trial) =>
    (isOfRun(trial) ? first : places).flatMap((place) => {
      const fault = faultAt(place, trial);
      return fault ? [{ place, trial: trial.name, fault }] : [];
    }),
  );
}

/** Each costs a run, and these find the most. */
const secondTrials: readonly TrialName[] = ['dies', 'answer-lost', 'outage'];

/** What is tried at places that the code comes to only after a fault. */
export function attemptsBehind(behind: PlannedFault, places: readonly Place[], trials: Trials): readonly Attempt[] {
  const each = trials.each.filter(({ name }) => secondTrials.includes(name));
  return attemptsAt(places, { ...trials, each }).map((attempt) => ({ ...attempt, behind }));
}

/** What can be tried on the code of this file: a program of another language has the machine's clock, which nobody sets wrong. */
export function trialsOf(trials: Trials, file: string): Trials {
  return isModule(file) ? trials : { ...trials, each: trials.each.filter((trial) => !isOfRun(trial)) };
}

/** Whether it strikes a process in the whole run, and not at one of its places. */
function isOfRun({ name }: Trial): boolean {
  return name === 'clock-ahead' || name === 'clock-behind';
}

/** undefined: the trial has nothing to strike there. */
function faultAt(place: Place, trial: Trial): PlannedFault | undefined {
  const { name, until } = trial;
  const kind = kinds[name];
  const target = targetAt(place, trial);
  if (target === undefined || trial.tells?.(place) === false) return undefined;
  const { process } = place;
  if (isOfRun(trial)) return { kind, target, from: { when: 'start', process, nth: 1 } };
  // What befalls a command on its way begins before it is sent.
  const at = target.includes('>') ? { ...place, side: 'before' as const } : place;
  const from = { when: 'stands', process, nth: 1, at } as const;
  if (!until) return { kind, target, from };
  const { moment, ...rest } = until;
  return { kind, target, from, until: { ...rest, ...(moment ? { moment: { ...moment, process } } : {}) } };
}

/** What a trial strikes at a place: the process, the server that it asks there, or the link between the two; undefined: nothing. */
function targetAt({ process, service, side }: Place, trial: Trial): string | undefined {
  const { name, processes, links = [], servers = [] } = trial;
  if (name === 'cut-off') return servers.includes(service) ? service : undefined;
  if (canStrike(faultOf(kinds[name]), 'client')) {
    return processes?.includes(process) === false ? undefined : process;
  }
  const link = `${process}>${service}`;
  return side === 'after' && links.includes(link) ? link : undefined;
}
