/** Half messages that nobody has decided about, by the broker's word. */
import * as v from 'valibot';
import type { DataAnnotations } from '../../../src/protocol/lab-data-annotations.ts';
import { fieldOf, parseRow } from '../../model/json-rows.ts';
import type { RunModel } from '../../model/run-model.ts';
import type { KeyLane, ServiceLane } from '../../model/run-types.ts';
import { keyAt } from '../../model/state-at-time.ts';

type Meaning = NonNullable<DataAnnotations['halfMessages']>[number];

export interface HalfMessage {
  readonly service: string;
  /** Its name at the broker. */
  readonly id: string;
  readonly transaction: string;
  /** When it came, ns. */
  readonly since: number;
  /** How often its producer was asked. */
  readonly checks: number;
  /** Nobody asks for it any more. */
  readonly parked: boolean;
}

export interface HalfMessages {
  readonly service: string;
  readonly stream: string;
  readonly undecided: readonly HalfMessage[];
  /** How many there were so far that are decided by now. */
  readonly decided: number;
}

/** What a group has handed out, of the summary that a server gives of a stream. */
const handedOut = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    groups: v.array(v.object({ pending: v.array(v.object({ id: v.string(), deliveries: v.number() })) })),
  }),
);

/** The half messages of each stream at `t`, ns, that has had one by then. */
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

/** The most that was told of each by `t`: what is parked is handed out no more, and no longer told of. */
function checksOf(stream: KeyLane | undefined, t: number): Map<string, number> {
  const checks = new Map<string, number>();
  for (const { from, value } of stream?.spans ?? []) {
    if (from > t) break;
    const word = v.safeParse(handedOut, value);
    for (const { pending } of word.success ? word.output.groups : []) {
      // The first time it is received, not checked.
      for (const { id, deliveries } of pending) checks.set(id, Math.max(checks.get(id) ?? 0, deliveries - 1));
    }
  }
  return checks;
}
