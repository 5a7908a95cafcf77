/** Plans the fault cases at a scenario's injection points, and tracks their outcomes for the gutter map. */

import { faultCases } from '../../common/faults/faults.ts';
import {
  type AppCase,
  type AppFault,
  type AppFaultKind,
  type AppPoint,
  isSolePause,
} from '../../common/protocol/app/cases.ts';
import { backgroundOperation } from '../../common/protocol/app/evidence.ts';
import type { PointResult } from '../../common/protocol/injection-results.ts';
import type { Execution } from '../run/execution.ts';
import type { Follower } from '../run/faults/fault.ts';
import { describeFault, faultsAt, serviceFaults } from '../run/faults/service-faults.ts';
import { activityOf, requestOf } from '../run/record/steps.ts';
import { type CaseRun, isReached } from '../run/run-case.ts';
import type { Injected } from '../run/stage.ts';
import { dependsOnTimer } from './baseline.ts';
import { EquivalentCrashes } from './equivalent-crashes.ts';
import { EquivalentPauses, snapshotReads } from './equivalent-pauses.ts';
import { faultRanks } from './fault-ranks.ts';
import { conflicts, type Footprint, footprintOf } from './footprint.ts';
import { FurtherCases } from './further-cases.ts';
import { LockWaits } from './lock-waits.ts';
import { repeatedSteps } from './loops.ts';
import { startupUses } from './real-startup.ts';
import type { ScenarioRunner } from './scenario-runner.ts';
import { SecondFaults } from './second-faults.ts';

/** Up to this many pauses take so little time that all of them run. */
const fewPauses = 30;

interface Entry extends Injected {
  readonly rank: number;
  readonly planned: AppCase;
  /** The first fault, without which the service does not reach this one. */
  readonly behind: Injected | undefined;
  result: Omit<PointResult['trials'][number], 'name'>;
  /** The consumer that received the fault in a failed run. The broker may choose another in each run. */
  consumer?: string | undefined;
}

export class CaseMap {
  /** The cases at each injection point. */
  readonly #points = new Map<string, [Entry, ...Entry[]]>();
  readonly #entries = new Map<AppCase, Entry>();
  readonly #pairs = new Map<AppCase, readonly Injected[]>();
  readonly #runner: ScenarioRunner;
  readonly #equivalent: { readonly pause: EquivalentPauses; readonly crash: EquivalentCrashes };
  /** The tables and keys that the serial runs use. */
  readonly #used: Footprint;
  /** The keys of the points at which no serial run merely repeats an iteration of a loop. */
  readonly #sampled: ReadonlySet<string>;
  /** The callees that keep their data in the sandbox. */
  readonly #visible: ReadonlySet<string | undefined>;
  readonly #hasScripts: boolean;
  readonly #hasStartupWork: boolean;
  readonly #lockWaits = new LockWaits();
  /** The faults that a named service may select. */
  readonly #selectable: readonly AppFaultKind[];
  readonly #hasSecondFaults: boolean;
  readonly kinds: readonly AppFaultKind[];
  readonly isSmall: boolean;
  readonly followers: SecondFaults;
  readonly further: FurtherCases;

  /** The optional parameters override the service file's `faults` and `secondFaults`. */
  constructor(
    runner: ScenarioRunner,
    kinds?: readonly AppFaultKind[],
    secondFaults = runner.deployment.config.secondFaults,
  ) {
    const { runs } = runner.baseline;
    const scenario = runner.deployment.scenario(runner.scenario);
    const hasBackground = runner.behavior.reaction > 0 || runner.behavior.hasMessages;
    this.#runner = runner;
    this.followers = new SecondFaults(scenario.together, runs);
    this.kinds = kinds ?? scenario.faults;
    this.further = new FurtherCases(this.kinds);
    this.#selectable = kinds ?? scenario.allowedFaults;
    this.#hasSecondFaults = secondFaults;
    this.#equivalent = {
      pause: new EquivalentPauses(runs, runner.catalogs),
      // Background work can act between any two commands of a request.
      crash: new EquivalentCrashes(hasBackground || runner.behavior.polls.size > 0 ? [] : runs, runner.catalogs),
    };
    this.#hasScripts = Object.keys(scenario.commands).length > 0 || scenario.after.some((one) => 'run' in one);
    const steps = runs.flatMap((run) => {
      const rankOf = faultRanks(run, runs, scenario, runner.catalogs);
      const repeated = repeatedSteps(run);
      return run.stage.trace.steps.map((step) => ({ run, step, rankOf, isRepeated: repeated.has(step) }));
    });
    this.#sampled = new Set(steps.flatMap(({ step, isRepeated }) => (isRepeated ? [] : this.#keysOf(step))));
    this.#visible = new Set(steps.map(({ step }) => step.after?.service));
    this.#used = footprintOf(
      steps.map(({ step }) => step),
      runner.catalogs,
    );
    this.#hasStartupWork = startupUses(runner.deployment, this.#used, runner.catalogs);
    // Each point is tested in the order in which its request starts earliest, so that the most requests can overtake it.
    const position = ({ run: { planned }, step }: (typeof steps)[number]): number =>
      [...planned.order, undefined].indexOf(requestOf(step));
    for (const { run, step, rankOf, isRepeated } of steps.toSorted((a, b) => position(a) - position(b))) {
      if (isRepeated && !this.#isSampled(step)) continue;
      for (const faults of this.#faultsAt(run, step)) this.#add('', run.planned, step, faults, rankOf);
    }
    // A loop makes every run slow, although its repeated steps get no pauses.
    const omitted = steps.filter(({ step, isRepeated }) => isRepeated && step.attempt).length;
    this.isSmall = this.singles('pause').length + omitted <= fewPauses;
  }

  /** Whether requests may affect each other between their commands, so that no two faults are known to be equivalent. */
  get hasOutsideState(): boolean {
    const { app, guard, files, callees } = this.#runner.deployment.sandbox;
    return (
      this.#hasScripts || callees.size > 0 || app.config.written.has('services') || guard.mayCallOut || files.hasChanged
    );
  }

  /** Returns whether a case need not run, because it is equivalent to one that passed, or nobody would give up waiting. */
  isSkipped(planned: AppCase): boolean {
    const entry = this.#entries.get(planned);
    if (!entry || entry.behind) return this.further.isSkipped(planned);
    const { fault, result } = entry;
    if (result.outcome !== 'untried') return false;
    if (fault.fault === 'long-pause') return this.#lockWaits.isSkipped(fault);
    if (this.hasOutsideState || this.#runner.deployment.config.allPauses) return false;
    return this.#equivalent.pause.has(planned) || this.#equivalent.crash.has(planned);
  }

  /** The number of cases that are skipped as equivalent. They have no outcome, and are not part of {@link places}. */
  skipped(kind: 'pause' | 'crash'): number {
    return this.singles(kind).filter((planned) => this.isSkipped(planned)).length;
  }

  /** Returns the cases with one pause on the given side of a command. */
  pauses(side: AppPoint['side']): AppCase[] {
    return this.singles('pause').filter(({ faults }) => faults[0]?.side === side);
  }

  /** Returns the cases with one fault of the given kinds, the likeliest first. */
  singles(...kinds: AppFaultKind[]): AppCase[] {
    return this.#ranked(({ fault, behind }) => !behind && kinds.includes(fault.fault));
  }

  /** Returns the cases with a second fault that have not run. They grow as runs are recorded. */
  seconds(withCrash: boolean): AppCase[] {
    const hasCrash = ({ faults }: AppCase): boolean => faults.some(({ fault }) => fault === 'crash');
    return this.#ranked(
      ({ behind, planned, result }) => !!behind && result.outcome === 'untried' && hasCrash(planned) === withCrash,
    );
  }

  #ranked(isWanted: (entry: Entry) => boolean): AppCase[] {
    return [...this.#entries.values()]
      .filter(isWanted)
      .sort((a, b) => a.rank - b.rank)
      .map(({ planned }) => planned);
  }

  isPair(planned: AppCase): boolean {
    return this.#pairs.has(planned);
  }

  withOutcome(outcome: Entry['result']['outcome']): AppCase[] {
    return [...this.#entries.values()]
      .filter(({ result, planned }) => result.outcome === outcome && !this.isSkipped(planned))
      .map(({ planned }) => planned);
  }

  /** The cases in which a request that overtook a paused one is paused in turn. They grow as runs are recorded. */
  get pairs(): readonly AppCase[] {
    return [...this.#pairs.keys()];
  }

  /** Returns a planned case's faults, with the command at each point. The list is empty for any other case. */
  faultsOf(planned: AppCase): readonly Injected[] {
    const entry = this.#entries.get(planned);
    return entry
      ? [entry.behind ?? [], entry].flat()
      : (this.#pairs.get(planned) ?? this.further.faults.get(planned) ?? []);
  }

  record(run: CaseRun): void {
    const { planned, violation, verdict, stage } = run;
    const entry = this.#entries.get(planned);
    this.#lockWaits.record(run);
    if (entry || this.further.faults.has(planned)) this.further.record(run);
    const followers = this.followers.record(run);
    if (!entry) return;
    entry.result = violation
      ? { outcome: 'broke', sentence: verdict.sentence }
      : { outcome: isReached(run) ? 'holds' : 'unreached' };
    if (violation && entry.step.handling) entry.consumer = stage.injected.at(-1)?.step.invoke?.process;
    if (entry.result.outcome !== 'holds' || entry.behind) return;
    if (this.#hasSecondFaults) this.#addSecondFaults(run, entry, followers);
    if (entry.fault.fault === 'crash') this.#equivalent.crash.record(run);
    if (!this.kinds.includes('pause') || isSolePause(entry.fault.fault)) return;
    if (entry.fault.fault === 'pause' && !this.isSmall) this.#equivalent.pause.record(run);
    const snapshots = snapshotReads(stage.trace.steps);
    const matters = (step: Execution): boolean => snapshots.has(step) || this.#canConflict(step);
    if (!stage.injected.some(({ step }) => matters(step))) return;
    // The pause after the previous command leads to the same pairs.
    if (entry.fault.fault === 'pause' && entry.fault.side === 'before') return;
    const repeated = repeatedSteps(run);
    for (const step of stage.trace.steps) {
      if (repeated.has(step) && !this.#isSampled(step)) continue;
      const { after, overtakes, command } = step;
      if (!after || !overtakes || command.amqp || (activityOf(step)?.step ?? step) === step || !matters(step)) continue;
      if (after.occurrence > (stage.behavior.repetitions.get(after.statement) ?? 1)) continue;
      const fault: AppFault = { fault: 'pause', ...after };
      this.#pairs.set({ ...planned, faults: [entry.fault, fault] }, [entry, { fault, step }]);
    }
  }

  get places(): PointResult[] {
    return this.#listed.map((entries): PointResult => {
      const [
        {
          fault: { side, request, occurrence },
          step,
          planned,
          behind,
        },
      ] = entries;
      const { command, attempt, handling, invoke } = step;
      const number = request && planned.order.length > 1 ? ` (${request})` : '';
      const task = attempt?.invoke.operation ?? handling?.arrival.command.statement.label;
      return {
        process: entries.find(({ consumer }) => consumer)?.consumer ?? invoke?.process ?? '',
        during: task ? task + number : backgroundOperation,
        side,
        command: command.statement.label + (occurrence > 1 ? ` #${occurrence}` : ''),
        line: invoke?.line,
        ...(behind && { behind: describeFault(behind) }),
        // Background commands, and the reactions to a fault, can depend on timing that the search cannot repeat.
        ...((!request || behind || dependsOnTimer(this.#runner.baseline, step)) &&
          entries.every(({ result }) => result.outcome === 'unreached') && { incidental: true }),
        trials: entries.map(({ fault, result }) => ({
          name: faultCases[serviceFaults[fault.fault].case(fault)].name,
          ...result,
        })),
      };
    });
  }

  /** The case for each trial in {@link places}. */
  get cases(): AppCase[][] {
    return this.#listed.map((entries) => entries.map(({ planned }) => planned));
  }

  get #listed(): [Entry, ...Entry[]][] {
    return [...this.#points.values()].flatMap((entries): [Entry, ...Entry[]][] => {
      const [first, ...others] = entries.filter(({ planned }) => !this.isSkipped(planned));
      return first ? [[first, ...others]] : [];
    });
  }

  #keysOf({ before, after }: Execution): string[] {
    return [before, after].flatMap((point) => (point ? this.followers.keyOf(point) : []));
  }

  /** An iteration that is ordinary in one run can be special in another. */
  #isSampled(step: Execution): boolean {
    if (this.#runner.deployment.config.allPauses && requestOf(step)) return true;
    return this.#keysOf(step).some((key) => this.#sampled.has(key));
  }

  /** Returns the allowed faults before a step, and those after it. */
  #faultsAt(run: CaseRun, step: Execution): AppFault[][] {
    const { deployment, behavior, baseline } = this.#runner;
    const { config } = deployment;
    const { command, after } = step;
    if (!after && !command.arrival) return [];
    const own = config.services[command.call ? command.connection.server : (after?.service ?? '')]?.faults;
    const allowed = own?.filter((kind) => this.#selectable.includes(kind)) ?? this.kinds;
    const situation = {
      canBeOvertaken: behavior.reaction > 0 || behavior.hasMessages || after?.request !== run.planned.order.at(-1),
      skipTime: config.written.has('skipTime') ? config.skipTime : undefined,
      lease: baseline.leases.get(step),
      isVisible: this.#visible.has(command.connection.server),
      hasStartupWork: this.#hasStartupWork,
      trace: run.stage.trace,
    };
    const sides = ['before', 'after'] as const;
    return sides.map((side) => faultsAt(step, side, situation).filter(({ fault }) => allowed.includes(fault)));
  }

  /** Plans faults for what followed from a fault that the service survived. */
  #addSecondFaults(run: CaseRun, first: Entry, followers: readonly Follower[]): void {
    for (const follower of followers) {
      const { step, state, isRepeat } = follower;
      const rankOf = (): number => Number(isRepeat) + (step.command.statement.role === 'read' ? 2 : 0);
      for (const faults of this.#faultsAt(run, step)) {
        const chosen = faults.filter((fault) => serviceFaults[fault.fault].canFollow?.(follower, fault));
        this.#add(`after ${state}`, first.planned, step, chosen, rankOf, first);
        // Unlike a call whose response was lost, a late one is still invisible when its repeat is refused.
        const refusals = chosen.filter(({ fault }) => fault === 'unavailable' && first.fault.fault === 'late-request');
        this.#add(`late ${state}`, first.planned, step, refusals, rankOf, first);
      }
    }
  }

  /** @param situation distinguishes the cases at the same point */
  #add(
    situation: string,
    base: AppCase,
    step: Execution,
    faults: readonly AppFault[],
    rankOf: (one: Injected) => number,
    behind?: Injected,
  ): void {
    const key = `${situation} ${faults[0] && this.followers.keyOf(faults[0])}`;
    if (this.#points.has(key)) return;
    const [first, ...others] = faults.map(
      (fault): Entry => ({
        fault,
        step,
        rank: rankOf({ fault, step }),
        planned: { ...base, faults: [...base.faults, fault] },
        behind,
        result: { outcome: 'untried' },
      }),
    );
    if (!first) return;
    this.#points.set(key, [first, ...others]);
    for (const entry of [first, ...others]) this.#entries.set(entry.planned, entry);
  }

  /** A SQL read of tables that nobody writes has the same result in every interleaving. */
  #canConflict(step: Execution): boolean {
    const { statement, key } = step.command;
    return (
      statement.role !== 'read' ||
      key !== undefined ||
      conflicts(footprintOf([step], this.#runner.catalogs), this.#used)
    );
  }
}
