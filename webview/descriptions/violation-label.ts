/** The stretch of a violation on the timeline: whom it concerns, and what it is called. */
import { formatDuration } from '../../src/protocol/duration.ts';
import type { RunModel } from '../model/run-model.ts';
import type { Strings } from '../strings/strings.ts';

/** Whether a process has one of the operations that prove a violation, which has a stretch. */
export function isInViolation({ operations, verdict }: RunModel, process: string): boolean {
  if (!verdict?.interval || verdict.outcome !== 'violated') return false;
  return verdict.operations.some((op) => operations.get(op)?.process === process);
}

/** By the operations that prove it: two that had the lock, a write that came too late; else by the name of what was found. */
export function violationText({ operations, verdict }: RunModel, t: Strings): string {
  const { from, to } = verdict?.interval ?? { from: 0, to: 0 };
  const found = t.findings[verdict?.name ?? ''] ?? t.violation;
  // A moment has no length to tell.
  if (from === to) return found;
  const length = formatDuration(to - from);
  const proof = (verdict?.operations ?? []).flatMap((op) => operations.get(op) ?? []);
  const all = (name: string): boolean => proof.every((operation) => operation.name === name);
  if (proof.length === 2 && all('write')) return `${t.store.stale} · ${length}`;
  const isPair = new Set(proof.map(({ process }) => process)).size === 2 && all('acquire');
  // One of them may have been passed over, and still have waited.
  const bothHad = isPair && proof.every((acquire) => acquire.to !== undefined && acquire.to <= to);
  return bothHad ? t.bothHold(length) : `${found} · ${length}`;
}
