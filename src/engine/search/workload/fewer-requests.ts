/** Takes a schedule's workload apart, so that shrinking can remove the requests that a failure does not need. */
import type { Schedule } from '../fault-schedule.ts';
import type { Parts } from '../search-loop.ts';
import { baseSteps, scriptOf } from './generate-scripts.ts';
import { baseScriptId, type ScriptStep } from './script.ts';
import type { Workload } from './workload.ts';

/** Returns undefined for a scenario or an interleaving, whose requests are fixed. */
export function requestsOf(workload: Workload, schedule: Schedule): Parts<Schedule> | undefined {
  const { script, faults, scenario, order } = schedule;
  if (scenario || order) return undefined;
  const steps = script?.steps ?? baseSteps(workload);
  const hasOthers = faults.some(({ meanwhile }) => meanwhile?.includes('others'));
  const others = hasOthers ? (script?.others ?? Object.keys(workload.inputs)) : [];
  const id = script?.id ?? baseScriptId;
  const inSequence = { ...scriptOf(workload, [...steps, ...others.map((one) => [one])]), id };
  // Only the normal workload is known to pass without faults.
  const ownRequests = hasOthers ? inSequence : script;
  return {
    faultFree: ownRequests && faults.length > 0 ? { ...schedule, faults: [], script: ownRequests } : undefined,
    count: steps.flat().filter((one) => one !== 'inject').length + others.length,
    keeping(indexes) {
      let next = 0;
      const isKept = (): boolean => indexes.includes(next++);
      const left = steps.flatMap((step): ScriptStep[] => {
        if (typeof step === 'string') return step === 'inject' || isKept() ? [step] : [];
        return [step.filter(isKept)].filter(({ length }) => length > 0);
      });
      if (left.every((step) => typeof step === 'string')) return undefined;
      const fewer = scriptOf(workload, left, hasOthers ? others.filter(isKept) : undefined);
      return { ...schedule, script: { ...script, ...fewer, id } };
    },
  };
}
