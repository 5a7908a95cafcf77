/** Looks for background writes that arrive after `settle`. */
import type { AppCase } from '../../common/protocol/app/cases.ts';
import { text } from '../../common/text/text.ts';
import type { Deployment } from '../deploy/deployment.ts';
import type { AppCommand, Gateway } from '../deploy/traffic/gateway.ts';
import { isEmptyReply, keyFamily } from '../deploy/traffic/statements.ts';
import { type Behavior, originOf } from '../run/behavior.ts';
import type { Execution } from '../run/execution.ts';
import type { CaseRun, RunMode } from '../run/run-case.ts';
import type { Trace } from '../run/trace.ts';
import { AppFileError } from '../setup/service-file/app-file-error.ts';
import type { Scenario } from '../setup/service-file/config.ts';
import { hasSerial, proposalsOf } from '../setup/service-file/invariant-lists.ts';
import type { Effects } from './effects.ts';
import { backgroundSteps } from './learn.ts';
import { isBookkeeping } from './proposals/measures.ts';
import { isNamedIn } from './serial-differences.ts';

/** How long to look, in milliseconds. The times cover the usual intervals of 5 seconds, 10 seconds and a minute. */
export const looks = { withoutJob: 5000, withJob: 10_000, withUnusedWrites: 60_000 } as const;
/** A job whose interval equals `settle` is slightly late. In milliseconds. */
const jitter = 100;
const transactionControl = ['begin', 'commit', 'rollback'];

interface Runner {
  readonly deployment: Deployment;
  readonly behavior: Behavior;
  readonly scenario: string;
  readonly effects: Effects;
}

/** For each process, when it last sent the background commands of each origin, on the clock of {@link clockOf}. */
type SentAt = Map<Gateway, Map<string, number>>;

/** Returns when a step of the latest run was sent, in milliseconds that compare across runs. */
const clockOf = ({ skipped }: Behavior, trace: Trace, { issuedAt }: Execution): number =>
  performance.now() + skipped - (trace.now() - issuedAt) / 1e6;
const hasData = ({ reply }: Execution): boolean => reply !== undefined && !reply.error && !isEmptyReply(reply);
const dataOf = ({ key, statement }: AppCommand): readonly string[] => (key ? [keyFamily(key)] : statement.subjects);

export class LateWork {
  wasFound = false;
  readonly #runner: Runner;
  readonly #scenario: Scenario;
  readonly #settle: number;
  /** How long a look has waited beyond `settle`, in milliseconds. */
  #looked = 0;
  /** For each order, the origins of the background commands that every run without faults has had. */
  readonly #usual = new Map<string, Set<string>>();
  /** The same for the requests' commands. A job's command that falls into a request by chance counts as one of those. */
  readonly #requested = new Map<string, Set<string>>();
  /** The origins of all background commands, and whether only a fault has led to them. */
  readonly #seen = new Map<string, { readonly command: AppCommand; readonly isRecovery: boolean }>();
  readonly #sentAt: SentAt = new Map();
  /** The tables and key families that requests have written. */
  readonly #written = new Set<string>();

  constructor(runner: Runner) {
    this.#runner = runner;
    this.#scenario = runner.deployment.scenario(runner.scenario);
    this.#settle = runner.deployment.config.settle;
  }

  /** Whether to look before the search, because an invariant has nothing to check or is yet to be proposed. */
  get isSuspected(): boolean {
    return this.#untested !== 'none' || this.#wantsProposals;
  }

  /** Whether background work has written or polled in only some runs, as a timer that an earlier run has started does. */
  get hasStrayWork(): boolean {
    return [...this.#seen.values()].some(({ command }) => this.#isRare(command));
  }

  record({ stage, planned }: CaseRun): void {
    const { steps, events } = stage.trace;
    const requested = steps.flatMap(({ attempt, command }) => (attempt ? command : []));
    for (const command of requested)
      if (command.statement.role === 'write') for (const name of dataOf(command)) this.#written.add(name);
    // A replacement's startup commands are not a job.
    const started = events.flatMap((event) => (event.type === 'life' ? event.of : []));
    const origins = new Set<string>();
    for (const step of backgroundSteps(stage.trace)) {
      const { command } = step;
      if (started.includes(command.connection.client.id) || transactionControl.includes(command.statement.role))
        continue;
      const origin = originOf(command);
      origins.add(origin);
      const { gateway } = command.connection;
      const time = clockOf(stage.behavior, stage.trace, step);
      this.#sentAt.set(gateway, (this.#sentAt.get(gateway) ?? new Map()).set(origin, time));
      this.#seen.set(origin, {
        command,
        isRecovery: stage.isDisrupted && this.#seen.get(origin)?.isRecovery !== false,
      });
    }
    const order = `${planned.order}`;
    if (planned.faults.length > 0 || planned.order.length < this.#scenario.together.length) return;
    const narrow = (common: Map<string, Set<string>>, own: Set<string>): unknown =>
      common.set(order, new Set([...(common.get(order) ?? own)].filter((one) => own.has(one))));
    narrow(this.#usual, origins);
    narrow(this.#requested, new Set(requested.map(originOf)));
  }

  /** Returns whether a run may owe the scenario's first checked write to a slow job. It counts only if it repeats. */
  mayBeChance({ stage, violation }: CaseRun): boolean {
    return !violation && this.#writesIn(stage.trace).length > 0 && this.#untested === 'all';
  }

  /**
   * @param beforePass whether to look even without a reason, because a timer gives no sign until it fires
   * @throws AppFileError if a write that the invariants may depend on can take longer than `settle`.
   */
  async look(planned: AppCase, run: (mode: RunMode) => Promise<CaseRun>, beforePass: boolean): Promise<void> {
    const { app, progress } = this.#runner.deployment.sandbox;
    const length = this.#length(beforePass);
    if (length <= this.#looked) return;
    this.#looked = length;
    progress(
      text(`${planned.scenario}: looking for late background writes`, `${planned.scenario}：正在查找迟到的后台写入`),
    );
    let [settledAt, needed, label] = [0, 0, ''];
    const left = (trace: Trace): number => {
      settledAt ||= trace.now();
      const writes = this.#writesIn(trace);
      const { time = 0, command } = writes.at(-1) ?? {};
      // The job may have come early by chance, so its next poll shows how long it can take.
      const interval = command ? intervalOf(this.#runner.behavior, trace, command, time, this.#sentAt) : 0;
      needed = Math.max((time - settledAt) / 1e6 + this.#settle, interval / 1e6);
      label = command?.statement.label ?? '';
      const isMeasured = interval / 1e6 > this.#settle + jitter;
      const from = Math.max(settledAt, Math.min(writes[0]?.time ?? 0, settledAt + length * 1e6));
      return isMeasured ? -Infinity : (from - trace.now()) / 1e6 + length;
    };
    const { stage } = await run({ purpose: 'observe', lingers: { length, left } });
    const { startup } = this.#runner.deployment;
    if (!backgroundSteps(stage.trace).some(({ command }) => startup.empty.has(command.statement.shape)))
      startup.silentFor = Math.max(startup.silentFor, length);
    this.wasFound = needed > this.#settle + jitter;
    if (!this.wasFound) return;
    this.#looked = 0;
    const [taken, enough] = [(needed / 1000).toFixed(1), Math.ceil((1.1 * needed + 300) / 1000)];
    throw new AppFileError(
      app,
      app.config.written.has('settle') ? ['settle'] : ['scenarios', planned.scenario],
      text(
        `background work (${label}) can take ${taken} s, but "settle" lets a run wait only ${this.#settle / 1000} s before the invariants are checked`,
        `后台任务（${label}）可能需要 ${taken} 秒，而按照 "settle"，每次运行只等待 ${this.#settle / 1000} 秒就检查不变量`,
      ),
      text(
        `Set "settle": "${enough}s", or shorten the job's interval through "env", which makes the search faster. If the job is unrelated, list its table or key in "ignore".`,
        `请设置 "settle": "${enough}s"，或通过 "env" 缩短任务的间隔，这样搜索更快。如果该任务与场景无关，请把它的表或键列入 "ignore"。`,
      ),
    );
  }

  /** The time that the evidence justifies, in milliseconds. */
  #length(beforePass: boolean): number {
    const { processes, startup } = this.#runner.deployment;
    const seen = [...this.#seen.values()];
    const usual = seen.flatMap(({ command }) => (this.#isUsual(command) ? command.statement.shape : []));
    const rare = seen.filter(
      ({ command }) => this.#isRare(command) && (this.#usesWritten(command) || this.#isChecked(command)),
    );
    const untested = this.#untested;
    const forJob = untested === 'all' && this.#written.size > 0 ? looks.withUnusedWrites : looks.withJob;
    const atStartup = startup.silentFor < forJob ? [...startup.empty.values()] : [];
    const hasJob =
      rare.some(({ isRecovery }) => !isRecovery) ||
      processes.some(({ worker, gateway }) => worker && !usual.some((one) => gateway.shapes.has(one))) ||
      atStartup.some((command) => this.#isRare(command) && this.#usesWritten(command));
    if (hasJob) return forJob;
    return beforePass || untested !== 'none' || rare.length > 0 ? Math.min(5 * this.#settle, looks.withoutJob) : 0;
  }

  #isUsual(command: AppCommand, common = this.#usual): boolean {
    return [...common.values()].some((all) => all.has(originOf(command)));
  }

  #isRare(command: AppCommand): boolean {
    return !this.#isUsual(command) && !this.#isUsual(command, this.#requested);
  }

  get #untested(): 'all' | 'some' | 'none' {
    try {
      return this.#runner.effects.requireTested([]).length > 0 ? 'some' : 'none';
    } catch (error) {
      if (error instanceof AppFileError) return 'all';
      throw error;
    }
  }

  get #wantsProposals(): boolean {
    return this.#scenario.proposed !== undefined && proposalsOf(this.#scenario).length === 0;
  }

  #usesWritten(command: AppCommand): boolean {
    return dataOf(command).some((name) => this.#written.has(name));
  }

  /** Returns whether a command is a write that an invariant may depend on. */
  #isChecked(command: AppCommand): boolean {
    const { commands, after } = this.#scenario;
    const { role, subjects } = command.statement;
    // What is published, such as a worker's heartbeat, is stored only by another command.
    if (role !== 'write' || command.operation === 'redis.publish') return false;
    if (isNamedIn(this.#scenario, command)) return true;
    // Scripts, views and triggers can depend on data that the scenario does not name.
    if (Object.keys(commands).length + after.length === 0 && !this.isSuspected && !hasSerial(this.#scenario))
      return false;
    return command.key ? this.#usesWritten(command) : !subjects.some((table) => isBookkeeping(table.toLowerCase()));
  }

  #writesIn(trace: Trace): Execution[] {
    return backgroundSteps(trace).filter((step) => step.after && hasData(step) && this.#isChecked(step.command));
  }
}

/** Returns the time from a poll that found work before a write to its next, empty execution, in nanoseconds. */
function intervalOf(
  behavior: Behavior,
  trace: Trace,
  { connection }: AppCommand,
  writtenAt: number,
  sentAt: SentAt,
): number {
  const own = backgroundSteps(trace).filter(
    ({ command, reply }) => reply && command.connection.gateway === connection.gateway,
  );
  const intervals = Array.from(Map.groupBy(own, ({ command }) => originOf(command)).values(), (steps) => {
    const found = steps.findLast((step) => hasData(step) && (step.time ?? 0) <= writtenAt);
    // A job that takes work until none is left polls again at once.
    const next = found && steps.find((step) => step.issuedAt > writtenAt + jitter * 1e6);
    if (!next || hasData(next)) return 0;
    // A worker that a blocking command or a notification wakes does not wait for its next poll.
    const interval = next.issuedAt - found.issuedAt;
    const blocks = own.some((step) => step.command.statement.blocks && (step.time ?? 0) - step.issuedAt > interval / 2);
    const previous = sentAt.get(connection.gateway)?.get(originOf(found.command)) ?? Number.NEGATIVE_INFINITY;
    return blocks || (clockOf(behavior, trace, found) - previous) * 1e6 < interval / 2 ? 0 : interval;
  });
  return Math.max(0, ...intervals);
}
