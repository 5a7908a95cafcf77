/**
 * Finds the crashes that would repeat a run that passed. If a request only reads between two durable writes, a crash
 * before the second leaves the same state as a crash after the first. The crash after the second write must have passed
 * too, because it shows that the request had not responded yet.
 */
import type { AppPoint } from '../../common/protocol/app/cases.ts';
import { analyzeCommand } from '../../common/sql/analyze.ts';
import type { Execution } from '../run/execution.ts';
import type { CaseRun } from '../run/run-case.ts';
import { pointKey } from '../run/trace.ts';
import { isInert } from './equivalent-pauses.ts';
import { type Catalogs, footprintOf } from './footprint.ts';

const keyOf = (order: readonly number[], point: AppPoint): string => `${order} ${pointKey(point)}`;

export class EquivalentCrashes {
  /** For each crash that can be skipped, the crashes that must pass first. */
  readonly #evidence = new Map<string, readonly string[]>();
  readonly #passed = new Set<string>();

  constructor(serial: readonly CaseRun[], catalogs: Catalogs) {
    for (const { planned, stage } of serial) {
      const key = (point: AppPoint): string => keyOf(planned.order, point);
      const effects = stage.trace.steps.filter((step) => !leavesNothing(step, catalogs));
      // What concurrent commands leave behind depends on timing.
      const isSequential = effects.every(
        ({ attempt, reply, time = 0 }, i) => attempt && reply && time <= (effects[i + 1]?.issuedAt ?? time),
      );
      for (const [i, { attempt, isDurable, before, after }] of isSequential ? effects.entries() : []) {
        const previous = effects[i - 1];
        if (isDurable && before && after && previous?.isDurable && previous.after && previous.attempt === attempt)
          this.#evidence.set(key(before), [key(previous.after), key(after)]);
      }
    }
  }

  has({ order, faults: [fault] }: CaseRun['planned']): boolean {
    const evidence = fault?.fault === 'crash' && this.#evidence.get(keyOf(order, fault));
    return !!evidence && evidence.every((key) => this.#passed.has(key));
  }

  /** @param run passed with a single crash */
  record({ planned: { order, faults }, stage }: CaseRun): void {
    const response = stage.injected[0]?.step.attempt?.response;
    if (faults[0] && response && response.status === undefined) this.#passed.add(keyOf(order, faults[0]));
  }
}

/** An uncommitted write can leave something behind: it may advance a sequence, or its table may not roll back. */
function leavesNothing(step: Execution, catalogs: Catalogs): boolean {
  const { operation, args, statement, transaction, connection, call } = step.command;
  const { role, blocks } = statement;
  const { statements, words } = analyzeCommand({ operation, value: args });
  if (call || blocks || statements.length > 1 || words.includes('INTO')) return false;
  // In MySQL, both can commit an open transaction.
  if (role === 'begin' || words.join(' ') === 'SET AUTOCOMMIT = ?') return transaction === undefined;
  if (role !== 'read' && role !== 'lock') return isInert(step);
  return !footprintOf([step], catalogs).writes.has(connection.kind);
}
