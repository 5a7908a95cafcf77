/** Learns the outcomes of a scenario's serial orders, which are the oracle of its `serial` invariants. */
import type { AppCase } from '../../../common/protocol/app/cases.ts';
import { formatList } from '../../../common/text/formatting.ts';
import { type Text, text } from '../../../common/text/text.ts';
import type { AppSandbox } from '../../deploy/sandbox.ts';
import { looksRefused } from '../../deploy/traffic/outcome.ts';
import type { Execution } from '../../run/execution.ts';
import { finalAttempts } from '../../run/invariants.ts';
import type { Violation } from '../../run/record/checker.ts';
import { requestOf } from '../../run/record/steps.ts';
import type { CaseRun } from '../../run/run-case.ts';
import type { AppStage, SerialCheck } from '../../run/stage.ts';
import type { Scenario } from '../../setup/service-file/config.ts';
import { firstEqual } from '../../setup/service-file/equal-requests.ts';
import { isBookkeepingKey, isCacheKey, type Row } from '../proposals/measures.ts';
import { describeTables, maxRows, readRows, type Table } from '../tables.ts';
import { type Change, changesIn, labelOf } from './changes.ts';
import { type Answer, differenceOf, type Outcome, unstableChanges } from './compare.ts';
import { describeDifference } from './describe.ts';
import { type KeyRow, keyChanges, readKeys } from './keys.ts';

/** How often each order runs: at first, and once a run has differed, in case its values are random. */
const repeats = { first: 2, afterDifference: 4 } as const;

const ordersOf = (requests: readonly number[]): number[][] =>
  requests.flatMap((first) =>
    [[], ...ordersOf(requests.filter((one) => one !== first))].map((rest) => [first, ...rest]),
  );

const isListed = (except: readonly string[], { table, column }: Pick<Change, 'table' | 'column'>): boolean =>
  except.some((name) => [table, `${table}.${column}`].some((one) => one.toLowerCase() === name.toLowerCase()));

export class SerialOrders implements SerialCheck {
  readonly #sandbox: AppSandbox;
  readonly #scenario: Scenario;
  readonly #tables: readonly Table[];
  /** The numbers of the Redis databases that the requests write. */
  readonly #databases: readonly number[];
  /** The servers and tables that the requests write, but that cannot be read in every run. */
  readonly #unread: Set<string>;
  readonly #outcomes = new WeakMap<AppStage, Outcome>();
  readonly #samples: Outcome[] = [];
  #before: { rows: Row[][]; keys: KeyRow[] } = { rows: [], keys: [] };
  /** For each run that has differed, whether it had one instance. */
  readonly #doubts = new Set<boolean>();

  private constructor(sandbox: AppSandbox, scenario: Scenario, tables: readonly Table[], runs: readonly CaseRun[]) {
    const written = runs.flatMap(({ stage }) =>
      stage.trace.steps.flatMap(({ command, after, isDurable }) => (after && isDurable ? command.connection : [])),
    );
    this.#sandbox = sandbox;
    this.#scenario = scenario;
    this.#tables = tables.filter(({ isLarge }) => !isLarge);
    this.#databases = [
      ...new Set(written.flatMap(({ kind, database }) => (kind === 'redis' ? Number(database ?? 0) : []))),
    ];
    this.#unread = new Set(tables.flatMap(({ name, isLarge }) => (isLarge ? name : [])));
    // Beside other data, znodes are locks.
    if (tables.length + this.#databases.length === 0 && written.some(({ kind }) => kind === 'zookeeper'))
      this.#unread.add('zookeeper');
  }

  /** @param runs the serial runs that have written `tables` */
  static async of(
    sandbox: AppSandbox,
    scenario: Scenario,
    tables: readonly string[],
    runs: readonly CaseRun[],
  ): Promise<SerialOrders> {
    return new SerialOrders(sandbox, scenario, await describeTables(sandbox, tables), runs);
  }

  /** The orders that must still run, each as often as it is listed. */
  missingFor({ oneInstance }: AppCase): Pick<AppCase, 'order' | 'oneInstance'>[] {
    const { together } = this.#scenario;
    const keyOf = (order: readonly number[]): string => String(order.map((request) => firstEqual(together, request)));
    const distinct = Map.groupBy(ordersOf(together.map((_, i) => i + 1)), keyOf);
    return [...distinct].flatMap(([key, [order = []]]) =>
      [false, ...(oneInstance && order.length > 1 ? [true] : [])].flatMap((isAlone) => {
        const known = this.#samples.filter(
          (one) => one.isAlone === isAlone && keyOf(one.answers.map(({ request }) => request)) === key,
        );
        const wanted = this.#doubts.has(isAlone) ? repeats.afterDifference : repeats.first;
        return Array(Math.max(0, wanted - known.length)).fill({ order, ...(isAlone && { oneInstance: true }) });
      }),
    );
  }

  /** Why runs without a difference are not a pass. */
  get gap(): Text | undefined {
    const { serial, proposed } = this.#scenario;
    const lists = Object.values({ ...serial, ...proposed?.serial });
    const isRequired = (change: Pick<Change, 'table' | 'column'>): boolean =>
      lists.some((except) => !isListed(except, change));
    const unstable = unstableChanges(this.#samples).filter(
      ({ kind, action, isOptional }) => !isOptional && (kind === 'count' || (kind === 'amount' && action === 'UPDATE')),
    );
    const changes = [...unstable, ...Array.from(this.#unread, (table) => ({ table, column: undefined }))];
    const names = new Set(
      changes.filter(isRequired).map(({ table, column }) => (column ? `${table}.${column}` : table)),
    );
    if (names.size === 0) return undefined;
    const list = formatList([...names].map((name) => `"${name}"`));
    return text(
      `${list.en} could not be compared with the serial orders, which needs repeatable changes to at most ${maxRows} rows or keys. Check that data with another invariant, and add it to the list in "serial".`,
      `${list['zh-cn']} 无法与串行顺序比较：比较要求改动可以重复，且行或键不超过 ${maxRows} 个。请用其他不变量检查这些数据，并把它加入 "serial" 的列表。`,
    );
  }

  learn({ stage, planned }: CaseRun): void {
    const outcome = this.#outcomes.get(stage);
    if (outcome) this.#samples.push({ ...outcome, isAlone: planned.oneInstance === true });
  }

  /** Asks for more runs of each order, on as many instances as a run that has differed, unless it has done so before. */
  doubt({ oneInstance }: AppCase): boolean {
    return this.#doubts.size < this.#doubts.add(oneInstance === true).size;
  }

  async begin(): Promise<void> {
    this.#before = await this.#read();
  }

  async end(stage: AppStage): Promise<void> {
    const [before, after] = [this.#before, await this.#read()];
    const changes = this.#tables.flatMap(({ name, columns }, i) =>
      changesIn(name, columns, { before: before.rows[i] ?? [], after: after.rows[i] ?? [] }),
    );
    changes.push(...keyChanges(before.keys, after.keys), ...callsIn(stage));
    this.#outcomes.set(stage, { answers: answersIn(stage, this.#scenario), changes });
  }

  differenceOf(stage: AppStage, except: readonly string[]): Omit<Violation, 'invariant'> | undefined {
    const outcome = this.#outcomes.get(stage);
    if (!outcome || stage.injected.length === 0) return undefined;
    // What the memory of one instance prevents, a race on that instance must not cause.
    const isAlone =
      new Set(stage.trace.attempts.map(({ gateway }) => gateway)).size === 1 &&
      this.#samples.some((one) => one.isAlone);
    const samples = this.#samples.filter((one) => !isAlone || one.isAlone || one.answers.length === 1);
    const difference = differenceOf(outcome, samples, (change) => !isListed(except, change), stage.isDisrupted);
    return difference && describeDifference(outcome, difference, (value) => this.#sandbox.credentials.text(value));
  }

  async #read(): Promise<{ rows: Row[][]; keys: KeyRow[] }> {
    const keys = await readKeys(this.#sandbox, this.#databases);
    if (!keys) this.#unread.add('redis');
    return { rows: await readRows(this.#tables), keys: keys ?? [] };
  }
}

function answersIn(stage: AppStage, { together }: Scenario): Answer[] {
  const isWrite = ({ after, command: { key, statement } }: Execution): boolean =>
    after !== undefined &&
    statement.role === 'write' &&
    !(key !== undefined && (isBookkeepingKey(key) || isCacheKey(key)));
  const writers = new Set(stage.trace.steps.filter(isWrite).map(requestOf));
  const started = stage.trace.attempts.map(({ request }) => request);
  return finalAttempts(stage)
    .sort((a, b) => started.indexOf(a.request) - started.indexOf(b.request))
    .map(({ request, response }) => {
      const { status = 500, body = '' } = response ?? {};
      const isSuccess = response && status < 400 && (stage.deployment.config.outcome || !looksRefused(response));
      // Some services report every error with a status below 500.
      const isRefusal =
        !stage.isDisrupted &&
        ((response?.failure?.httpStatus ?? status) < 500 || together[request - 1]?.mayRefuse?.includes(status));
      return {
        request: firstEqual(together, request),
        result: isSuccess ? (writers.has(request) ? 'success' : 'idle') : isRefusal ? 'refusal' : 'error',
        status,
        body,
      };
    });
}

/** Counts the calls that took effect at test doubles. The effects of other calls are in the callee's data. */
function callsIn({ trace }: AppStage): Change[] {
  const calls = trace.deliveries.flatMap(({ gateway, tookEffect, call: { command } }): Change[] =>
    tookEffect && !gateway && !/token/i.test(command.statement.label)
      ? [
          {
            action: 'CALL',
            table: `${command.statement.label} (${command.connection.server})`,
            kind: 'count',
            values: [],
          },
        ]
      : [],
  );
  return Array.from(Map.groupBy(calls, labelOf).values(), (same) => ({
    ...(same[0] as Change),
    values: [String(same.length)],
  }));
}
