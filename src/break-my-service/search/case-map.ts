/** Plans the fault cases at a scenario's injection points, and tracks their outcomes for the gutter map. */

import {
  type AppCase,
  type AppFault,
  type AppFaultKind,
  type AppPoint,
  defaultAppFaults,
} from '../../common/protocol/app/cases.ts';
import { backgroundOperation } from '../../common/protocol/app/evidence.ts';
import {
  type FaultCaseId,
  faultCaseIds,
  faultCases,
  faultKindOf,
  serviceFaults,
} from '../../common/protocol/faults.ts';
import type { PointResult } from '../../common/protocol/injection-results.ts';
import type { PublishedCaseName } from '../../common/protocol/published-faults.ts';
import { type CaseRun, isReached } from '../run/run-case.ts';
import type { Injected } from '../run/stage.ts';
import { type Execution, pointKey } from '../run/trace.ts';
import type { AppConfig } from '../service-file/schema.ts';
import { parseDuration } from '../service-file/syntax.ts';
import { type Baseline, firstEqual } from './baseline.ts';

/** Returns the name that labs use for the same fault case. */
function caseName({ fault, error }: AppFault): PublishedCaseName {
  const [first] = faultCaseIds.filter((id) => faultKindOf(id) === serviceFaults[fault].kind);
  return faultCases[error ? (`reject:${error}` as const) : (first as FaultCaseId)].name;
}

/** Background work repeats the same commands, so only their first executions are tested. */
const maxBackgroundOccurrence = 2;

interface Entry extends Injected {
  readonly planned: AppCase;
  result: Omit<PointResult['trials'][number], 'name'>;
}

export class CaseMap {
  /** The cases at each injection point. */
  readonly #points = new Map<string, [Entry, ...Entry[]]>();
  readonly #entries = new Map<AppCase, Entry>();
  readonly #pairs = new Map<AppCase, readonly Injected[]>();
  /** The tables and keys that the scenario writes. */
  readonly #written = new Set<string>();
  readonly #kinds: readonly AppFaultKind[];

  /** @param hasBackground whether background work can overtake a paused request */
  constructor(
    config: AppConfig,
    { runs, leases }: Baseline,
    hasBackground: boolean,
    kinds = config.faults ?? defaultAppFaults,
  ) {
    this.#kinds = kinds;
    const steps = runs.flatMap(({ planned, stage }) => stage.trace.steps.map((step) => ({ planned, step })));
    // Each point is tested in the order in which its request starts earliest, so that the most requests can overtake it.
    const rank = ({ planned, step }: (typeof steps)[number]): number =>
      step.attempt ? planned.order.indexOf(step.attempt.request) : planned.order.length;
    for (const { planned, step } of steps.toSorted((a, b) => rank(a) - rank(b))) {
      const {
        before,
        after,
        isDurable,
        command: { statement, possibleErrors },
      } = step;
      if (statement.role === 'write') for (const subject of statement.subjects) this.#written.add(subject);
      if (!after || (!after.request && after.occurrence > maxBackgroundOccurrence)) continue;
      const request = after.request && firstEqual(config.scenarios[planned.scenario]?.together ?? [], after.request);
      const add = (point: AppPoint, faults: readonly Pick<AppFault, 'fault' | 'ms' | 'error'>[]): void =>
        this.#add(
          pointKey({ ...point, request }),
          planned,
          step,
          faults.map((fault) => ({ ...fault, ...point })),
        );
      const canBeOvertaken = hasBackground || after.request !== planned.order.at(-1);
      const pause = canBeOvertaken ? [{ fault: 'pause' } as const] : [];
      const skips = config.skipTime?.map(parseDuration) ?? [leases.get(step) ?? []].flat();
      // Between two durable writes, every crash leaves the same data. The first and last moments differ only in what
      // the service has told its callers and outside services, so both are tested.
      const crash = isDurable ? [{ fault: 'crash' } as const] : [];
      const errors = possibleErrors?.().map((error) => ({ fault: 'server-error', error }) as const) ?? [];
      if (before) add(before, [...pause, ...crash, ...errors]);
      add(after, [
        ...pause,
        { fault: 'drop-reply' },
        ...crash,
        ...skips.map((ms) => ({ fault: 'skip-time', ms }) as const),
      ]);
    }
  }

  /** Returns the cases with one pause on the given side of a command. */
  pauses(side: AppPoint['side']): AppCase[] {
    return this.singles('pause').filter(({ faults }) => faults[0]?.side === side);
  }

  /** Returns the cases with one fault of the given kinds. */
  singles(...kinds: AppFaultKind[]): AppCase[] {
    return [...this.#entries.values()].filter(({ fault }) => kinds.includes(fault.fault)).map(({ planned }) => planned);
  }

  withOutcome(outcome: Entry['result']['outcome']): AppCase[] {
    return [...this.#entries.values()].filter(({ result }) => result.outcome === outcome).map(({ planned }) => planned);
  }

  /** The cases in which a request that overtook a paused one is paused in turn. They grow as runs are recorded. */
  get pairs(): readonly AppCase[] {
    return [...this.#pairs.keys()];
  }

  /** The fraction of the single faults that have run. */
  get progress(): number {
    return 1 - this.withOutcome('untried').length / Math.max(1, this.#entries.size);
  }

  /** Returns a planned case's faults, with the command at each point. The list is empty for any other case. */
  faultsOf(planned: AppCase): readonly Injected[] {
    const entry = this.#entries.get(planned);
    return entry ? [entry] : (this.#pairs.get(planned) ?? []);
  }

  record(run: CaseRun): void {
    const { planned, violation, verdict, stage } = run;
    const entry = this.#entries.get(planned);
    if (!entry) return;
    entry.result = violation
      ? { outcome: 'broke', sentence: verdict.sentence }
      : { outcome: isReached(run) ? 'holds' : 'unreached' };
    if (entry.result.outcome !== 'holds' || !this.#canConflict(entry.step) || !this.#kinds.includes('pause')) return;
    // The pause after the previous command leads to the same pairs.
    if (entry.fault.fault === 'pause' && entry.fault.side === 'before') return;
    for (const step of stage.trace.steps) {
      const { after, attempt, overtakes } = step;
      if (!after || !attempt || !overtakes || attempt.step === step || !this.#canConflict(step)) continue;
      if (after.occurrence > (stage.behavior.repetitions.get(after.statement) ?? 1)) continue;
      const fault: AppFault = { fault: 'pause', ...after };
      this.#pairs.set({ ...planned, faults: [entry.fault, fault] }, [entry, { fault, step }]);
    }
  }

  get places(): PointResult[] {
    return [...this.#points.values()].map((entries): PointResult => {
      const [
        {
          fault: { side, request, occurrence },
          step: { command, attempt, invoke },
          planned,
        },
      ] = entries;
      const number = planned.order.length > 1 ? ` (${request})` : '';
      return {
        process: invoke?.process ?? '',
        during: attempt ? attempt.invoke.operation + number : backgroundOperation,
        side,
        command: command.statement.label + (occurrence > 1 ? ` #${occurrence}` : ''),
        line: invoke?.line,
        // Background commands depend on timing that the search cannot repeat.
        ...(!attempt && entries.every(({ result }) => result.outcome === 'unreached') && { incidental: true }),
        trials: entries.map(({ fault, result }) => ({ name: caseName(fault), ...result })),
      };
    });
  }

  /** The case for each trial in {@link places}. */
  get cases(): AppCase[][] {
    return [...this.#points.values()].map((entries) => entries.map(({ planned }) => planned));
  }

  #add(key: string, serial: AppCase, step: Execution, faults: readonly AppFault[]): void {
    const [first, ...others] = faults
      .filter(({ fault }) => this.#kinds.includes(fault))
      .map(
        (fault): Entry => ({ fault, step, planned: { ...serial, faults: [fault] }, result: { outcome: 'untried' } }),
      );
    if (!first || this.#points.has(key)) return;
    this.#points.set(key, [first, ...others]);
    for (const entry of [first, ...others]) this.#entries.set(entry.planned, entry);
  }

  /** A SQL read of tables that nobody writes has the same result in every interleaving. */
  #canConflict({ command: { statement, key } }: Execution): boolean {
    return (
      statement.role !== 'read' || key !== undefined || statement.subjects.some((table) => this.#written.has(table))
    );
  }
}
