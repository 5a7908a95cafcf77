/** Builds the timeline label for a violation, and determines which processes are involved. */
import { formatDuration } from '../../src/common/text/duration.ts';
import type { RunModel } from '../model/run-model.ts';
import type { Strings } from '../strings/strings.ts';

/** Returns whether the run has a violation interval and the process ran one of the operations cited as evidence. */
export function isInViolation({ operations, verdict }: RunModel, process: string): boolean {
  if (!verdict?.interval || verdict.outcome !== 'violated') return false;
  return verdict.operations.some((op) => operations.get(op)?.process === process);
}

/** Returns whether the violation was still in effect when the run ended. */
export function isUnresolved({ verdict, events }: RunModel): boolean {
  return verdict?.interval !== undefined && verdict.interval.to >= (events.at(-1)?.time ?? 0);
}

/**
 * Returns the violation's label. Overlapping lock holders and stale writes are recognized from the cited operations.
 * Other violations are labeled by the verdict's name.
 */
export function violationText(model: RunModel, t: Strings): string {
  const { operations, verdict } = model;
  const { from, to } = verdict?.interval ?? { from: 0, to: 0 };
  const found = t.findings[verdict?.name ?? ''] ?? t.violation;
  // Omit the duration if it is zero, or if the run was stepped.
  if (from === to || verdict?.moves) return found;
  const length = formatDuration(to - from);
  const proof = (verdict?.operations ?? []).flatMap((op) => operations.get(op) ?? []);
  const all = (name: string): boolean => proof.every((operation) => operation.name === name);
  if (proof.length === 2 && all('write')) return `${t.store.stale} · ${length}`;
  const isPair = new Set(proof.map(({ process }) => process)).size === 2 && all('acquire');
  // Check that both clients acquired the lock. If one client jumped the queue, the other client may still be waiting.
  const bothHad = isPair && proof.every((acquire) => acquire.to !== undefined && acquire.to <= to);
  if (bothHad) return t.bothHold(length);
  return isUnresolved(model) ? found : `${found} · ${length}`;
}
