/** Looks up the entries of `fault-table.ts` by kind, by case and by alias. */

import type { Text } from '../text/text.ts';
import {
  caseGroups,
  type FaultBehavior,
  type FaultCaseDefinition,
  type FaultDefinition,
  type TargetKind,
} from './fault-definition.ts';
import { faultTable } from './fault-table.ts';

export const targetKinds: readonly TargetKind[] = ['client', 'server', 'link'];

type Table = typeof faultTable;
export type FaultKind = keyof Table;
/** The faults that apply to this kind of target. */
export type FaultOn<V extends TargetKind> = {
  [Kind in FaultKind]: V extends keyof Table[Kind] ? Kind : never;
}[FaultKind];

export const faults: Readonly<Record<FaultKind, FaultDefinition>> = faultTable;
export const faultKinds = Object.keys(faultTable) as FaultKind[];

/** The union of a field's values in the entries that have it. */
type Column<Field extends keyof FaultDefinition> = Extract<Table[FaultKind], Record<Field, unknown>>[Field];
type NameOf<Union> = Union extends { name: infer Name extends string } ? Name : never;
type KeysOf<Union> = Union extends unknown ? keyof Union : never;
type ValuesOf<Union> = Union extends unknown ? Union[keyof Union] : never;

export type FaultCaseId = KeysOf<Column<'cases'>>;
type FaultCase = FaultCaseDefinition<NameOf<ValuesOf<Column<'cases'>>>>;
const cases = faultKinds.flatMap((kind) => Object.entries(faults[kind].cases ?? {}));
export const faultCases = Object.fromEntries(
  Object.values(caseGroups).flatMap(({ group }) => cases.filter(([, one]) => one.group === group)),
) as Readonly<Record<FaultCaseId, FaultCase>>;
export const faultCaseIds = Object.keys(faultCases) as FaultCaseId[];

export const faultKindOf = (id: FaultCaseId): FaultKind => id.split(':')[0] as FaultKind;

/** The faults of the Inspector, by the names of its controls. */
export const inspectorFaults = Object.fromEntries(
  faultKinds.flatMap((kind) => {
    const { inspector } = faults[kind];
    return inspector ? [[inspector.name, { ...inspector, kind }]] : [];
  }),
) as Readonly<Record<NameOf<Column<'inspector'>>, FaultDefinition['inspector'] & { kind: FaultKind }>>;

export function appliesTo<V extends TargetKind>(kind: FaultKind, targetKind: V): kind is FaultOn<V> {
  return faults[kind][targetKind] !== undefined;
}

/**
 * Returns the behavior of a recorded fault. If the fault does not support `targetKind`, this function falls back to the
 * first supported target kind.
 */
export function faultBehavior(kind: FaultKind, targetKind: TargetKind): FaultBehavior {
  const [behavior] = [targetKind, ...targetKinds].flatMap((one) => faults[kind][one] ?? []);
  if (!behavior) throw new Error(`The fault ${kind} has no supported targets.`);
  return behavior;
}

/** Returns each fault's timeline label. */
export function faultLabels(targetKind: TargetKind): Readonly<Record<FaultKind, Text>> {
  const labels = faultKinds.map((kind) => [kind, faultBehavior(kind, targetKind).label]);
  return Object.fromEntries(labels);
}

/** Returns the process at the start of a link such as 'A>redis'. Any other fault target is returned unchanged. */
export const sourceOf = (target: string): string => target.split('>')[0] ?? target;
