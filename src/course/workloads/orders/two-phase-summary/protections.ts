/** Explains what kept the two-phase commits of a passing run atomic. */

import { text } from '../../../../common/protocol/text.ts';
import { childrenOf, succeeded } from '../../../../common/run-model/operations.ts';
import { joinSentences } from '../../../../engine/checkers/core/message-formatting.ts';
import { sqlOf } from '../../summaries/history-queries.ts';
import { crashDuring, endOf, faultsDuring, isPlaced, pauseDuring, recoveryAfter } from '../summary/order-run.ts';
import type { Rule } from '../summary/order-summary.ts';
import {
  type BranchCommand,
  describeCrash,
  describeVeto,
  invokesOf,
  isKill,
  isUnknownXid,
  type TwoPhaseRun,
} from './two-phase-run.ts';

const isRecovered = (command: BranchCommand): boolean => command.recovery !== undefined && succeeded(command);

const killedConnection: Rule<TwoPhaseRun> = (run, order) => {
  const { endings, blocked, decision } = run.progressOf(order);
  const ending = endings.findLast(isRecovered);
  const pause = pauseDuring(run, order.request);
  if (!ending?.recovery || !pause || !decision || crashDuring(run, order.request)) return undefined;
  const { service } = ending.invoke;
  const kill = childrenOf(run.operations, ending.recovery.invoke.op).find(
    (one) => one.invoke.service === service && isKill(one) && succeeded(one),
  );
  if (!kill || kill.invoke.time > endOf(order.request)) return undefined;
  const refused = endings.find((one) => one.invoke.service === service && isUnknownXid(one));
  return {
    order,
    explanation: text(
      `The coordinator hung, and its open connection still owned a prepared branch. The standby closed that connection with \`KILL\`, so its \`${ending.verb}\` could apply the logged decision and release the row locks.`,
      `协调者卡住，它的连接仍占着已准备的分支。备用协调者用 \`KILL\` 关闭该连接，\`${ending.verb}\` 才得以执行日志中的决定并释放行锁。`,
    ),
    decisive: kill.invoke,
    evidence: [pause, blocked?.event, decision.state, refused?.completion, ending.invoke],
  };
};

const recoveredAfterCrash: Rule<TwoPhaseRun> = (run, order) => {
  const { prepares, endings, blocked, decision } = run.progressOf(order);
  const crash = crashDuring(run, order.request);
  const recovered = endings.filter(isRecovered);
  const ending = recovered.find(({ invoke }) => invoke.service === blocked?.wait.service) ?? recovered[0];
  if (!crash || !ending?.recovery) return undefined;
  const statements = childrenOf(run.operations, ending.recovery.invoke.op).map(sqlOf);
  const usedLog = statements.some((sql) => /\bdecisions\b/i.test(sql));
  const guessed = !usedLog && statements.every((sql) => /prepared|^\s*xa\s/i.test(sql));
  const isCommit = ending.action === 'commit';
  if (!guessed && (!usedLog || isCommit !== (decision?.outcome === 'commit'))) return undefined;
  const logged = isCommit
    ? text(
        'Recovery read the commit decision from the log and committed every remaining branch.',
        '恢复流程从日志中读到提交决定，提交了剩余的分支。',
      )
    : text(
        'Recovery found no commit decision in the log, so it rolled back every prepared branch (presumed abort), which released the locks.',
        '恢复流程在日志中没有找到提交决定，于是回滚所有已准备的分支（推定回滚），锁随之释放。',
      );
  const guess = text(
    `Recovery sent \`${ending.verb}\` without reading a decision log. After a crash at a different point, that guess could leave the order partially committed.`,
    `恢复流程没有读决定日志就执行了 \`${ending.verb}\`。如果宕机发生在别的时刻，这样猜测可能导致订单只提交一部分。`,
  );
  const before = isCommit ? [decision?.state, endings[0]?.invoke] : invokesOf(prepares);
  return {
    order,
    ...(guessed ? { lucky: true } : {}),
    explanation: joinSentences([describeCrash(run, order), guessed ? guess : logged]),
    decisive: ending.invoke,
    evidence: [...before, crash, blocked?.event, ...invokesOf(recovered)],
  };
};

const survivedRestart: Rule<TwoPhaseRun> = (run, order) => {
  const { prepares, endings, blocked, decision } = run.progressOf(order);
  const crash = faultsDuring(run, order.request).find(
    ({ fault, target }) => ['kill', 'restart'].includes(fault) && run.databases.includes(target),
  );
  if (!crash || !decision) return undefined;
  const prepare = prepares.find((one) => one.invoke.service === crash.target && endOf(one) < crash.time);
  const attempts = endings.filter(({ invoke }) => invoke.service === crash.target && invoke.time > crash.time);
  const ending = attempts.find(succeeded);
  if (!prepare || !ending) return undefined;
  const actor = ending.recovery ? text('Recovery', '恢复流程') : text('The coordinator', '协调者');
  return {
    order,
    explanation: text(
      `The ${crash.target} database restarted after it had prepared, but a prepared branch is durable and keeps its locks. ${actor.en} then applied the logged decision with \`${ending.verb}\`.`,
      `${crash.target} 库在准备之后重启，但已准备的分支是持久的，锁也还在。${actor['zh-cn']}随后用 \`${ending.verb}\` 执行了日志中的决定。`,
    ),
    decisive: ending.invoke,
    evidence: [prepare.invoke, crash, blocked?.event, decision.state, attempts[0]?.completion],
  };
};

const firstDecisionWon: Rule<TwoPhaseRun> = (run, order) => {
  const { endings, decision, veto } = run.progressOf(order);
  const recovered = endings.filter(isRecovered);
  const [first] = recovered;
  if (!first || veto || decision?.outcome !== 'abort' || decision.state.by !== first.invoke.process) return undefined;
  const read = childrenOf(run.operations, order.request.invoke.op).findLast(
    (one) => /\bdecisions\b/i.test(sqlOf(one)) && succeeded(one),
  );
  if (!read || order.said?.word !== 'refused') return undefined;
  return {
    order,
    explanation: text(
      `While the coordinator was still alive, the standby logged an abort and rolled back ${order.id}. The first logged decision wins, so the coordinator read that abort and reported it instead of committing.`,
      `协调者还活着，备用协调者就记录了回滚决定并回滚了 ${order.id}。先写入日志的决定为准，所以协调者读到该决定后报告回滚，没有提交。`,
    ),
    decisive: decision.state,
    evidence: [pauseDuring(run, order.request), ...invokesOf(recovered), read.invoke, order.request.completion],
  };
};

const idleRecovery: Rule<TwoPhaseRun> = (run, order) => {
  const { prepares, endings } = run.progressOf(order);
  const [[prepare], [ending]] = [prepares, endings];
  const recovery = prepare && recoveryAfter(run, endOf(prepare));
  if (!recovery || !ending || endOf(recovery) > ending.invoke.time) return undefined;
  if (!succeeded(order.request) || childrenOf(run.operations, recovery.invoke.op).length > 0) return undefined;
  return {
    order,
    lucky: true,
    explanation: text(
      "The standby's recovery did nothing, so it could not conflict with the slow coordinator, which finished the order. Had the coordinator crashed instead, the prepared branches would have stayed locked.",
      '备用协调者的恢复流程什么都没做，所以没有与缓慢的协调者冲突，订单由后者完成。如果协调者真的宕机，已准备的分支就会一直持锁。',
    ),
    decisive: recovery.invoke,
    evidence: [...invokesOf([...prepares, ...endings]), pauseDuring(run, order.request)],
  };
};

const vetoed: Rule<TwoPhaseRun> = (run, order) => {
  const { prepares, endings, veto } = run.progressOf(order);
  if (!veto || isPlaced(order)) return undefined;
  const rollbacks = endings.filter(succeeded);
  const sentence =
    rollbacks.length > 0
      ? text(
          'Two-phase commit needs every database to prepare before any commits, so the work prepared elsewhere could still be rolled back.',
          '两阶段提交要求所有库都准备好才能提交，所以其他库已准备的改动仍然可以回滚。',
        )
      : text(
          'No database had committed yet, so the order left no changes.',
          '此时还没有库提交，所以订单没有留下任何改动。',
        );
  return {
    order,
    explanation: joinSentences([describeVeto(order, veto), sentence]),
    decisive: veto.completion,
    evidence: invokesOf([...prepares, ...rollbacks]),
  };
};

const committed: Rule<TwoPhaseRun> = (run, order) => {
  const { prepares, endings } = run.progressOf(order);
  const [first] = endings;
  if (!first || !isPlaced(order)) return undefined;
  if (prepares.filter((one) => succeeded(one) && endOf(one) <= first.invoke.time).length < run.databases.length)
    return undefined;
  const explanation = text(
    `Every database prepared ${order.id} before any of them committed, and all of them then received the commit.`,
    `所有库都先完成了 ${order.id} 的准备，随后都收到了提交命令。`,
  );
  return {
    order,
    explanation,
    decisive: first.invoke,
    evidence: invokesOf([...prepares, ...endings.filter(succeeded)]),
  };
};

/** The rules for a passing run, most informative first. */
export const protections: readonly Rule<TwoPhaseRun>[] = [
  killedConnection,
  recoveredAfterCrash,
  survivedRestart,
  firstDecisionWon,
  idleRecovery,
  vetoed,
  committed,
];
