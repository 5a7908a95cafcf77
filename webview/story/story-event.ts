/** What may be told of a run: a moment with who did what, and how much of the story it carries. */
import type { RunModel } from '../model/run-model.ts';
import type { Operation } from '../model/run-types.ts';
import type { StoryStrings } from '../strings/strings.ts';

export interface StoryEvent {
  /** When it happened, ns. */
  readonly time: number;
  /** From when on the panel's picture shows it, ns: a server may tell of it later. Absent: at once. */
  readonly seen?: number;
  /** Those that are told first have more. */
  readonly weight: number;
  /** The processes and servers that it is about. */
  readonly who: readonly string[];
  /** The operation that it is about; of several that are alike, all of them. */
  readonly ops?: readonly number[];
  /** It tells only that the operation began: if more is known of it, that is told. */
  readonly isBeginning?: boolean;
  /** Of what was done to the run: what, and to whom. */
  readonly fault?: string;
  /** The order or the request that it is about. */
  readonly about?: string;
  readonly describe: (t: StoryStrings) => string;
}

/** How much a moment carries. */
export const weights = { guilty: 10, proof: 9, fault: 8, follows: 7, next: 6, helps: 4, fills: 2 } as const;

/** Commands and calls that an operation has issued itself. */
export function issuedBy(model: RunModel, op: number): Operation[] {
  return [...model.operations.values()].filter(({ parent }) => parent === op);
}

/** The order or the request that an operation is for, by its own arguments or by those of whoever asked for it. */
export function requestIdOf(model: RunModel, operation: Operation): string {
  for (let next: Operation | undefined = operation; next; next = model.operations.get(next.parent ?? -1)) {
    const about = ['order', 'id', 'transaction', 'branch', 'key']
      .map((name) => fieldOf(next?.args, name))
      .find(Boolean);
    if (about !== undefined) return about;
  }
  return '';
}

/** A word or a figure of a request, a reply or a row; nothing where it has none by that name. */
export function fieldOf(value: unknown, name: string): string {
  const fields = typeof value === 'object' && value !== null ? (value as Readonly<Record<string, unknown>>) : {};
  const field = fields[name];
  return typeof field === 'string' || typeof field === 'number' ? String(field) : '';
}

/** The operation that a scene asked for, and that all of this was done for. */
export function rootOf(model: RunModel, operation: Operation): Operation {
  let root = operation;
  for (let next: Operation | undefined = root; next; next = model.operations.get(next.parent ?? -1)) root = next;
  return root;
}
