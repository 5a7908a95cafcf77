/** Whom a story is about: the lanes and rows that show it. */

import { memoizeByRun } from '../model/memoize.ts';
import type { RunModel } from '../model/run-model.ts';
import type { ClientLane, KeyLane, ServiceLane } from '../model/run-types.ts';
import { storyOf } from './story.ts';

export interface LaneSelection {
  readonly clients: ReadonlySet<ClientLane>;
  readonly rows: ReadonlySet<KeyLane>;
  /** These have lanes, whether or not anything is in them. */
  readonly servers: ReadonlySet<ServiceLane>;
}

/** So many clients of a lock are all shown. */
const fewClients = 5;
/** So many rows of services are shown, of one service, and of those that a scene names. */
const most = { rows: 5, each: 2, asked: 4 } as const;
/** More of those who did the same say no more, as where many are woken. */
const mostAlike = 2;

/** undefined: there is no story, or it is about everybody. */
export const storyLanes = memoizeByRun((model): LaneSelection | undefined => {
  const moments = storyOf(model);
  if (moments.length === 0) return undefined;
  const named = new Set(moments.flatMap(({ who }) => who.slice(0, mostAlike)));
  const isSmall = !model.header.parts && model.clients.length <= fewClients;
  const clients = model.clients.filter(({ process }) => isSmall || named.has(process));
  const all = model.services.flatMap(({ keys }) => keys);
  const rows = model.header.parts ? rowsOf(model) : all;
  const isWhole = clients.length === model.clients.length && rows.length === all.length;
  return isWhole ? undefined : { clients: new Set(clients), rows: new Set(rows), servers: new Set(model.services) };
});

/** The lanes that a scene asks to look at, as its `look` names them. */
export function sceneLanes(model: RunModel, look: readonly string[]): LaneSelection {
  const named = look.map((name) => name.split(/:(.*)/));
  const rows = named.flatMap(([service = '', word = '']) =>
    (model.service(service)?.keys ?? []).filter(({ key }) => key.includes(word)).slice(0, most.asked),
  );
  return {
    clients: new Set(model.clients.filter(({ process }) => look.includes(process))),
    rows: new Set(rows),
    servers: new Set(named.flatMap(([service = '']) => model.service(service) ?? [])),
  };
}

/** Rows of what the story is about, then those that changed while it went on. */
function rowsOf(model: RunModel): KeyLane[] {
  const moments = storyOf(model);
  const [from, to] = [moments[0]?.time ?? 0, moments.at(-1)?.seen ?? 0];
  const { interval } = model.verdict ?? {};
  const topics = [...new Set(moments.map(({ about }) => about).filter(Boolean))];
  const weigh = ({ key, spans }: KeyLane): number => {
    const isNamed = topics.some((topic) => key.includes(topic) || spans.some(({ value }) => value.includes(topic)));
    const changes = spans.flatMap(({ begin, end }) => (end ? [begin, end] : [begin]));
    const isChanged = changes.some(({ time, cause }) => cause !== 'seen' && time >= from && time <= to);
    const isProof = changes.some(({ time }) => time === interval?.from || time === interval?.to);
    return (isProof ? 4 : 0) + (isNamed ? 2 : 0) + (isChanged ? 1 : 0);
  };
  const chosen = model.services.flatMap(({ keys }) =>
    keys
      .map((lane) => ({ lane, weight: weigh(lane) }))
      .filter(({ weight }) => weight > 0)
      .sort((a, b) => b.weight - a.weight)
      .slice(0, most.each),
  );
  return chosen
    .sort((a, b) => b.weight - a.weight)
    .slice(0, most.rows)
    .map(({ lane }) => lane);
}
