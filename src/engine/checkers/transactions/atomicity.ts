/**
 * Uses the final server state to determine which transaction branches took effect. A transaction is atomic if either
 * all of its branches or none of them took effect. See Jim Gray, "Notes on Data Base Operating Systems" (1978), section
 * 5.8.3.
 */

import type { HistoryEvent, Invoke, Life, ServerState } from '../../../common/protocol/history.ts';
import { exitAfter, isCall, type Operation, operationsOf } from '../../../common/run-model/operations.ts';
import { lastStates } from '../../../common/run-model/row-changes.ts';
import { type RunModel, runModelOf } from '../../../common/run-model/run-model.ts';
import { sqlOf } from '../../../common/run-model/sql-commands.ts';
import { formatDatabases, formatList, formatProcess } from '../../../common/text/formatting.ts';
import { formatInstant } from '../../../common/text/run-times.ts';
import { joinSentences, type Text, text } from '../../../common/text/text.ts';
import { commandPhrase, formatStore } from '../../../common/verdicts/display-names.ts';
import { blame } from '../core/blame.ts';
import { type CheckResult, inconclusive, passed, violated } from '../core/check-result.ts';

/** The state of one transaction branch, as recorded in a row. */
export interface BranchState {
  readonly transaction: string;
  /** The branch's display name, usually its service, such as 'accounts'. */
  readonly branch: string;
  /**
   * Whether the branch's changes are in effect. False for canceled, compensated and undecided branches, and for
   * branches that never ran.
   */
  readonly done: boolean;
}

/** Lab-specific rules for identifying transactions and their branches in a history. */
export interface Transactions {
  /**
   * The names of the branches that make up each transaction. These branches must take effect together or not at all.
   */
  readonly branches: readonly string[];
  /**
   * Returns the branch states recorded in a row at the end of the run. If several rows describe the same branch, the
   * most recently written row takes precedence. One row may describe several transactions. For example, a stock level
   * shows which orders have been deducted from the inventory.
   */
  branch(state: ServerState): BranchState | readonly BranchState[] | undefined;
  /** Returns the transaction that an operation requests, if any. */
  asked(invoke: Invoke): string | undefined;
  /** Extracts the transaction outcome from a response. Omit this method if responses never contain an outcome. */
  outcomeOf?(reply: unknown): 'done' | 'refused' | undefined;
}

export interface TransactionOutcome {
  readonly transaction: string;
  /** The branches that did and did not take effect, in the order that the lab declares them. */
  readonly done: readonly string[];
  readonly undone: readonly string[];
  /** The operations that requested the transaction, in order of invocation. */
  readonly asked: readonly Operation[];
  /** The last reported outcome, or undefined if no response reported an outcome. */
  readonly said: { readonly word: 'done' | 'refused'; readonly by: Operation } | undefined;
}

/** Returns the outcome of every transaction that was requested or had an effect. */
export function transactionOutcomes(events: readonly HistoryEvent[], transactions: Transactions): TransactionOutcome[] {
  const byTransaction = new Map<string, Map<string, boolean>>();
  for (const state of lastStates(events)) {
    for (const row of [transactions.branch(state) ?? []].flat()) {
      const branches = byTransaction.get(row.transaction) ?? new Map<string, boolean>();
      byTransaction.set(row.transaction, branches.set(row.branch, row.done));
    }
  }
  const asked = Map.groupBy(operationsOf(events).values(), ({ invoke }) => transactions.asked(invoke));
  const names = new Set([...asked.keys(), ...byTransaction.keys()].filter((name) => name !== undefined));
  return [...names].map((transaction) => {
    const branches = byTransaction.get(transaction);
    const done = transactions.branches.filter((branch) => branches?.get(branch));
    const undone = transactions.branches.filter((branch) => !branches?.get(branch));
    const operations = asked.get(transaction) ?? [];
    return { transaction, done, undone, asked: operations, said: reportedOutcome(operations, transactions) };
  });
}

function reportedOutcome(operations: readonly Operation[], { outcomeOf }: Transactions): TransactionOutcome['said'] {
  const ended = operations.toSorted((a, b) => (a.completion?.time ?? 0) - (b.completion?.time ?? 0));
  const reports = ended.flatMap((by) => {
    const { type, value } = by.completion ?? {};
    const word = type === 'fail' ? 'refused' : type === 'ok' ? outcomeOf?.(value) : undefined;
    return word ? { word, by } : [];
  });
  return reports.at(-1);
}

/**
 * Checks atomicity using the final server state. A transaction's branches must take effect together or not at all. The
 * outcome reported to the caller must match the actual outcome. If the caller received no response, the transaction may
 * either commit or roll back. The result is inconclusive if there were no transactions.
 */
export function checkAtomicity(events: readonly HistoryEvent[], transactions: Transactions): CheckResult {
  const outcomes = transactionOutcomes(events, transactions);
  const wrong = firstNonAtomic(outcomes);
  if (!wrong) {
    const sentence = describeAtomic(outcomes);
    return outcomes.length > 0 ? passed('all-or-nothing', sentence) : inconclusive('no-transaction', sentence);
  }
  const asked = isPartial(wrong) ? wrong.asked.at(-1) : wrong.said?.by;
  const run = runModelOf(events);
  const recovery = asked && recoveryAfter(run, asked);
  // Recovery is responsible for a branch that is still prepared, even if it sent nothing.
  const idle = recovery?.invoke.operation === 'recover' && describePrepared(events, wrong) ? recovery : undefined;
  const blamed = run.childrenOf(recovery).at(-1) ?? idle ?? run.childrenOf(asked).at(-1) ?? asked;
  const end = run.end;
  const from = isPartial(wrong) ? firstEffectTime(run, transactions, wrong) : asked?.completion?.time;
  const cause = asked && causeOf(run, wrong, asked, recovery);
  const name = isPartial(wrong) ? 'half-done' : wrong.said?.word === 'done' ? 'false-success' : 'false-refusal';
  const sentence = isPartial(wrong) ? describePartial(wrong) : contradiction(wrong);
  return violated(name, sentence, {
    operations: [asked, recovery].flatMap((one) => one?.invoke.op ?? []),
    ids: [wrong.transaction],
    cause,
    ...blame(run.operations, blamed?.invoke.op),
    interval: { from: from ?? end, to: end },
  });
}

/**
 * Returns when the first of a transaction's remaining effects committed, in ns. Observers report rows late, so the time
 * of the commit command is preferred.
 */
function firstEffectTime(run: RunModel, transactions: Transactions, { transaction, done }: TransactionOutcome): number {
  const states = lastStates(run.received);
  const times = done.flatMap((branch) => {
    const state = states.findLast((one) =>
      [transactions.branch(one) ?? []].flat().some((row) => row.transaction === transaction && row.branch === branch),
    );
    if (!state) return [];
    const command = run.reliableCauseOf(state);
    return command && sqlOf(command)?.ends === 'commit' ? command.from : state.time;
  });
  return Math.min(...times);
}

/**
 * Returns the recovery attempt: the last `recover` that a crashed process completed after restarting, or its last
 * operation if it completed no `recover`.
 */
function recoveryAfter(run: RunModel, asked: Operation): Operation | undefined {
  const ended = crashDuring(run.received, asked);
  if (!ended) return undefined;
  const completed = [...run.operations.values()].filter(
    (one) => one.process === ended.of && one.service === undefined && one.from > ended.time && one.outcome === 'ok',
  );
  return completed.findLast(({ name }) => name === 'recover') ?? completed.at(-1);
}

/**
 * Returns the exit event of the process that invoked an operation. Returns undefined if the operation succeeded before
 * the process exited.
 */
function crashDuring(events: readonly HistoryEvent[], { invoke, completion }: Operation): Life | undefined {
  const end = exitAfter(events, invoke);
  return completion?.type === 'ok' && completion.time <= (end?.time ?? 0) ? undefined : end;
}

/** Returns the transaction that {@link checkAtomicity} reports, if any. */
export function firstNonAtomic<T extends TransactionOutcome>(outcomes: readonly T[]): T | undefined {
  return outcomes.find(isPartial) ?? outcomes.find(isContradicted);
}

export function isPartial({ done, undone }: TransactionOutcome): boolean {
  return done.length > 0 && undone.length > 0;
}

export function isContradicted({ done, said }: TransactionOutcome): boolean {
  return said !== undefined && (said.word === 'done') !== done.length > 0;
}

function describePartial({ transaction, done, undone, said }: TransactionOutcome): Text {
  const [yes, no] = [formatList(done), formatList(undone)];
  const half = text(
    `${transaction} was only partially committed: it took effect in ${formatDatabases(done)}, but not in ${undone.join(' or ')}`,
    `${transaction} 只做了一半：在 ${yes['zh-cn']} 生效了，在 ${no['zh-cn']} 却没有`,
  );
  if (!said) return text(`${half.en}.`, `${half['zh-cn']}。`);
  const by = said.by.invoke.process;
  const [word, zh] = said.word === 'done' ? ['successful', '成功'] : ['rejected', '被拒绝'];
  return text(
    `${half.en}. However, ${formatProcess(by)} reported it as ${word}.`,
    `${half['zh-cn']}；而 ${by} 报告的结果是${zh}。`,
  );
}

function contradiction({ transaction, done, said }: TransactionOutcome): Text {
  const by = said?.by.invoke.process ?? 'client';
  const where = formatList(done);
  if (said?.word === 'done') {
    return text(
      `${formatProcess(by, 'The')} reported that ${transaction} succeeded, but it did not take effect in any database.`,
      `${by} 报告 ${transaction} 已成功，其实在哪个库里都没有生效。`,
    );
  }
  return text(
    `${formatProcess(by, 'The')} reported that ${transaction} was rejected, but it was committed in ${formatDatabases(done)}.`,
    `${by} 报告 ${transaction} 被拒绝，其实它已在 ${where['zh-cn']} 提交。`,
  );
}

/** Explains a violation by describing the crash, the recovery attempt and any branches that are still prepared. */
function causeOf(
  run: RunModel,
  outcome: TransactionOutcome,
  asked: Operation,
  recovery: Operation | undefined,
): Text | undefined {
  const all = [
    describeCrash(run, asked),
    recovery && describeRecovery(recovery),
    describePrepared(run.received, outcome),
  ];
  const causes = all.filter((cause) => cause !== undefined);
  return causes.length > 0 ? joinSentences(causes) : undefined;
}

function describeRecovery({ invoke, completion }: Operation): Text {
  const [what, at] = [invoke.operation, formatInstant(completion?.time ?? 0)];
  return text(
    `After the restart, its ${what} operation finished at ${at.en} without fixing the inconsistency.`,
    `重启之后执行了 ${what}，到${at['zh-cn']}结束，仍未修复不一致。`,
  );
}

function describeCrash(run: RunModel, asked: Operation): Text | undefined {
  const { process } = asked.invoke;
  const end = crashDuring(run.received, asked);
  if (!end) return undefined;
  const last = run.childrenOf(asked).at(-1);
  const at = formatInstant(end.time);
  if (!last) {
    return text(
      `${formatProcess(process, 'The')} crashed at ${at.en}, before it had sent anything.`,
      `${process} 在${at['zh-cn']}宕机，什么都还没发出。`,
    );
  }
  const [phrase, to] = [commandPhrase(last.invoke), last.service ?? ''];
  // Reorder the words in an RPC name to make the sentence grammatical. For example, 'call charge' becomes 'charge
  // call'.
  const request = isCall(last) ? `${phrase.slice('call '.length)} call to ${to}` : `${phrase} on ${formatStore(to)}`;
  return last.completion?.type === 'ok'
    ? text(
        `${formatProcess(process, 'The')} crashed at ${at.en}, right after its ${request}.`,
        `${process} 在${at['zh-cn']}宕机，当时刚对 ${to} 做完 ${phrase}。`,
      )
    : text(
        `${formatProcess(process, 'The')} crashed at ${at.en}, during its ${request}.`,
        `${process} 在${at['zh-cn']}宕机，对 ${to} 的 ${phrase} 还没有结果。`,
      );
}

function describePrepared(events: readonly HistoryEvent[], { undone }: TransactionOutcome): Text | undefined {
  const left = lastStates(events).filter(({ key, service }) => key.startsWith('prepared/') && undone.includes(service));
  if (left.length === 0) return undefined;
  const services = [...new Set(left.map(({ service }) => service))];
  const where = formatList(services);
  return text(
    `The transaction is still prepared in ${formatDatabases(services)}.`,
    `该事务在 ${where['zh-cn']} 里仍处于已准备状态。`,
  );
}

function describeAtomic(outcomes: readonly TransactionOutcome[]): Text {
  const [one, another] = outcomes;
  if (!one) return text('There were no transactions.', '从头到尾没有事务。');
  const silent = outcomes.filter(
    ({ asked, said }) => !said && asked.every(({ completion }) => completion?.type !== 'ok'),
  );
  if (another) {
    const done = outcomes.filter((outcome) => outcome.done.length > 0).length;
    const undone = outcomes.length - done;
    const all = outcomes.length === 2 ? 'Both' : `All ${outcomes.length}`;
    const summary =
      undone === 0
        ? text(`${all} transactions committed in every database`, '各库都已提交')
        : done === 0
          ? text(`${all} transactions rolled back in every database`, '都已撤销')
          : text(
              `Of ${outcomes.length} transactions, ${done} committed and ${undone} rolled back, each atomically`,
              `${done} 笔各库都已提交，${undone} 笔已撤销`,
            );
    const any = outcomes.length === 2 ? 'either' : 'any of them';
    const which = silent.length === outcomes.length ? any : `${silent.length} of them`;
    const [caveat, zh] =
      silent.length > 0
        ? [`, although the caller got no response for ${which}`, `，其中 ${silent.length} 笔没有等到响应`]
        : ['', ''];
    return text(`${summary.en}${caveat}.`, `共 ${outcomes.length} 笔事务${zh}：${summary['zh-cn']}。`);
  }
  const { transaction, done } = one;
  const where = formatList(done);
  const outcome =
    done.length > 0
      ? text(`committed in ${formatDatabases(done)}`, `在 ${where['zh-cn']} 都已提交`)
      : text('rolled back in every database', '在各库都已撤销');
  return silent.length > 0
    ? text(
        `${transaction} ${outcome.en}, although the caller got no response.`,
        `${transaction} 虽然没等到响应，${outcome['zh-cn']}。`,
      )
    : text(`${transaction} ${outcome.en}.`, `${transaction} ${outcome['zh-cn']}。`);
}
