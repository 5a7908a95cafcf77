/** Sends cart changes, and tracks the statements and queues of the two service instances. */

import type { Unrecorded } from '../../common/protocol/history.ts';
import { analyze } from '../../common/sql/analyze.ts';
import type { StreamState } from '../../course/workloads/messaging/redis-broker.ts';
import { ServiceHarness } from '../../course/workloads/services/service-harness.ts';
import { waitForEvent } from '../../course/workloads/services/wait-for-events.ts';
import type { CrashPoint } from '../../engine/stage/crash-point.ts';
import { isCompletion, type Operation, type Stage } from '../../engine/stage/stage.ts';
import { type Instance, instances, queue, sender } from './cart.ts';
import type { Change } from './naive.ts';

/** A list of crash points and the service instances that they belong to. */
export type CrashPoints = readonly { readonly instance: Instance; readonly point: CrashPoint }[];

/** Describes the condition that a scene waits for before it ends. */
export const queuesDrained = 'all queued changes have been applied';

/** The statements that write to the cart. */
const writes = ['into entry', 'update entry'] as const;

/**
 * A service instance's database activity. `inFlight` holds the running statements, keyed by operation ID. `open` counts
 * the open transactions, and `written` counts the completed statements on the cart table.
 */
interface Busy {
  readonly inFlight: Map<number, string>;
  open: number;
  written: number;
}

function idle(): Busy {
  return { inFlight: new Map(), open: 0, written: 0 };
}

/** Returns the number of transactions that the SQL begins, minus the number that it ends. */
function openedBy(sql: string): number {
  const { statements } = analyze(sql, 'postgres');
  const ends = statements.filter(({ step, isTwoPhase }) => !isTwoPhase && (step === 'commit' || step === 'rollback'));
  return statements.filter(({ verb }) => verb === 'BEGIN').length - ends.length;
}

export class CartHarness extends ServiceHarness {
  /** Each instance's database activity. */
  readonly #busy: Readonly<Record<Instance, Busy>> = { 'service-1': idle(), 'service-2': idle() };
  /** The change that each request carries. */
  readonly #changes = new Map<Operation, Change>();

  constructor(stage: Stage) {
    super(stage);
    stage.listen((event) => this.#follow(event));
  }

  /** Makes the shop send a change. */
  send(change: Change): Operation {
    const sending = this.stage.client(sender).ask('send', change);
    this.#changes.set(sending, change);
    return sending;
  }

  /** Waits until the requests have succeeded and the queues are drained. Resends changes that a fault made fail. */
  async finish(sent: readonly Operation[]): Promise<void> {
    const requests = [...this.#changes].filter(([sending]) => sent.includes(sending));
    await Promise.all(requests.map(([sending, change]) => this.retryUntilOk(sending, () => this.send(change))));
    await this.settled();
  }

  /** Sets crash points that pause each instance just before it writes to the cart. */
  async pointsBeforeWrite(): Promise<CrashPoints> {
    const points = instances.flatMap((instance) => writes.map((words) => ({ instance, words })));
    return Promise.all(
      points.map(async ({ instance, words }) => {
        const point = await this.stage.crashPoint(instance, { side: 'before', service: 'carts', words });
        return { instance, point };
      }),
    );
  }

  /**
   * Waits for a change to reach one of the crash points, and releases the other crash points.
   * @returns the crash point that was reached, or undefined if the change was applied without pausing.
   */
  async firstReached(points: CrashPoints, sending: Operation): Promise<CrashPoints[number] | undefined> {
    const hits = points.map((one) => one.point.hit.then(() => one));
    const reached = await Promise.race([...hits, this.waitUntilApplied(sending).then(() => undefined)]);
    for (const one of points) if (one !== reached) one.point.release();
    return reached;
  }

  /** Waits until the send has completed and all queued changes have been applied. */
  async waitUntilApplied(sending: Operation): Promise<void> {
    await sending.done;
    await this.settled();
  }

  /** Waits until all queued changes, if any, have been applied. */
  async settled(): Promise<void> {
    await this.stage.refreshState();
    if (!this.isSettled) await this.waitUntil(() => this.isSettled, queuesDrained);
  }

  /** Resolves when an operation calls `process`. Stays pending if no such call is made. */
  waitForCall({ op }: Operation, process: string): Promise<void> {
    return waitForEvent(
      this.stage,
      (event) => event.type === 'invoke' && event.parent === op && event.service === process,
    );
  }

  /** Waits until the operation receives its next response from `process`. A rejection also ends the wait. */
  waitForResponse({ op }: Operation, process: string): Promise<void> {
    return waitForEvent(this.stage, (event) => isCompletion(event) && event.parent === op && event.service === process);
  }

  /** Waits until an instance sends a new command to a server and that command completes. */
  waitForServerResponse(instance: Instance, service: string): Promise<void> {
    const sent = new Set<number>();
    return waitForEvent(this.stage, (event) => {
      if (event.type === 'invoke' && event.process === instance && event.service === service) sent.add(event.op);
      return isCompletion(event) && sent.has(event.op);
    });
  }

  /**
   * Waits until an instance completes another cart statement and has no statement or transaction in progress.
   * @throws HumanError 'scene-stuck' if the wait times out.
   */
  async waitUntilIdle(instance: Instance): Promise<void> {
    const busy = this.#busy[instance];
    const before = busy.written;
    const finished = waitForEvent(
      this.stage,
      () => busy.written > before && busy.inFlight.size === 0 && busy.open === 0,
    );
    const never = this.stage.waitForState(`${instance} has finished its database work`, () => false);
    await Promise.race([finished, never]);
  }

  #follow(event: Unrecorded): void {
    if (event.type !== 'invoke' && !isCompletion(event)) return;
    const busy = this.#busy[event.process as Instance];
    if (event.type === 'invoke' && event.service === 'carts') {
      const statement = String((event.value as readonly unknown[] | undefined)?.[0]);
      busy?.inFlight.set(event.op, statement);
      if (busy && openedBy(statement) > 0) busy.open += 1;
    }
    if (!busy || !isCompletion(event)) return;
    const statement = busy.inFlight.get(event.op);
    busy.inFlight.delete(event.op);
    if (statement?.toLowerCase().includes('entry')) busy.written += 1;
    // If a statement's outcome is unknown, the connection was lost, so its transaction has ended too.
    if (openedBy(statement ?? '') < 0 || event.type === 'info') busy.open = Math.max(0, busy.open - 1);
  }

  /** Whether all queued changes have been applied, according to the latest server state. */
  get isSettled(): boolean {
    return [...this.latestStates.values()].every(({ service, key, value }) => {
      if (service !== 'broker' || value === null || !key.startsWith(queue) || key.includes('/')) return true;
      const { last, groups } = JSON.parse(value) as StreamState;
      const row = this.latestStates.get(`carts queue_partition/${key.split(':')[1]}`)?.value;
      if (row && JSON.parse(row).position === last) return true;
      return groups.length > 0 && groups.every((group) => group.delivered === last && group.pending.length === 0);
    });
  }
}
