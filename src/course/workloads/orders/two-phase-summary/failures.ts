/** Explains why a two-phase commit stayed in doubt, committed partially or reported the wrong outcome. */

import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import type { MissingCall } from '../../../../common/protocol/run-summary.ts';
import { text } from '../../../../common/protocol/text.ts';
import { childrenOf, type Operation, succeeded } from '../../../../common/run-model/operations.ts';
import { formatList, joinSentences } from '../../../../engine/checkers/core/message-formatting.ts';
import { sqlOf } from '../../summaries/history-queries.ts';
import { crashDuring, endOf, type Order, pauseDuring, recoveryAfter } from '../summary/order-run.ts';
import type { Rule } from '../summary/order-summary.ts';
import { describeCrash, describeVeto, invokesOf, isKill, isUnknownXid, type TwoPhaseRun } from './two-phase-run.ts';

/** Returns a missing call for each prepared branch, or none if any process tried to end one of them. */
function missingEndings(run: TwoPhaseRun, order: Order, from: string, after: HistoryEvent): MissingCall[] {
  const { prepares, endings, inDoubt, decision } = run.progressOf(order);
  if (inDoubt.some(({ service }) => endings.some(({ invoke }) => invoke.service === service))) return [];
  const action = order.done.length > 0 || decision?.outcome === 'commit' ? 'COMMIT' : 'ROLLBACK';
  const verb = prepares[0]?.verb.startsWith('XA') ? `XA ${action}` : `${action} PREPARED`;
  return inDoubt.map(({ service }) => ({ from, to: service, label: text(verb, verb), after: after.index }));
}

/** Returns whether an operation tried to log an outcome, possibly under a key or in a table that is not recognized. */
function triedToLog({ operations }: TwoPhaseRun, by: Operation | undefined, outcome: 'commit' | 'abort'): boolean {
  const commands = by ? childrenOf(operations, by.invoke.op) : [];
  return commands.some((one) => /\b(insert|update)\b/i.test(sqlOf(one)) && String(one.invoke.value).includes(outcome));
}

const ownedByConnection: Rule<TwoPhaseRun> = (run, order) => {
  const { prepares, endings, inDoubt, blocked } = run.progressOf(order);
  const service = blocked?.wait.over === false ? blocked.wait.service : inDoubt[0]?.service;
  const refused = endings.find((one) => one.recovery && one.invoke.service === service && isUnknownXid(one));
  const pause = pauseDuring(run, order.request);
  if (!service || !refused?.completion || !pause || endOf(order.request) < refused.invoke.time) return undefined;
  if ([...run.operations.values()].some((one) => one.invoke.service === service && isKill(one))) return undefined;
  return {
    order,
    explanation: text(
      `The coordinator hung after \`XA PREPARE\`, and its open connection still owns the branch. Recovery's \`${refused.verb}\` therefore failed with \`Unknown XID\`, and recovery never killed that connection to release the branch.`,
      `协调者在 \`XA PREPARE\` 之后卡住，它的连接仍占着分支，所以恢复流程的 \`${refused.verb}\` 报错 \`Unknown XID\`。恢复流程始终没有杀掉该连接来释放分支。`,
    ),
    decisive: refused.completion,
    evidence: [...invokesOf(prepares), pause, blocked?.event, refused.invoke],
    missing: [
      { from: refused.invoke.process, to: service, label: text('KILL', 'KILL'), after: refused.completion.index },
    ],
  };
};

const forgottenAfterCrash: Rule<TwoPhaseRun> = (run, order) => {
  const crash = crashDuring(run, order.request);
  const recovery = crash && recoveryAfter(run, crash.time);
  if (!crash || !recovery?.completion) return undefined;
  const missing = missingEndings(run, order, recovery.invoke.process, recovery.completion);
  if (missing.length === 0) return undefined;
  const { prepares, endings, blocked } = run.progressOf(order);
  const reaction =
    childrenOf(run.operations, recovery.invoke.op).length === 0
      ? text(
          'Recovery read no decision log and never looked for prepared transactions.',
          '恢复流程既没有读决定日志，也没有查找已准备事务。',
        )
      : text('Recovery finished without resolving the order.', '恢复流程没有了结这笔订单就结束了。');
  const result = text(
    'A prepared database cannot decide on its own, so it keeps its locks and waits.',
    '已准备的库不能自行决定，只能持锁等待。',
  );
  return {
    order,
    explanation: joinSentences([describeCrash(run, order), reaction, result]),
    decisive: blocked?.event ?? crash,
    evidence: [...invokesOf([...prepares, ...endings]), crash, recovery.invoke],
    missing,
  };
};

const forgottenAfterVeto: Rule<TwoPhaseRun> = (run, order) => {
  const { prepares, veto } = run.progressOf(order);
  if (!veto?.completion || !succeeded(order.request)) return undefined;
  const missing = missingEndings(run, order, veto.invoke.process, veto.completion);
  if (missing.length === 0) return undefined;
  const sentence = text(
    'The coordinator responded without rolling back every database that had prepared.',
    '协调者没有回滚所有已准备的库，就返回了结果。',
  );
  return {
    order,
    explanation: joinSentences([describeVeto(order, veto), sentence]),
    decisive: order.request.completion,
    evidence: [...invokesOf(prepares), veto.completion],
    missing,
  };
};

const splitBrain: Rule<TwoPhaseRun> = (run, order) => {
  const { endings, decision } = run.progressOf(order);
  const rollbacks = endings.filter((one) => one.recovery && one.action === 'rollback' && succeeded(one));
  const commit = endings.find(
    (one) =>
      !one.recovery &&
      one.action === 'commit' &&
      !succeeded(one) &&
      rollbacks.some(({ invoke }) => invoke.service === one.invoke.service && invoke.time < endOf(one)),
  );
  if (!commit || !decision || order.said?.word !== 'done') return undefined;
  if (decision.outcome !== 'abort' && triedToLog(run, rollbacks[0]?.recovery, 'abort')) return undefined;
  const what = order.done.length > 0 ? text(`part of ${order.id}`, `${order.id} 的部分分支`) : text(order.id, order.id);
  const [log, reaction] =
    decision.outcome === 'abort'
      ? [text('and logged the abort', '并记录了回滚决定'), text('ignored that decision', '无视这个决定')]
      : [text('without logging an abort', '却没有记录回滚决定'), text('decided to commit', '决定提交')];
  return {
    order,
    explanation: text(
      `While the coordinator was still alive, the standby rolled back ${what.en} ${log.en}. The coordinator ${reaction.en}, and reported success although its \`${commit.verb}\` failed (split brain).`,
      `协调者还活着，备用协调者就回滚了 ${what['zh-cn']}，${log['zh-cn']}。协调者${reaction['zh-cn']}，\`${commit.verb}\` 失败后仍报告成功（脑裂）。`,
    ),
    decisive: order.said.by.completion,
    evidence: [pauseDuring(run, order.request), ...invokesOf(rollbacks), decision.state, commit.completion],
  };
};

const wrongRecovery: Rule<TwoPhaseRun> = (run, order) => {
  const { prepares, endings, decision } = run.progressOf(order);
  const crash = crashDuring(run, order.request);
  const applied = endings.filter(succeeded);
  const unprepared = order.undone.filter((name) => !prepares.some(({ invoke }) => invoke.service === name));
  const wrong = applied.find(
    ({ recovery, action }) => recovery && action === (unprepared.length > 0 ? 'commit' : 'rollback'),
  );
  if (!crash || !wrong || order.done.length === 0) return undefined;
  if (decision?.outcome !== 'commit' && triedToLog(run, order.request, 'commit')) return undefined;
  const [list, { service }] = [formatList(unprepared), wrong.invoke];
  const log =
    decision?.outcome === 'commit'
      ? text('Although a commit had been logged,', '尽管记录过提交决定，')
      : text('No commit decision had been logged, and', '日志中没有提交决定，');
  const sentence =
    wrong.action === 'commit'
      ? text(
          `Recovery committed the ${service} branch, although ${list.en} had never prepared.`,
          `${list['zh-cn']} 从未准备，恢复流程却提交了 ${service} 的分支。`,
        )
      : text(
          `${log.en} recovery rolled back the ${service} branch instead of committing it.`,
          `${log['zh-cn']}恢复流程回滚了本该提交的 ${service} 分支。`,
        );
  return {
    order,
    explanation: joinSentences([describeCrash(run, order), sentence]),
    decisive: wrong.invoke,
    evidence: [...invokesOf([...prepares, ...applied]), crash],
  };
};

const neverPrepared: Rule<TwoPhaseRun> = (run, order) => {
  const crash = crashDuring(run, order.request);
  const commits = childrenOf(run.operations, order.request.invoke.op).filter((one) =>
    /^\s*commit\W*$/i.test(sqlOf(one)),
  );
  if (!crash || commits.length === 0 || run.progressOf(order).prepares.length > 0) return undefined;
  const explanation = text(
    'The coordinator skipped the prepare phase and crashed between its commits. Unprepared work is lost with its connection, so recovery could not finish the order.',
    '协调者跳过了准备阶段，在两次提交之间宕机。未准备的改动随连接一起丢失，恢复流程无法完成订单。',
  );
  return { order, explanation, decisive: crash, evidence: invokesOf(commits) };
};

/** The rules for a failing run, most specific first. */
export const failureRules: readonly Rule<TwoPhaseRun>[] = [
  ownedByConnection,
  splitBrain,
  wrongRecovery,
  forgottenAfterCrash,
  forgottenAfterVeto,
  neverPrepared,
];
