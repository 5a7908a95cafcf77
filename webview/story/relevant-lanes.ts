/** Selects the lanes and rows that are relevant to a run's steps. */

import { cachedIndex } from '../../src/common/run-model/operations.ts';
import { isPreparedKey, isWaitKey } from '../model/database-lanes.ts';
import type { RunModel } from '../model/run-model.ts';
import type { ClientLane, KeyLane, ServiceLane } from '../model/run-types.ts';
import { storyOf } from './story.ts';

export interface LaneSelection {
  readonly clients: ReadonlySet<ClientLane>;
  readonly rows: ReadonlySet<KeyLane>;
  /** Servers that get a lane even if it is empty. */
  readonly servers: ReadonlySet<ServiceLane>;
}

/** In a lock lab, all client lanes are shown if the number of clients does not exceed this limit. */
const fewClients = 5;
/**
 * Limits on the number of rows shown. `rows` is the overall limit, and `each` is the limit per server. `listed` is the
 * limit per entry in a scene's `look` list.
 */
const limits = { rows: 5, each: 2, listed: 4 } as const;
/**
 * Maximum number of participants shown per step. For example, when many waiters wake up at once, showing all of their
 * lanes would add no information.
 */
const maxParticipants = 2;

/** Returns the lanes involved in the steps, or undefined if there are no steps or they involve every lane. */
export const storyLanes = cachedIndex((model: RunModel): LaneSelection | undefined => {
  const steps = storyOf(model);
  if (steps.length === 0) return undefined;
  const named = new Set(steps.flatMap(({ who }) => who.slice(0, maxParticipants)));
  const isSmall = !model.header.parts && model.clients.length <= fewClients;
  const clients = model.clients.filter(({ process }) => isSmall || named.has(process));
  const all = model.services.flatMap(({ keys }) => keys);
  const rows = model.header.parts ? rowsOf(model) : all;
  const isWhole = clients.length === model.clients.length && rows.length === all.length;
  return isWhole ? undefined : { clients: new Set(clients), rows: new Set(rows), servers: new Set(model.services) };
});

/** Returns the lanes named in a scene's `look` list. */
export function sceneLanes(model: RunModel, lanes: readonly string[]): LaneSelection {
  const named = lanes.map((name) => name.split(/:(.*)/));
  const rows = named.flatMap(([service = '', word = '']) =>
    (model.service(service)?.keys ?? []).filter(({ key }) => key.includes(word)).slice(0, limits.listed),
  );
  const blockers = rows.filter(({ key }) => isWaitKey(key)).flatMap((wait) => blockersOf(model, wait));
  return {
    clients: new Set(model.clients.filter(({ process }) => lanes.includes(process))),
    rows: new Set([...rows, ...blockers]),
    servers: new Set(named.flatMap(([service = '']) => model.service(service) ?? [])),
  };
}

/** Returns the prepared transactions that a session waited for. */
function blockersOf(model: RunModel, { service, spans }: KeyLane): KeyLane[] {
  const isNamed = (gid: string): boolean => spans.some(({ value }) => value.includes(JSON.stringify(gid)));
  return (model.service(service)?.keys ?? []).filter(
    ({ key }) => isPreparedKey(key) && isNamed(key.slice(key.indexOf('/') + 1)),
  );
}

/**
 * Selects the database rows to show, in this order of priority:
 * 1. Rows that show the violation.
 * 2. Prepared transactions, and rows related to a request mentioned in the steps.
 * 3. Rows that changed between the first and last steps.
 */
function rowsOf(model: RunModel): KeyLane[] {
  const steps = storyOf(model);
  const [from, to] = [steps[0]?.time ?? 0, steps.at(-1)?.seen ?? 0];
  const { interval } = model.verdict ?? {};
  const topics = [...new Set(steps.map(({ about }) => about).filter(Boolean))];
  const weigh = ({ key, spans }: KeyLane): number => {
    const isNamed = topics.some((topic) => key.includes(topic) || spans.some(({ value }) => value.includes(topic)));
    const changes = spans.flatMap(({ begin, end }) => (end ? [begin, end] : [begin]));
    const isChanged = changes.some(({ time, observed, cause }) => cause !== 'seen' && observed >= from && time <= to);
    const isProof = changes.some(({ observed }) => observed === interval?.from || observed === interval?.to);
    return (isPreparedKey(key) ? 2 : 0) + (isProof ? 4 : 0) + (isNamed ? 2 : 0) + (isChanged ? 1 : 0);
  };
  const chosen = model.services.flatMap(({ keys }) =>
    keys
      .map((lane) => ({ lane, weight: weigh(lane) }))
      .filter(({ weight }) => weight > 0)
      .sort((a, b) => b.weight - a.weight)
      .slice(0, limits.each),
  );
  return chosen
    .sort((a, b) => b.weight - a.weight)
    .slice(0, limits.rows)
    .map(({ lane }) => lane);
}
