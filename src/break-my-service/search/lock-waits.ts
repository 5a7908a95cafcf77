/** Selects the pauses that are worth extending until a request that waits for a lock gives up. */
import type { AppFault } from '../../common/protocol/app/cases.ts';
import type { Execution } from '../run/execution.ts';
import type { CaseRun } from '../run/run-case.ts';
import { pointKey } from '../run/trace.ts';

const shapeOf = ({ command }: Execution): string => command.statement.shape;

export class LockWaits {
  /** For each pause, the command at which another request waited, and the writes that it had sent by then. */
  readonly #waits = new Map<string, { readonly wait: string; readonly writes: readonly string[] }>();
  /** The waits that outlasted a long pause, or ended without a write. */
  readonly #harmless = new Set<string>();

  isSkipped(fault: AppFault): boolean {
    const known = this.#waits.get(pointKey(fault));
    return !known || this.#harmless.has(known.wait);
  }

  record({ stage: { injected, lockWait, trace } }: CaseRun): void {
    const [first, second] = injected;
    if (!first || second) return;
    const [key, kind] = [pointKey(first.fault), first.fault.fault];
    const writes = trace.steps.filter((step) => step.overtakes && step.command.statement.role === 'write').map(shapeOf);
    if (kind === 'pause' && lockWait) this.#waits.set(key, { wait: shapeOf(lockWait), writes });
    const known = kind === 'long-pause' && this.#waits.get(key);
    if (known && writes.every((one) => known.writes.includes(one))) this.#harmless.add(known.wait);
  }
}
