/** Derives the faults for a system of services from its processes and links. */
import { isDeepStrictEqual } from 'node:util';
import { sourceOf } from '../../common/faults/faults.ts';
import { isStatement } from '../../common/sql/analyze.ts';
import type { Participant } from '../processes/process-spec.ts';
import type { FaultCase, FaultCasePlan } from './fault-case-plan.ts';
import type { FaultRange } from './fault-schedule.ts';
import { hasEffect, type InjectionPoint, isCall } from './injection-points.ts';
import type { SearchSpace } from './search-plan.ts';
import { serverErrorCases } from './server-error-cases.ts';
import { backlogScript } from './workload/generate-scripts.ts';
import type { Activity } from './workload/script.ts';
import type { Workload } from './workload/workload.ts';
import { realIdleMs } from './workload/workload-run.ts';

/** How long a crashed process stays down, in milliseconds. */
const down = 400;
/** An outage lasts until the code stops retrying, within these limits. */
const outage = { tries: 40, most: 2500, fastForward: true, lateRecovery: true } as const;
/** A standby's outage outlasts the pause that it takes over from, so the paused operation finds the recovery half done. */
const standbyOutage = { ...outage, tries: 400, most: 4000 } as const;
/** The number of command boundaries at which a random fault can begin. */
const boundaries = 40;
const overtaking: readonly Activity[] = ['others', 'duplicates', 'recovery', 'time', 'another'];

export interface ServiceSystem extends Pick<FaultCasePlan, 'recovered' | 'standby'> {
  /** A process without a file of its own runs the code under test. */
  readonly processes: readonly Participant[];
  readonly workload: Workload;
  /** The processes to inject faults into. Default: all that run the code under test, except the standby. */
  readonly faulted?: readonly string[];
  /** How long a network outage lasts, in milliseconds. It must exceed the timeouts in the system. Default: no outages. */
  readonly silence?: number;
  /** Additional fault cases, which are tested first. */
  readonly cases?: readonly FaultCase[];
  /** Changes to the standard fault cases. An empty `targets` list disables a case. */
  readonly overrides?: Partial<Record<FaultCase['id'], Partial<FaultCase>>>;
}

/** Returns a system's declaration together with all the faults that apply to it. */
export function withServiceFaults(
  system: ServiceSystem,
): Pick<ServiceSystem, 'processes' | 'workload'> & Required<Pick<SearchSpace, 'faults' | 'faultCases' | 'partitions'>> {
  const { processes, workload, silence, standby } = system;
  const faulted = system.faulted ?? processes.flatMap(({ name, file }) => (file || name === standby ? [] : name));
  const links = processes
    .flatMap(({ name, reaches = [], calls }) => [...reaches, ...calls].map((to) => [name, to]))
    .filter((ends) => ends.some((end) => faulted.includes(end)))
    .map((ends) => ends.join('>'));
  const callers = [...new Set(links.map(sourceOf))].filter((process) => !faulted.includes(process));
  const from = [{ when: 'crash-point', upTo: boundaries }] as const;
  const targets = (names: readonly string[]): FaultRange['targets'] =>
    names.map((target) => ({ target, processes: [sourceOf(target)] }));
  const outages = silence === undefined ? [] : (['cut', 'hold'] as const);
  return {
    processes,
    workload: { eventual: true, ...workload },
    faults: [
      { kind: 'kill', targets: targets(faulted), from, until: { most: down }, weight: 4 },
      { kind: 'freeze', targets: targets(faulted), from, until: { most: down }, weight: 1 },
      { kind: 'sever', targets: targets(links), from, weight: 2 },
      ...outages.map((kind) => ({ kind, targets: targets(links), from, until: { most: silence ?? 0 }, weight: 1 })),
    ],
    faultCases: {
      recovered: system.recovered,
      standby,
      visited: [
        ...[...faulted, ...(standby ? [standby] : [])].map((process) => ({ process })),
        ...callers.map((process) => ({ process, services: faulted, caller: true })),
      ],
      each: [
        ...(system.cases ?? []),
        ...casesOf(system, faulted, links).map((one) => ({ ...one, ...system.overrides?.[one.id] })),
      ],
    },
    partitions: { links, until: { most: silence ?? down, sever: true } },
  };
}

/** A search may end before it has tested every fault case, so the cases that find the most bugs come first. */
function casesOf(system: ServiceSystem, faulted: readonly string[], links: readonly string[]): FaultCase[] {
  const { processes, workload, silence } = system;
  const outgoing = links.filter((link) => faulted.includes(sourceOf(link)));
  // A standby runs the same recovery code as a restarted process, so it gets only the faults that can change a decision.
  const fromStandby = processes.flatMap(({ name, calls }) =>
    name === system.standby ? calls.map((to) => `${name}>${to}`) : [],
  );
  // A frozen process differs from a slow operation only if another instance can take over its work.
  const replicated = faulted.filter((name) => {
    const own = processes.find((one) => one.name === name)?.runs;
    const partOf = (runs: typeof own): unknown => (runs && 'part' in runs ? runs.part : runs);
    return processes.filter(({ runs }) => isDeepStrictEqual(partOf(runs), partOf(own))).length > 1;
  });
  // A crash discards an open transaction, and changes nothing after a read, so those points need no run of their own.
  const changesState = (point: InjectionPoint): boolean => point.side === 'before' || hasEffect(point);
  const calls = ({ operation }: InjectionPoint): boolean => isCall(operation);
  const backlog = backlogScript(workload, 0);
  const script: FaultCase['script'] = ({ during }) => (during === 'run' ? backlog : undefined);
  const pause = { meanwhile: overtaking, until: { most: realIdleMs } };
  const crash = { targets: faulted, until: { most: down } };
  return [
    { id: 'hold:discard-once', revisits: true, targets: links, until: { replies: 1, most: 2 * down } },
    { id: 'kill', revisits: true, ...crash, appliesAt: changesState },
    {
      id: 'cut:refuse',
      revisits: true,
      targets: outgoing,
      until: outage,
      appliesAt: (at) => !at.uncommitted && !calls(at),
    },
    { id: 'cut:refuse', targets: outgoing, until: { ...outage, most: realIdleMs }, appliesAt: calls },
    { id: 'cut:refuse', targets: fromStandby, until: standbyOutage, appliesAt: calls },
    {
      id: 'stop',
      targets: faulted,
      ...pause,
      script,
      appliesAt: (at) => at.side === 'before' || (at.effect !== 'none' && at.command !== 'ROLLBACK'),
    },
    { id: 'kill:under-load', ...crash, crowd: 2, meanwhile: ['time'], script, appliesAt: hasEffect },
    { id: 'kill:unsent', ...crash, unsent: true, appliesAt: (at) => hasEffect(at) && at.concurrent === true },
    ...serverErrorCases(outgoing),
    {
      id: 'hold:discard-repeatedly',
      targets: outgoing,
      until: { replies: 9, most: 5000, fastForward: true },
      appliesAt: calls,
    },
    { id: 'freeze:long', targets: replicated, ...pause, appliesAt: hasEffect },
    { id: 'clock-ahead', targets: faulted },
    { id: 'clock-behind', targets: faulted },
    {
      id: 'cut:short',
      targets: silence === undefined ? [] : links,
      until: { most: silence ?? 0 },
      appliesAt: (at) => !isStatement(at.operation) || hasEffect(at),
    },
  ];
}
