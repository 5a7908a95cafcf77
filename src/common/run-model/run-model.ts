/**
 * The model of a run that checkers, summaries, the diagnosis and the panel all read: its operations, fault intervals
 * and transactions, and the cause of each change. It grows one event at a time, so it also serves live runs.
 * Transactions and causes are derived on first use.
 */
import type { Completion, Fault, HistoryEvent, Invoke, Life, ServerState } from '../protocol/history.ts';
import type { Cause } from './cause-matching.ts';
import { ChangeCauses } from './change-causes.ts';
import { memoized } from './interval-index.ts';
import type { Change, FaultInterval, Operation, Operations, RunOperation } from './model-types.ts';
import { appendTo, latestAt } from './sorted-lists.ts';
import type { Branch, Transaction } from './sql-transactions.ts';

const models = new WeakMap<readonly HistoryEvent[] | Operations, RunModel>();

/** Returns a history's cached model. Avoid calling it in a loop, because it checks that the list is unchanged. */
export function runModelOf(events: readonly HistoryEvent[]): RunModel {
  const known = models.get(events);
  if (known?.received === events) return known;
  if (known?.received.length === events.length && known.received.every((event, i) => event === events[i])) return known;
  const model = new RunModel();
  for (const event of events) model.add(event);
  models.set(events, model).set(model.received, model).set(model.operations, model);
  return model;
}

/** Returns the model that the operations belong to. A map from another source gets a model of its own. */
export function modelOf(operations: Operations): RunModel {
  const known = models.get(operations);
  if (known?.operations.size === operations.size) return known;
  const model = runModelOf(
    [...operations.values()].flatMap(({ invoke, completion }) => (completion ? [invoke, completion] : invoke)),
  );
  models.set(operations, model);
  return model;
}

/** All lists are in the order in which their events were added. */
export class RunModel {
  readonly received: HistoryEvent[] = [];
  readonly operations = new Map<number, RunOperation>();
  /** The operations that have no parent, because the workload invoked them. */
  readonly requests: RunOperation[] = [];
  /** The commands sent to servers, and the calls to other processes. */
  readonly commands: RunOperation[] = [];
  readonly states: ServerState[] = [];
  readonly faults: FaultInterval[] = [];
  readonly exits: Life[] = [];
  /** Time of the first operation in nanoseconds. */
  start = Infinity;
  /** Time of the last event in nanoseconds. */
  end = 0;
  readonly #children = new Map<number | undefined, RunOperation[]>();
  readonly #byName = new Map<string, RunOperation[]>();
  readonly #statesByKey = new Map<string, ServerState[]>();
  readonly #activeFaults = new Map<string, FaultInterval>();
  readonly #faultsByKind = new Map<FaultInterval['kind'], FaultInterval[]>();
  readonly #replicated = new Set<string | undefined>();
  readonly #causes = memoized((_service: string | undefined) => new ChangeCauses(this));
  readonly #byIndex = new Map<number, HistoryEvent>();
  #indexed = 0;

  /** Adds an event. Events may arrive slightly out of order. */
  add(event: HistoryEvent): void {
    this.received.push(event);
    this.end = Math.max(this.end, event.time);
    if (event.type === 'life' && event.phase === 'exit') this.exits.push(event);
    switch (event.type) {
      case 'invoke':
        return this.#invoke(event);
      case 'ok':
      case 'fail':
      case 'info':
        return this.#complete(event);
      case 'fault':
        return this.#fault(event);
      case 'state':
        this.states.push(event);
        if (event.key === 'replication') this.#replicated.add(event.service);
        appendTo(this.#statesByKey, event.key, event);
        this.#causes(event.service).observed(event);
    }
  }

  eventAt(index = -1): HistoryEvent | undefined {
    for (const event of this.received.slice(this.#indexed)) this.#byIndex.set(event.index, event);
    this.#indexed = this.received.length;
    return this.#byIndex.get(index);
  }

  /** Returns the operation that an event belongs to, or the command that caused a state. */
  operationOf(event: HistoryEvent | undefined): RunOperation | undefined {
    if (event?.type === 'state') return this.causeOf(event)?.command;
    return event && 'op' in event ? this.operations.get(event.op) : undefined;
  }

  named(name: string, key?: string): readonly RunOperation[] {
    const all = this.#byName.get(name) ?? [];
    return key === undefined ? all : all.filter((operation) => operation.key === key);
  }

  parentOf(operation: Operation | undefined): RunOperation | undefined {
    return this.operations.get(operation?.invoke.parent ?? -1);
  }

  /** Returns the commands that an operation sent. The child of a call is the operation that handled it. */
  childrenOf(operation: Operation | number | undefined): readonly RunOperation[] {
    return this.#children.get(typeof operation === 'number' ? operation : operation?.invoke.op) ?? [];
  }

  /** Returns the states of a key on all servers. */
  statesOf(key: string): readonly ServerState[] {
    return this.#statesByKey.get(key) ?? [];
  }

  /** Finds the process's first exit at or after an invocation. */
  exitAfter({ process, time }: Invoke): Life | undefined {
    return this.exits.find((exit) => exit.of === process && exit.time >= time);
  }

  faultsOf(kind: FaultInterval['kind']): readonly FaultInterval[] {
    return this.#faultsByKind.get(kind) ?? [];
  }

  /** Returns the faults that were active at any time in an inclusive range. It scans all faults. */
  faultsDuring({ from, to = Infinity }: { readonly from: number; readonly to?: number | undefined }): FaultInterval[] {
    return this.faults.filter((fault) => fault.from <= to && fault.to >= from);
  }

  /** Returns a statement's transaction, or undefined if the statement ran in autocommit mode. */
  transactionOf(statement: Operation): Transaction | undefined {
    return this.#causes(statement.invoke.service).transactions.of(statement);
  }

  /** Returns a transaction that a statement's operation had open on another connection to the same database. */
  transactionBeside({ invoke: { parent, service, connection, time } }: Operation): Transaction | undefined {
    const earlier = this.childrenOf(parent).filter((one) => one.service === service && one.from < time);
    const latest = new Map(earlier.map((one) => [one.invoke.connection, one]));
    latest.delete(connection);
    const open = [...latest.values()].findLast(
      ({ invoke, completion }) => completion?.type !== 'info' && (completion ?? invoke).transaction !== undefined,
    );
    return open && this.transactionOf(open);
  }

  /** Returns the first COMMIT sent for a statement, whatever its outcome, or the statement itself in autocommit mode. */
  commitOf(statement: Operation): RunOperation | undefined {
    const { op, time } = statement.invoke;
    const transaction = this.transactionOf(statement);
    if (!transaction) return this.operations.get(op);
    return transaction.endings.find(({ command, commits }) => commits && command.from >= time)?.command;
  }

  /** Returns the transactions that may have been prepared on a database. */
  branchesOf(service: string): Branch[] {
    return this.#causes(service).transactions.branches;
  }

  /** Returns the change that a state reports, or undefined for an initial or repeated reading. */
  changeOf(state: ServerState): Change | undefined {
    return this.#causes(state.service).changeOf(state);
  }

  causeOf(state: ServerState): Cause | undefined {
    return this.#causes(state.service).causeOf(state);
  }

  /** Returns the command that made a change visible, unless the match is only a guess. */
  reliableCauseOf(state: ServerState): RunOperation | undefined {
    const cause = this.causeOf(state);
    return cause?.isReliable ? cause.command : undefined;
  }

  /** Returns the SQL statement that wrote a row, or undefined if none of the candidates names its table. */
  writeOf(state: ServerState): RunOperation | undefined {
    return this.#causes(state.service).writeOf(state);
  }

  /** Returns the changes that a command made visible. */
  changesBy(command: Operation): Change[] {
    return this.#causesOf(command).changesBy(command);
  }

  #causesOf({ invoke }: Operation): ChangeCauses {
    const { time, service } = invoke;
    // After a failover, the commands that are addressed to the primary reach the promoted replica.
    const promotion = latestAt(this.faultsOf('promote'), time);
    return this.#causes(promotion && time < promotion.to && this.#replicated.has(service) ? promotion.target : service);
  }

  #invoke(invoke: Invoke): void {
    const { op, parent, process, operation: name, service, key, value: args, line, time: from } = invoke;
    const operation: RunOperation = {
      invoke,
      completion: undefined,
      op,
      parent,
      process,
      name,
      service,
      key,
      args,
      line,
      from,
      to: undefined,
      outcome: 'pending',
      reply: undefined,
      token: undefined,
      fence: undefined,
      error: undefined,
    };
    this.operations.set(op, operation);
    this.start = Math.min(this.start, from);
    appendTo(this.#byName, name, operation);
    if (parent === undefined) this.requests.push(operation);
    else appendTo(this.#children, parent, operation);
    if (service !== undefined) this.commands.push(operation);
    this.#causesOf(operation).sent(operation);
  }

  #complete(completion: Completion): void {
    const operation = this.operations.get(completion.op);
    if (!operation) return;
    operation.completion = completion;
    operation.to = completion.time;
    operation.outcome = completion.type;
    operation.reply = completion.value;
    operation.token = completion.token;
    operation.fence = completion.fence;
    operation.error = completion.error;
    this.#causesOf(operation).completed(operation);
  }

  #fault(event: Fault): void {
    const { id, fault: kind, target, by, at, command, error, length, time } = event;
    const key = `${id} ${target}`;
    const active = this.#activeFaults.get(key);
    if (active) Object.assign(active, { end: event, to: Math.min(active.to, time), length });
    this.#activeFaults.delete(key);
    if (event.phase === 'end') return;
    const fault = { begin: event, end: undefined, id, kind, target, by, at, command, error, from: time, to: Infinity };
    this.faults.push(fault);
    appendTo(this.#faultsByKind, kind, fault);
    this.#activeFaults.set(key, fault);
  }
}
