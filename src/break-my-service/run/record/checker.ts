/** The checker of a service's test plan. A run records its evaluated invariants, so a saved history can be rechecked. */
import * as v from 'valibot';
import type { AppFinding } from '../../../common/protocol/app/evidence.ts';
import type { HistoryEvent, ServerState, Unrecorded } from '../../../common/protocol/history.ts';
import { bilingual } from '../../../common/protocol/text-schema.ts';
import { type Text, text } from '../../../common/text/text.ts';
import { type CheckResult, passed } from '../../../engine/checkers/core/check-result.ts';

export interface Violation extends Omit<AppFinding, 'lesson'> {
  /** The field of the service file that states the requirement. */
  readonly kind: 'noRows' | 'responses' | 'calls' | 'serial' | 'commands' | 'after' | 'failOn';
  /** The SQL of a 'noRows' invariant, or a query of the data that differs from the serial orders. */
  readonly query?: string;
  /** What a 'calls' invariant counted. `deliveries` has the `op` of each delivery that took effect. */
  readonly calls?: {
    readonly service: string;
    readonly route: string;
    readonly tooMany: boolean;
    readonly deliveries: readonly number[];
  };
  readonly proposed?: true | undefined;
  /** Set if an `after` step returned a value that its `expect` does not allow. */
  readonly expects?: true | undefined;
  /** A clause that describes the violation. For 'failOn', it is the warning's message. */
  readonly observed: Text;
}

/** Returns whether no later work can undo a violation. */
export const isFinal = ({ kind, calls }: Violation): boolean =>
  kind === 'responses' || kind === 'failOn' || calls?.tooMany === true;

const prefix = 'invariant/';
const recorded = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({ kind: v.string(), observed: bilingual, proposed: v.optional(v.boolean()) }),
);

export function violationEvent(
  { invariant, kind, observed, proposed }: Violation,
  service: string,
  time: number,
): Unrecorded<ServerState> {
  const value = JSON.stringify({ kind, observed, proposed });
  return { type: 'state', time, service, key: prefix + invariant, value, owner: null, left: null, cause: 'seen' };
}

export function checkInvariants(events: readonly HistoryEvent[]): CheckResult {
  const event = events.find((one): one is ServerState => one.type === 'state' && one.key.startsWith(prefix));
  if (!event) return passed('invariants-hold', text('All invariants hold.', '所有不变量都成立。'));
  const { kind, observed, proposed } = v.parse(recorded, event.value);
  if (kind === 'failOn') return { outcome: 'violated', name: 'forbidden-warning', sentence: observed, operations: [] };
  const name = event.key.slice(prefix.length);
  const sentence = text(
    `The ${proposed ? 'proposed ' : ''}invariant "${name}" was violated: ${observed.en}.`,
    `违反了${proposed ? '建议的' : ''}不变量“${name}”：${observed['zh-cn']}。`,
  );
  return { outcome: 'violated', name: 'invariant-violated', sentence, operations: [] };
}
