/** Sends cart changes, and tracks the statements and queues of the two service instances. */

import type { CrashPoint } from '../../engine/stage/crash-point.ts';
import { isCompletion, type Operation, type Stage } from '../../engine/stage/stage.ts';
import type { Unrecorded } from '../../protocol/history.ts';
import { ServiceHarness } from '../../workloads/services/service-harness.ts';
import { waitForEvent } from '../../workloads/services/wait-for-events.ts';
import { type Instance, instances, queue, sender } from './cart.ts';
import type { Change } from './naive.ts';

/** What Redis says of a stream. */
interface Stream {
  readonly last: string;
  readonly groups: readonly { readonly delivered: string; readonly pending: readonly unknown[] }[];
}

/** Instances, each with a crash point of its own. */
export type CrashPoints = readonly { readonly instance: Instance; readonly point: CrashPoint }[];

/** What the end of a scene waits for. */
export const queuesDrained = 'all that was put into a queue is done';

/** How a statement that writes a line of the cart begins. */
const writes = ['into entry', 'update entry'] as const;

/** Statements under way, by `op`; transactions that are open; and how many statements on the lines of the cart are over. */
interface Busy {
  readonly underWay: Map<number, string>;
  open: number;
  written: number;
}

function idle(): Busy {
  return { underWay: new Map(), open: 0, written: 0 };
}

export class CartHarness extends ServiceHarness {
  /** What each instance is at, in the database. */
  readonly #busy: Readonly<Record<Instance, Busy>> = { 'service-1': idle(), 'service-2': idle() };

  constructor(stage: Stage) {
    super(stage);
    stage.listen((event) => this.#follow(event));
  }

  /** Starts both service instances. */
  startInstances(): this {
    for (const instance of instances) this.startService(instance);
    return this;
  }

  /** The shop sends a change. */
  send(change: Change): Operation {
    return this.stage.client(sender).ask('send', change);
  }

  /** Has each instance stand where it is about to write a line of the cart. */
  async pointsBeforeWrite(): Promise<CrashPoints> {
    const points = instances.flatMap((instance) => writes.map((words) => ({ instance, words })));
    return Promise.all(
      points.map(async ({ instance, words }) => {
        const point = await this.stage.crashPoint(instance, { side: 'before', service: 'carts', words });
        return { instance, point };
      }),
    );
  }

  /** Where an instance comes to stand in the course of a change; undefined, when that is done without. The other crash points are gone then. */
  async firstReached(points: CrashPoints, sending: Operation): Promise<CrashPoints[number] | undefined> {
    const there = points.map((one) => one.point.hit.then(() => one));
    const standing = await Promise.race([...there, this.waitUntilApplied(sending).then(() => undefined)]);
    for (const one of points) if (one !== standing) one.point.release();
    return standing;
  }

  /** Resolves when a change was sent, and whatever was sent has been done. */
  async waitUntilApplied(sending: Operation): Promise<void> {
    await sending.done;
    await this.settled();
  }

  /** Resolves when all that is in the queues has been done; where there are none, there is nothing to wait for. */
  async settled(): Promise<void> {
    await this.stage.refreshState();
    if (!this.isSettled) await this.waitUntil(() => this.isSettled, queuesDrained);
  }

  /** Resolves when an operation has asked a process; never, when it does not. */
  waitForCall({ op }: Operation, process: string): Promise<void> {
    return waitForEvent(
      this.stage,
      (event) => event.type === 'invoke' && event.parent === op && event.service === process,
    );
  }

  /** Resolves when a process has answered a call of an operation, from now on: it has done it, or has sent it back. */
  waitForResponse({ op }: Operation, process: string): Promise<void> {
    return waitForEvent(this.stage, (event) => isCompletion(event) && event.parent === op && event.service === process);
  }

  /** Resolves when a server has answered an instance, from now on. */
  waitForServerResponse(instance: Instance, service: string): Promise<void> {
    const sent = new Set<number>();
    return waitForEvent(this.stage, (event) => {
      if (event.type === 'invoke' && event.process === instance && event.service === service) sent.add(event.op);
      return isCompletion(event) && sent.has(event.op);
    });
  }

  /**
   * Resolves when an instance, from now on, has come to the end of a command on the lines of the cart, and of its transaction.
   * @throws HumanError 'scene-stuck' when it does not
   */
  async waitUntilIdle(instance: Instance): Promise<void> {
    const busy = this.#busy[instance];
    const before = busy.written;
    const rested = waitForEvent(this.stage, () => busy.written > before && busy.underWay.size === 0 && busy.open === 0);
    const never = this.stage.waitForState(`${instance} has come to the end of what it was at`, () => false);
    await Promise.race([rested, never]);
  }

  #follow(event: Unrecorded): void {
    if (event.type !== 'invoke' && !isCompletion(event)) return;
    const busy = this.#busy[event.process as Instance];
    if (event.type === 'invoke' && event.service === 'carts') {
      const statement = String((event.value as readonly unknown[] | undefined)?.[0]);
      busy?.underWay.set(event.op, statement);
      if (busy && /^BEGIN\b[^;]*$/i.test(statement)) busy.open += 1;
    }
    if (!busy || !isCompletion(event)) return;
    const statement = busy.underWay.get(event.op);
    busy.underWay.delete(event.op);
    if (statement?.includes('entry')) busy.written += 1;
    // An outcome that is unknown is a session that broke, and its transaction with it.
    if (/^(COMMIT|ROLLBACK)$/i.test(statement ?? '') || event.type === 'info') busy.open = Math.max(0, busy.open - 1);
  }

  /** Whether all that is in the queues has been done, by the servers' last word. */
  get isSettled(): boolean {
    return [...this.latestStates.values()].every(({ service, key, value }) => {
      if (service !== 'broker' || value === null || !key.startsWith(queue) || key.includes('/')) return true;
      const { last, groups } = JSON.parse(value) as Stream;
      const row = this.latestStates.get(`carts queue_partition/${key.split(':')[1]}`)?.value;
      if (row && JSON.parse(row).position === last) return true;
      return groups.length > 0 && groups.every((group) => group.delivered === last && group.pending.length === 0);
    });
  }
}
