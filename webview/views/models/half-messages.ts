/** Half messages that the broker reports as neither committed nor rolled back. */
import * as v from 'valibot';
import type { DataAnnotations } from '../../../src/protocol/lab-data-annotations.ts';
import { fieldOf, parseRow } from '../../model/json-rows.ts';
import type { RunModel } from '../../model/run-model.ts';
import type { KeyLane, ServiceLane } from '../../model/run-types.ts';
import { keyAt } from '../../model/state-at-time.ts';

type Meaning = NonNullable<DataAnnotations['halfMessages']>[number];

export interface HalfMessage {
  readonly service: string;
  /** The broker's message ID. */
  readonly id: string;
  readonly transaction: string;
  /** When the message arrived, in nanoseconds. */
  readonly since: number;
  /** Number of transaction status checks sent to the producer. */
  readonly checks: number;
  /** Whether the broker has stopped checking the transaction's status. */
  readonly parked: boolean;
}

export interface HalfMessages {
  readonly service: string;
  readonly stream: string;
  readonly undecided: readonly HalfMessage[];
  /** Number of half messages resolved so far. */
  readonly decided: number;
}

/** Schema for the consumer groups' pending entries in a stream summary. */
const pendingEntries = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    groups: v.array(v.object({ pending: v.array(v.object({ id: v.string(), deliveries: v.number() })) })),
  }),
);

/**
 * Returns each stream's half messages at `t` nanoseconds. Streams that have not received a half message yet are
 * omitted.
 */
export function halfMessagesAt(
  { services }: RunModel,
  { halfMessages = [] }: DataAnnotations,
  t: number,
): HalfMessages[] {
  return services.flatMap((service) => halfMessages.flatMap((meaning) => halvesOf(service, meaning, t) ?? []));
}

function halvesOf({ service, keys }: ServiceLane, meaning: Meaning, t: number): HalfMessages | undefined {
  const { stream, transaction, parked } = meaning;
  const entries = keys.filter(({ key, spans }) => key.startsWith(`${stream}/`) && spans.some(({ from }) => from <= t));
  if (entries.length === 0) return undefined;
  const aside = keys.find(({ key }) => key === parked);
  const parkedNow = parseRow(aside && keyAt(aside, t)?.value) ?? {};
  const checks = checksOf(
    keys.find(({ key }) => key === stream),
    t,
  );
  const undecided = entries.flatMap((lane): HalfMessage[] => {
    const entry = keyAt(lane, t);
    if (!entry) return [];
    const id = lane.key.slice(stream.length + 1);
    const row = parseRow(entry.value);
    return [
      {
        ...{ service, id, transaction: fieldOf(row, transaction) || id, since: lane.spans[0]?.from ?? entry.since },
        checks: checks.get(id) ?? Number(fieldOf(row, 'checks')),
        parked: id in parkedNow || fieldOf(row, 'state') === 'given up',
      },
    ];
  });
  return { service, stream, undecided, decided: entries.length - undecided.length };
}

/**
 * Returns the number of status checks for each message up to time `t`. All earlier stream summaries must be scanned,
 * because a message disappears from the summary once it is parked.
 */
function checksOf(stream: KeyLane | undefined, t: number): Map<string, number> {
  const checks = new Map<string, number>();
  for (const { from, value } of stream?.spans ?? []) {
    if (from > t) break;
    const summary = v.safeParse(pendingEntries, value);
    for (const { pending } of summary.success ? summary.output.groups : []) {
      // Subtract one for the message's initial delivery. Every later delivery is a status check.
      for (const { id, deliveries } of pending) checks.set(id, Math.max(checks.get(id) ?? 0, deliveries - 1));
    }
  }
  return checks;
}
