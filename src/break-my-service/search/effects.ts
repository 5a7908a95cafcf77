/** Tracks what a scenario's runs changed, so that a pass cannot rest on invariants that no run could have violated. */

import { hasTrait } from '../../common/commands/traits.ts';
import { isDatabase } from '../../common/servers/server-kinds.ts';
import { analyzeCommand } from '../../common/sql/analyze.ts';
import { formatList } from '../../common/text/formatting.ts';
import { type Text, text } from '../../common/text/text.ts';
import { namedIn, splitTableName, type TableChanges, tableName } from '../deploy/data/table-changes.ts';
import { isEmptyReply } from '../deploy/traffic/statements.ts';
import { isCounted } from '../run/call-counts.ts';
import { countMatches, finalAttempts } from '../run/invariants.ts';
import { commitsIn } from '../run/record/commits.ts';
import type { CaseRun } from '../run/run-case.ts';
import { AppFileError } from '../setup/service-file/app-file-error.ts';
import { callVariablesIn, routesFor } from '../setup/service-file/call-conditions.ts';
import type { Invariants, Query, Scenario } from '../setup/service-file/config.ts';
import { usesLaterRead } from '../setup/service-file/invariant-lists.ts';
import type { App } from '../setup/service-file/read.ts';
import { parseCallCondition, parseCondition } from '../setup/service-file/syntax.ts';
import { NearMisses } from './near-misses.ts';
import { adviceAfter, outcomeAdvice, serialResponses } from './serial-responses.ts';

/** An invariant that no run could have violated. */
interface Untested {
  readonly path: readonly [kind: 'noRows' | 'responses' | 'calls', name: string];
  readonly why: Text;
  /** Whether a correct service can leave the invariant untested. */
  readonly mayBeIntended?: boolean;
}

export class Effects {
  readonly #app: App;
  readonly #name: string;
  readonly #scenario: Scenario;
  /** The names of the tables that a run changed, in lowercase. */
  readonly #written = new Set<string>();
  /** The response conditions that have matched a response. */
  readonly #matched = new Set<string>();
  #schema: Omit<TableChanges, 'changed'> = { tables: [], derived: [] };
  /** For each shape of call that has taken effect, its callee and one of its request lines. */
  readonly calls = new Map<string, { readonly service: string; readonly line: string }>();
  /** The call conditions and variables that have counted a call. */
  readonly #matchedCalls = new Set<string>();
  /** The named services that have received a call. */
  readonly #called = new Set<string>();
  /** Whether a run changed a key, a znode, a queue or state that only a callee can see. */
  #wroteElsewhere = false;
  readonly #nearMisses: NearMisses;

  constructor(app: App, scenario: string) {
    this.#app = app;
    this.#name = scenario;
    this.#scenario = app.config.scenarios[scenario] as Scenario;
    this.#nearMisses = new NearMisses(app.config);
  }

  get writtenTables(): string[] {
    return [...new Set([...this.#written].map((name) => splitTableName(this.#app, name).table))].sort();
  }

  /** Returns the changed tables that none of the queries can read. */
  unreadTables(queries: readonly Query[]): string[] {
    const read = queries.map((one) => namedIn(this.#app, one, this.#schema));
    if (read.some(({ derived }) => derived.length > 0)) return [];
    return [...this.#written].filter((name) => !read.some(({ tables }) => tables.includes(name))).sort();
  }

  /** The traffic shows rows that were inserted and deleted again. The tables show what triggers and procedures wrote. */
  record({ stage, tableChanges }: CaseRun): void {
    this.#schema = tableChanges ?? this.#schema;
    for (const table of tableChanges?.changed ?? []) this.#written.add(table);
    const { steps, deliveries } = stage.trace;
    for (const one of stage.matchedCalls) this.#matchedCalls.add(one);
    const visible = new Set(steps.map(({ within }) => within));
    for (const delivery of deliveries) {
      const { connection, statement, call } = delivery.call.command;
      const [service, line] = [connection.server, `${call?.method} ${call?.path}`];
      this.#called.add(service);
      if (isCounted(delivery) && !delivery.call.isStartup)
        this.calls.set(`${service} ${statement.shape}`, { service, line });
      this.#wroteElsewhere ||= delivery.tookEffect && !visible.has(delivery);
    }
    const commitOf = commitsIn(stage.trace);
    for (const step of steps) {
      const { command, reply } = step;
      const { statement, connection, operation, args } = command;
      if (command.call || statement.role !== 'write' || !reply || reply.error) continue;
      if (!isDatabase(connection.kind)) this.#wroteElsewhere ||= !statement.blocks && !hasTrait(operation, 'expires');
      else if (!isEmptyReply(reply) && commitOf(step))
        for (const { table } of analyzeCommand({ operation, value: args }).statements.flatMap(({ writes }) => writes))
          this.#written.add(tableName(this.#app, connection.database, table));
    }
    const { responses, proposed } = this.#scenario;
    for (const condition of [responses, proposed?.responses].flatMap((one) => Object.values(one ?? {})))
      if (countMatches(parseCondition(condition), finalAttempts(stage)) > 0) this.#matched.add(condition);
    this.#nearMisses.record(stage);
  }

  /**
   * Checks that a pass would mean something. Returns notes on the invariants that it says nothing about.
   * @param required the invariant of a regression test
   * @throws AppFileError if the runs changed none of the data that the invariants, or the required one, concern.
   */
  requireTested(serial: readonly CaseRun[], required?: string): Text[] {
    const { together, opaqueChecks: checks, proposed } = this.#scenario;
    const { noRows, responses, calls, serial: compared } = this.#decisive;
    const limits = Object.entries(responses).filter(([, condition]) => limitsSuccesses(condition));
    const untested = this.#untested(this.#decisive);
    const own = [this.#scenario, ...(proposed ? [proposed] : [])]
      .flatMap((invariants) => this.#untested(invariants))
      .find(({ path, mayBeIntended }) => path[1] === required && !mayBeIntended);
    if (own) throw this.#error(own.path, own.why, serial);
    const count = Object.keys(noRows).length + Object.keys({ ...calls, ...compared }).length + checks + limits.length;
    const first = untested.find(({ mayBeIntended }) => !mayBeIntended);
    if (first && untested.length === count) throw this.#error(first.path, first.why, serial);
    const nothing = text('no run changed any data', '所有运行都没有改动任何数据');
    const notes = untested.map(({ why }) => text(`Not tested: ${why.en}.`, `未能测试：${why['zh-cn']}。`));
    notes.push(...this.#nearMissesExcept([]));
    if (this.#wroteElsewhere || this.#written.size > 0) return notes;
    // Doing nothing is what 'no POST /refunds' asks for, and reads can be counted too.
    if (Object.keys(calls).length + this.#matchedCalls.size > 0 || (checks > 0 && this.#called.size > 0)) return notes;
    // A command can check the calls that a test double received.
    if (checks > 0 && serial[0]?.stage.deployment.sandbox.guard.mayCallOut) return notes;
    // Reads can still be tested for how they survive a fault.
    const onlyReads = together.every(({ send }) => /^(GET|HEAD) /i.test(send));
    if (!onlyReads || Object.keys(noRows).length + checks > 0) throw this.#error(['together'], nothing, serial);
    return notes;
  }

  /** The invariants that a pass rests on. Proposals do not make up for accepted invariants that test nothing. */
  get #decisive(): Invariants {
    return (!this.#scenario.canFailBuild && this.#scenario.proposed) || this.#scenario;
  }

  /** Describes the conditions that matched nothing, although they nearly did. Correct code never matches 'no …'. */
  mistyped(serial: readonly CaseRun[]): Text[] {
    const missed = this.#nearMissesExcept([
      ...Object.values(this.#decisive.responses).filter((one) => parseCondition(one).max === 0),
      ...Object.values(this.#decisive.calls).filter((one) => parseCallCondition(one).max === 0),
    ]);
    const responses = serialResponses(serial);
    const seen = text(`Serial responses: ${responses}.`, `串行运行的响应：${responses}。`);
    return missed.length > 0 ? [...missed, seen] : [];
  }

  #nearMissesExcept(conditions: readonly string[]): Text[] {
    const { proposed: _, ...invariants }: Invariants & Partial<Scenario> = this.#decisive;
    return this.#nearMisses.notes(invariants, new Set([...this.#matched, ...this.#matchedCalls, ...conditions]));
  }

  #untested({ noRows, responses, calls }: Invariants): Untested[] {
    return [
      ...Object.entries(noRows).flatMap(([name, entry]) => {
        const { query } = entry;
        const counts = callVariablesIn(query).map(([variable]) => variable);
        if (usesLaterRead(this.#scenario, query) || counts.some((one) => this.#matchedCalls.has(one))) return [];
        return this.#unwritten(name, entry, counts.length > 0);
      }),
      ...Object.entries(responses).flatMap(([name, condition]) =>
        limitsSuccesses(condition) && !this.#matched.has(condition) ? unmatched(name) : [],
      ),
      ...Object.entries(calls).flatMap(([name, condition]) => this.#uncalled(name, condition)),
    ];
  }

  #uncalled(name: string, condition: string): Untested[] {
    const parsed = parseCallCondition(condition);
    const service = routesFor(this.#app.config, parsed)[0]?.service ?? '';
    const [path, forbids] = [['calls', name] as const, parsed.max === 0];
    if (this.#called.has(service)) return forbids || this.#matchedCalls.has(condition) ? [] : [uncounted(path)];
    const address = this.#app.config.services[service]?.host ?? `\${${service}.url}`;
    const why = text(
      `the condition "${name}" concerns ${service}, but no run sent a call to ${address}`,
      `条件“${name}”针对 ${service}，但所有运行都没有向 ${address} 发出调用`,
    );
    return [{ path, why, mayBeIntended: forbids }];
  }

  #unwritten(name: string, entry: Query, countsCalls: boolean): Untested[] {
    const { tables, derived } = namedIn(this.#app, entry, this.#schema);
    const isWritten =
      tables.some((table) => this.#written.has(table)) || (derived.length > 0 && this.#written.size > 0);
    if (isWritten) return [];
    if (tables.length + derived.length === 0) return countsCalls ? [uncounted(['noRows', name])] : [];
    const names = formatList([...new Set([...tables, ...derived])]);
    const why = text(
      `the invariant "${name}" reads ${names.en}, which no run changed`,
      `不变量“${name}”读取的 ${names['zh-cn']} 在所有运行中都没有被改动`,
    );
    return [{ path: ['noRows', name], why }];
  }

  #error(path: readonly string[], why: Text, serial: readonly CaseRun[]): AppFileError {
    const responses = serialResponses(serial);
    const advice = outcomeAdvice(this.#app, serial);
    return new AppFileError(
      this.#app,
      ['scenarios', this.#name, ...path],
      text(
        `the scenario tested nothing, because ${why.en} (${responses})`,
        `该场景没有起到测试作用：${why['zh-cn']}（${responses}）`,
      ),
      this.#nearMissesExcept([])[0] ??
        adviceAfter(
          serial,
          text(
            `Check the credentials and the seed data, and that the invariants concern data that the requests change. If background work changes that data, increase "settle".${advice.en}`,
            `请检查凭据和初始数据，并确认不变量针对的是这些请求会改动的数据。如果这些数据由后台任务改动，请增大 "settle"。${advice['zh-cn']}`,
          ),
        ),
    );
  }
}

/** Returns whether a condition is like 'at most one 200'. Other conditions also hold for requests that do nothing. */
function limitsSuccesses(condition: string): boolean {
  const { max, status } = parseCondition(condition);
  return max >= 1 && Number.isFinite(max) && /^[23]/.test(status);
}

function uncounted(path: Untested['path']): Untested {
  return { path, why: text(`no call ever matched the invariant "${path[1]}"`, `没有任何调用与不变量“${path[1]}”匹配`) };
}

function unmatched(name: string): Untested {
  const why = text(`no response ever matched the condition "${name}"`, `没有任何响应与条件“${name}”匹配`);
  return { path: ['responses', name], why };
}
