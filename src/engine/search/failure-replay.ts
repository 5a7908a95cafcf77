/** Narrows a search to a schedule that broke an earlier version of the code. */
import type { PlannedFault, Schedule } from './fault-schedule.ts';
import { commandKey } from './injection-points.ts';
import { baseScriptId } from './workload/script.ts';

type Round = () => readonly Schedule[];

/**
 * Returns rounds that run only the failed schedule and the faults that lead to it. Faults at injection points come from
 * the plan for the current code, because an edit moves lines and can make a fault impossible.
 * @param rounds The rounds of a complete search.
 */
export function replayRounds(failed: Schedule, rounds: readonly Round[]): Round[] {
  const keys = failed.faults.map(faultKey);
  const planned: Schedule[] = [];
  const isPart = ({ faults, script, scenario }: Schedule): boolean =>
    (script?.id ?? baseScriptId) === (failed.script?.id ?? baseScriptId) &&
    scenario?.id === failed.scenario?.id &&
    faults.every((fault) => keys.includes(faultKey(fault)));
  const narrowed = rounds.map((round) => () => {
    const schedules = round();
    planned.push(...schedules);
    const { script } = failed;
    return schedules
      .filter(isPart)
      .map((one) => (script && one.faults.length === keys.length ? { ...one, script } : one));
  });
  /** Rebuilds a schedule that no round plans, such as a pair of faults, a random schedule or an interleaving. */
  const rebuilt: Round = () => {
    if (planned.some((one) => isPart(one) && one.faults.length === keys.length)) return [];
    const current = new Map(planned.flatMap(({ faults }) => faults.map((fault) => [faultKey(fault), fault])));
    const faults = failed.faults.flatMap((fault) => (fault.from.at ? (current.get(faultKey(fault)) ?? []) : fault));
    return faults.length === keys.length ? [{ ...failed, faults }] : [];
  };
  return [...narrowed, rebuilt];
}

/** Returns a key that is equal for the same fault at the same command, whichever line sends it. */
function faultKey({ from, ...fault }: PlannedFault): string {
  return JSON.stringify([fault, { ...from, at: from.at && commandKey(from.at) }]);
}
