/** Explains why a two-phase commit stayed in doubt, committed partially or reported the wrong outcome. */

import type { HistoryEvent, ServerState } from '../../../../common/protocol/history.ts';
import type { MissingCall } from '../../../../common/protocol/run-summary.ts';
import { endOf, type Operation, succeeded } from '../../../../common/run-model/operations.ts';
import { writtenAt } from '../../../../common/run-model/row-changes.ts';
import { sqlOf } from '../../../../common/run-model/sql-commands.ts';
import { formatList, formatProcess } from '../../../../common/text/formatting.ts';
import { text } from '../../../../common/text/text.ts';
import { isUnknownXid } from '../../../../engine/checkers/transactions/recovery-passes.ts';
import { firstWriteTo } from '../../summaries/guarding-writes.ts';
import { recoveryAfter } from '../summary/order-run.ts';
import {
  describeCrash,
  describeVeto,
  isKill,
  type TwoPhaseOrder,
  type TwoPhaseRule,
  type TwoPhaseRun,
} from './two-phase-run.ts';

/** Returns a missing call for each prepared branch, or none if any process tried to end one of them. */
function missingEndings(order: TwoPhaseOrder, from: string, after: HistoryEvent): MissingCall[] {
  const { prepares, endings, inDoubt, decision } = order;
  if (inDoubt.some(({ service }) => endings.some(({ invoke }) => invoke.service === service))) return [];
  const action = order.done.length > 0 || decision?.outcome === 'commit' ? 'COMMIT' : 'ROLLBACK';
  const verb = prepares[0]?.verb.startsWith('XA') ? `XA ${action}` : `${action} PREPARED`;
  return inDoubt.map(({ service }) => ({ from, to: service, label: text(verb, verb), after: after.index }));
}

/** Returns whether an operation tried to log an outcome, possibly under a key or in a table that is not recognized. */
function triedToLog({ model }: TwoPhaseRun, by: Operation | undefined, outcome: 'commit' | 'abort'): boolean {
  return model.childrenOf(by).some((one) => sqlOf(one)?.writes.length && String(one.args).includes(outcome));
}

const ownedByConnection: TwoPhaseRule = (run, { prepares, endings, inDoubt, blocked, pause, request }) => {
  const service = blocked?.over === false ? blocked.service : inDoubt[0]?.service;
  const refused = endings.find((one) => one.recovery && one.service === service && isUnknownXid(one));
  if (!service || !refused?.completion || !pause || endOf(request) < refused.invoke.time) return undefined;
  if (run.model.commands.some((one) => one.service === service && isKill(one))) return undefined;
  return {
    reason: text(
      `The coordinator hung after \`XA PREPARE\`, and its open connection still owns the branch. Recovery's \`${refused.verb}\` therefore failed with \`Unknown XID\`, and recovery never killed that connection to release the branch.`,
      `协调者在 \`XA PREPARE\` 之后卡住，它的连接仍占着分支，所以恢复流程的 \`${refused.verb}\` 报错 \`Unknown XID\`。恢复流程始终没有杀掉该连接来释放分支。`,
    ),
    decisive: refused.completion,
    evidence: [...prepares, pause, blocked?.event, refused],
    missing: [{ from: refused.process, to: service, label: text('KILL', 'KILL'), after: refused.completion.index }],
  };
};

const forgottenAfterCrash: TwoPhaseRule = (run, order) => {
  const { prepares, endings, blocked, crash } = order;
  const recovery = crash && recoveryAfter(run, crash.time);
  if (!crash || !recovery?.completion) return undefined;
  const missing = missingEndings(order, recovery.invoke.process, recovery.completion);
  if (missing.length === 0) return undefined;
  const isIdle = run.model.childrenOf(recovery).length === 0;
  const reaction = isIdle
    ? text(
        'Recovery read no decision log and never looked for prepared transactions.',
        '恢复流程既没有读决定日志，也没有查找已准备事务。',
      )
    : text('Recovery finished without resolving the order.', '恢复流程没有了结这笔订单就结束了。');
  const result = text(
    'A prepared database cannot decide on its own, so it keeps its locks and waits.',
    '已准备的库不能自行决定，只能持锁等待。',
  );
  const advice = text(
    'Log the decision before the first commit. In `recover`, list the prepared transactions, commit those with a commit decision, and roll back the others.',
    '请在第一次提交之前记录决定。在 `recover` 中列出已准备事务，提交有提交决定的，回滚其余的。',
  );
  return {
    reason: [describeCrash(order), reaction, result],
    ...(isIdle && { advice, culprit: recovery }),
    decisive: blocked?.event ?? crash,
    evidence: [...prepares, ...endings, crash, recovery],
    missing,
  };
};

const forgottenAfterVeto: TwoPhaseRule = (_, order) => {
  const { prepares, veto } = order;
  if (!veto?.completion || !succeeded(order.request)) return undefined;
  const missing = missingEndings(order, veto.invoke.process, veto.completion);
  if (missing.length === 0) return undefined;
  const sentence = text(
    'The coordinator responded without rolling back every database that had prepared.',
    '协调者没有回滚所有已准备的库，就返回了结果。',
  );
  return {
    reason: [describeVeto(order, veto), sentence],
    decisive: order.request.completion,
    evidence: [...prepares, veto.completion],
    missing,
  };
};

const followFirstDecision = text(
  'The first decision is final. Insert a decision only if there is none, then read the stored one and follow it.',
  '最先记录的决定不能更改。请只在还没有决定时写入，再读出已记录的决定并照此执行。',
);

const logAbort = text(
  'Before recovery rolls back a branch, it must log an abort decision, unless a decision is already stored.',
  '恢复流程回滚分支之前，必须先记录回滚决定；如果已有决定，就照已有的执行。',
);

const changedDecision: TwoPhaseRule = ({ model }, { decision, id, pause }) => {
  const outcomeOf = ({ value }: ServerState): unknown => JSON.parse(value ?? '{}').outcome;
  const changed = model
    .statesOf(decision?.state.key ?? '')
    .find((one) => one.value && outcomeOf(one) !== decision?.outcome);
  const culprit = changed && model.writeOf(changed);
  // REPLACE is reported as a deletion too, so only the commands show whether the row was deleted separately.
  const wasDeleted = model.commands.some((one) => sqlOf(one)?.verb === 'DELETE' && one.from < (changed?.time ?? 0));
  if (!decision || !changed || !culprit || wasDeleted) return undefined;
  const [first, second] = [decision.outcome, outcomeOf(changed)];
  const reason = text(
    `The log already contained \`${first}\` for ${id}, but ${formatProcess(culprit.process)} replaced it with \`${second}\`, so the branches followed different decisions.`,
    `日志里已经记录了 ${id} 的决定 \`${first}\`，${culprit.process} 却把它改成了 \`${second}\`，各分支因此执行了不同的决定。`,
  );
  return { reason, advice: followFirstDecision, culprit, decisive: changed, evidence: [pause, decision.state] };
};

const committedUndecided: TwoPhaseRule = (run, order) => {
  const { endings, decision, crash, pause } = order;
  const commit = endings.find((one) => one.action === 'commit' && !one.recovery && succeeded(one));
  const rollback = endings.find((one) => one.action === 'rollback' && succeeded(one));
  if (!commit || !rollback || decision?.outcome !== 'abort' || writtenAt(decision.state) < commit.from)
    return undefined;
  // The observer can miss a decision that was logged and soon deleted.
  const sentFirst = run.model.childrenOf(order.request).filter((one) => endOf(one) < commit.from);
  if (firstWriteTo('decisions', sentFirst)) return undefined;
  const sentence = text(
    `The ${commit.service} branch committed before any decision was logged, so recovery logged an abort and rolled back the ${rollback.service} branch.`,
    `还没有记录任何决定，${commit.service} 分支就提交了，恢复流程于是记录了回滚决定，并回滚了 ${rollback.service} 分支。`,
  );
  const advice = text(
    'Record the decision and wait for the response before committing any branch.',
    '请先记录决定并等到响应，再提交任何分支。',
  );
  const evidence = [commit, crash ?? pause, decision.state];
  return { reason: [crash && describeCrash(order), sentence], advice, culprit: commit, decisive: rollback, evidence };
};

const splitBrain: TwoPhaseRule = (run, { endings, decision, said, done, id, pause }) => {
  const rollbacks = endings.filter((one) => one.recovery && one.action === 'rollback' && succeeded(one));
  const commit = endings.find(
    (one) =>
      !one.recovery &&
      one.action === 'commit' &&
      !succeeded(one) &&
      rollbacks.some(({ invoke }) => invoke.service === one.service && invoke.time < endOf(one)),
  );
  if (!commit || !decision || said?.word !== 'done') return undefined;
  if (decision.outcome !== 'abort' && triedToLog(run, rollbacks[0]?.recovery, 'abort')) return undefined;
  const what = done.length > 0 ? text(`part of ${id}`, `${id} 的部分分支`) : text(id, id);
  const [log, reaction] =
    decision.outcome === 'abort'
      ? [text('and logged the abort', '并记录了回滚决定'), text('ignored that decision', '无视这个决定')]
      : [text('without logging an abort', '却没有记录回滚决定'), text('decided to commit', '决定提交')];
  return {
    reason: text(
      `While the coordinator was still alive, the standby rolled back ${what.en} ${log.en}. The coordinator ${reaction.en}, and reported success although its \`${commit.verb}\` failed (split brain).`,
      `协调者还活着，备用协调者就回滚了 ${what['zh-cn']}，${log['zh-cn']}。协调者${reaction['zh-cn']}，\`${commit.verb}\` 失败后仍报告成功（脑裂）。`,
    ),
    advice: decision.outcome === 'abort' ? followFirstDecision : logAbort,
    culprit: decision.outcome === 'abort' ? undefined : rollbacks[0],
    decisive: said.by.completion,
    evidence: [pause, ...rollbacks, decision.state, commit.completion],
  };
};

const wrongRecovery: TwoPhaseRule = (run, order) => {
  const { prepares, endings, decision, crash } = order;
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
  return { reason: [describeCrash(order), sentence], decisive: wrong, evidence: [...prepares, ...applied, crash] };
};

const neverPrepared: TwoPhaseRule = (run, { crash, request, prepares }) => {
  const commits = run.model.childrenOf(request).filter((one) => sqlOf(one)?.verb === 'COMMIT');
  if (!crash || commits.length === 0 || prepares.length > 0) return undefined;
  const reason = text(
    'The coordinator skipped the prepare phase and crashed between its commits. Unprepared work is lost with its connection, so recovery could not finish the order.',
    '协调者跳过了准备阶段，在两次提交之间宕机。未准备的改动随连接一起丢失，恢复流程无法完成订单。',
  );
  return { reason, decisive: crash, evidence: commits };
};

/** The rules for a failing run, most specific first. */
export const failureRules: readonly TwoPhaseRule[] = [
  ownedByConnection,
  changedDecision,
  committedUndecided,
  splitBrain,
  wrongRecovery,
  forgottenAfterCrash,
  forgottenAfterVeto,
  neverPrepared,
];
