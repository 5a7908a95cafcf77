/** Builds long histories from recorded runs, for measuring how the checkers scale. */

import type { History, HistoryEvent } from '../../../src/common/protocol/history.ts';
import type { Lab, Scene } from '../../../src/course/lab.ts';
import { scheduledScene } from '../../../src/course/lab-plan.ts';
import { recorded, recordedNames } from './read-recording.ts';

export interface CheckerCase {
  readonly name: string;
  readonly history: History;
  readonly scene: Scene;
}

/**
 * Returns test cases for the recorded runs of a lab's clients. Each recording is tested once with its scene's checker
 * and once with the fault search's checker.
 */
export function checkerCases(lab: Lab): CheckerCase[] {
  const searched = lab.search ? [scheduledScene(lab.search, { seed: 0, faults: [] })] : [];
  return recordedNames()
    .filter((name) => name.startsWith(`${lab.id}/`))
    .flatMap((name) => {
      const { header, events } = recorded(name);
      return [...lab.scenes.filter(({ id }) => id === header.scene), ...searched].map((scene) => ({
        name: scene.id === header.scene ? name : `${name} (search)`,
        history: { header: { ...header, scene: scene.id }, events },
        scene,
      }));
    });
}

/** Matches order and payment IDs. Excludes order-42, because the lock labs' checkers look for that exact ID. */
const businessId = /\b(?:order|key|pay|payment)-(?!42\b)\d+\b/g;

/**
 * Concatenates copies of a run. Each copy gets new timestamps, operation IDs and fault IDs. Only the last copy includes
 * the verdict.
 * @param newIds whether each copy also gets new order IDs, so that a checker does not stop at the first duplicate
 */
export function repeated(events: readonly HistoryEvent[], copies: number, newIds = true): HistoryEvent[] {
  const duration = (events.at(-1)?.time ?? 0) + 1e9;
  const ids = new Map<number, number>();
  const json = JSON.stringify(events);
  const result: HistoryEvent[] = [];
  for (let copy = 0; copy < copies; copy++) {
    const shift = copy * duration;
    const renumber = (id: number): number => {
      if (!ids.has(id)) ids.set(id, ids.size);
      return (ids.get(id) ?? 0) * copies + copy;
    };
    const renamed = newIds && copy > 0 ? json.replace(businessId, `$&x${copy}`) : json;
    for (const event of JSON.parse(renamed) as HistoryEvent[]) {
      if (event.type === 'verdict' && copy < copies - 1) continue;
      event.index = result.length;
      event.time += shift;
      if ('op' in event) event.op = renumber(event.op);
      if ('parent' in event && event.parent !== undefined) event.parent = renumber(event.parent);
      for (const field of ['request', 'connection', 'transaction'] as const)
        if ('op' in event && event[field] !== undefined) event[field] = renumber(event[field]);
      if (event.type === 'fault' && event.command !== undefined) event.command = renumber(event.command);
      if ('lease' in event && event.lease) event.lease.from += shift;
      if (event.type === 'watch') event.setBy = renumber(event.setBy);
      if (event.type === 'fault') event.id = renumber(event.id);
      if (event.type === 'state' && event.since !== undefined) event.since += shift;
      result.push(event);
    }
  }
  return result;
}
