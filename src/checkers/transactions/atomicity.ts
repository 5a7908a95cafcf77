/**
 * What became of transactions, by the servers' last word: which of its branches took effect. A transaction is atomic when
 * all did or none; see Jim Gray, "Notes on Data Base Operating Systems" (1978), section 5.8.3.
 */

import { formatDuration } from '../../protocol/duration.ts';
import type { HistoryEvent, Invoke, Life, ServerState } from '../../protocol/history.ts';
import { type Text, text } from '../../protocol/text.ts';
import { blame } from '../core/blame.ts';
import { type CheckResult, inconclusive, passed } from '../core/check-result.ts';
import { commandPhrase, formatList, joinSentences } from '../core/message-formatting.ts';
import { exitAfter, lastCommandOf, type Operation, type Operations, operationsOf } from '../core/operations.ts';
import { lastStates } from '../core/row-changes.ts';

/** What a row says of one branch of a transaction. */
export interface BranchState {
  readonly transaction: string;
  /** As people call it, mostly the service: 'accounts'. */
  readonly branch: string;
  /** false: it has no effect, or none any more: not tried, cancelled, compensated, or not decided yet. */
  readonly done: boolean;
}

/** How a lab's transactions are read. */
export interface Transactions {
  /** The branches of each: all of them have an effect, or none. */
  readonly branches: readonly string[];
  /**
   * Reads a row that is there at the end; of several that speak of one branch, the last that was written counts. One row
   * may speak of several transactions: what is left in stock, of all orders whose quantities it is without.
   */
  branch(state: ServerState): BranchState | readonly BranchState[] | undefined;
  /** The transaction that an operation asks for; undefined: none. */
  asked(invoke: Invoke): string | undefined;
  /** What a reply says became of it; undefined: it leaves that open. Absent: no reply says. */
  said?(reply: unknown): 'done' | 'refused' | undefined;
}

export interface TransactionOutcome {
  readonly transaction: string;
  /** Branches that took effect, and those that did not, in the lab's order. */
  readonly done: readonly string[];
  readonly undone: readonly string[];
  /** Operations that asked for it, in the order of asking. */
  readonly asked: readonly Operation[];
  /** What the last of the replies says; undefined: none has come, or it leaves that open. */
  readonly said: { readonly word: 'done' | 'refused'; readonly by: Operation } | undefined;
}

/** What became of every transaction that was asked for or that had an effect. */
export function transactionOutcomes(events: readonly HistoryEvent[], transactions: Transactions): TransactionOutcome[] {
  const words = new Map<string, Map<string, boolean>>();
  for (const state of lastStates(events)) {
    for (const word of [transactions.branch(state) ?? []].flat()) {
      const branches = words.get(word.transaction) ?? new Map<string, boolean>();
      words.set(word.transaction, branches.set(word.branch, word.done));
    }
  }
  const asked = Map.groupBy(operationsOf(events).values(), ({ invoke }) => transactions.asked(invoke));
  const names = new Set([...asked.keys(), ...words.keys()].filter((name) => name !== undefined));
  return [...names].map((transaction) => {
    const branches = words.get(transaction);
    const done = transactions.branches.filter((branch) => branches?.get(branch));
    const undone = transactions.branches.filter((branch) => !branches?.get(branch));
    const operations = asked.get(transaction) ?? [];
    return { transaction, done, undone, asked: operations, said: reportedOutcome(operations, transactions) };
  });
}

function reportedOutcome(operations: readonly Operation[], { said }: Transactions): TransactionOutcome['said'] {
  const ended = operations.toSorted((a, b) => (a.completion?.time ?? 0) - (b.completion?.time ?? 0));
  const words = ended.flatMap((by) => {
    const { type, value } = by.completion ?? {};
    const word = type === 'fail' ? 'refused' : type === 'ok' ? said?.(value) : undefined;
    return word ? { word, by } : [];
  });
  return words.at(-1);
}

/**
 * Judges by the servers' last word whether each transaction took effect in all of its branches or in none, and whether a
 * reply that says what became of it is right. A reply that never came says nothing: such a transaction is done or not, but
 * never by half. 'unknown' when there was no transaction.
 */
export function checkAtomicity(events: readonly HistoryEvent[], transactions: Transactions): CheckResult {
  const outcomes = transactionOutcomes(events, transactions);
  const wrong = outcomes.find(isPartial) ?? outcomes.find(isContradicted);
  if (!wrong) {
    const sentence = wholeSentence(outcomes);
    return outcomes.length > 0 ? passed('all-or-nothing', sentence) : inconclusive('no-transaction', sentence);
  }
  const asked = isPartial(wrong) ? wrong.asked.at(-1) : wrong.said?.by;
  const operations = operationsOf(events);
  const recovery = asked && recoveryAfter(events, operations, asked);
  const last = [recovery, asked].map((one) => one && lastCommandOf(operations, one.invoke.op));
  const guilty = last.find((op) => op !== undefined && op !== recovery?.invoke.op);
  const end = events.at(-1)?.time ?? 0;
  const cause = asked && causeOf(events, wrong, asked, recovery);
  return {
    outcome: 'violated',
    name: isPartial(wrong) ? 'half-done' : wrong.said?.word === 'done' ? 'false-success' : 'false-refusal',
    sentence: isPartial(wrong) ? halfSentence(wrong) : contradiction(wrong),
    operations: [asked, recovery].flatMap((one) => one?.invoke.op ?? []),
    ...(cause ? { cause } : {}),
    ...(guilty === undefined ? {} : blame(operations, guilty)),
    interval: { from: asked?.invoke.time ?? end, to: end },
  };
}

/** What its process did when it was there again, and came to the end of: it had to finish what it had begun. */
function recoveryAfter(
  events: readonly HistoryEvent[],
  operations: Operations,
  asked: Operation,
): Operation | undefined {
  const ended = endOf(events, asked);
  if (!ended) return undefined;
  return [...operations.values()].findLast(
    ({ invoke, completion }) =>
      invoke.process === ended.of &&
      invoke.service === undefined &&
      invoke.time > ended.time &&
      completion?.type === 'ok',
  );
}

/** The end of the process that was asked, in the middle of what it was asked for. */
function endOf(events: readonly HistoryEvent[], { invoke, completion }: Operation): Life | undefined {
  const end = exitAfter(events, invoke);
  return completion?.type === 'ok' && completion.time <= (end?.time ?? 0) ? undefined : end;
}

function isPartial({ done, undone }: TransactionOutcome): boolean {
  return done.length > 0 && undone.length > 0;
}

function isContradicted({ done, said }: TransactionOutcome): boolean {
  return said !== undefined && (said.word === 'done') !== done.length > 0;
}

function halfSentence({ transaction, done, undone, said }: TransactionOutcome): Text {
  const [yes, no] = [formatList(done), formatList(undone)];
  const half = text(
    `${transaction} is half done: it took effect in ${yes.en}, but not in ${no.en}`,
    `${transaction} 只做了一半：在 ${yes['zh-cn']} 生效了，在 ${no['zh-cn']} 却没有`,
  );
  if (!said) return text(`${half.en}.`, `${half['zh-cn']}。`);
  const by = said.by.invoke.process;
  const [word, zh] = said.word === 'done' ? ['is done', '成功了'] : ['was refused', '被拒绝了'];
  return text(`${half.en}; ${by} says that it ${word}.`, `${half['zh-cn']}；而 ${by} 说它${zh}。`);
}

function contradiction({ transaction, done, said }: TransactionOutcome): Text {
  const by = said?.by.invoke.process;
  const where = formatList(done);
  if (said?.word === 'done') {
    return text(
      `${by} says that ${transaction} is done, but it took effect in no database.`,
      `${by} 说 ${transaction} 成功了，其实在哪个库里都没有生效。`,
    );
  }
  return text(
    `${by} says that ${transaction} was refused, but it is done in ${where.en}.`,
    `${by} 说 ${transaction} 被拒绝了，其实 ${where['zh-cn']} 里已经做了。`,
  );
}

/** How it came to be left by half: who was ended in the middle of it, and what is prepared still. */
function causeOf(
  events: readonly HistoryEvent[],
  outcome: TransactionOutcome,
  asked: Operation,
  recovery: Operation | undefined,
): Text | undefined {
  const all = [endedIn(events, asked), recovery && leftBy(recovery), preparedStill(events, outcome)];
  const causes = all.filter((cause) => cause !== undefined);
  return causes.length > 0 ? joinSentences(causes) : undefined;
}

function leftBy({ invoke, completion }: Operation): Text {
  const [what, at] = [invoke.operation, formatDuration(completion?.time ?? 0)];
  return text(
    `Started again, it ran ${what} until ${at}, which did not mend it.`,
    `重启之后执行了 ${what}，到 ${at} 结束，也没有收拾好。`,
  );
}

function endedIn(events: readonly HistoryEvent[], asked: Operation): Text | undefined {
  const { process, op } = asked.invoke;
  const end = endOf(events, asked);
  if (!end) return undefined;
  const operations = operationsOf(events);
  const last = operations.get(lastCommandOf(operations, op));
  const at = formatDuration(end.time);
  if (!last || last.invoke.op === op) {
    return text(`${process} died at ${at}, before it had sent anything.`, `${process} 在 ${at} 宕机，什么都还没发出。`);
  }
  const [phrase, to] = [commandPhrase(last.invoke), last.invoke.service ?? ''];
  return last.completion?.type === 'ok'
    ? text(
        `${process} died at ${at}, right after its ${phrase} to ${to}.`,
        `${process} 在 ${at} 宕机，当时刚对 ${to} 做完 ${phrase}。`,
      )
    : text(
        `${process} died at ${at}, in the middle of its ${phrase} to ${to}.`,
        `${process} 在 ${at} 宕机，对 ${to} 的 ${phrase} 还没有结果。`,
      );
}

function preparedStill(events: readonly HistoryEvent[], { undone }: TransactionOutcome): Text | undefined {
  const left = lastStates(events).filter(({ key, service }) => key.startsWith('prepared/') && undone.includes(service));
  if (left.length === 0) return undefined;
  const services = [...new Set(left.map(({ service }) => service))];
  const [where, one] = [formatList(services), services.length === 1];
  return text(`${where.en} still ${one ? 'has' : 'have'} it prepared.`, `${where['zh-cn']} 里还留着它的预备事务。`);
}

function wholeSentence(outcomes: readonly TransactionOutcome[]): Text {
  const [one, another] = outcomes;
  if (!one) return text('There was no transaction.', '从头到尾没有事务。');
  const silent = outcomes.filter(
    ({ asked, said }) => !said && asked.every(({ completion }) => completion?.type !== 'ok'),
  );
  if (another) {
    const done = outcomes.filter((outcome) => outcome.done.length > 0).length;
    const undone = outcomes.length - done;
    const all = outcomes.length === 2 ? 'Both' : `All ${outcomes.length}`;
    const words =
      undone === 0
        ? text(`${all} transactions are done`, '各库都已提交')
        : done === 0
          ? text(`${all} transactions were undone`, '都已撤销')
          : text(
              `Of ${outcomes.length} transactions ${done} ${done === 1 ? 'is' : 'are'} done and ${undone} undone`,
              `${done} 笔各库都已提交，${undone} 笔已撤销`,
            );
    const [told, zh] =
      silent.length > 0
        ? [`, though nobody got a reply for ${silent.length}`, `，其中 ${silent.length} 笔没有等到回复`]
        : ['', ''];
    return text(
      `${words.en}, in every database alike${told}.`,
      `共 ${outcomes.length} 笔事务${zh}：${words['zh-cn']}。`,
    );
  }
  const { transaction, done } = one;
  const where = formatList(done);
  const outcome =
    done.length > 0
      ? text(`is done in ${where.en}`, `在 ${where['zh-cn']} 都已提交`)
      : text('was undone in every database', '在各库都已撤销');
  return silent.length > 0
    ? text(
        `${transaction} ${outcome.en}, though nobody got a reply.`,
        `${transaction} 虽然没等到回复，${outcome['zh-cn']}。`,
      )
    : text(`${transaction} ${outcome.en}.`, `${transaction} ${outcome['zh-cn']}。`);
}
