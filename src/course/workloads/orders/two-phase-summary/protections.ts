/** Explains what kept the two-phase commits of a passing run atomic. */

import { endOf, type Operation, succeeded } from '../../../../common/run-model/operations.ts';
import { analyzeCommand } from '../../../../common/sql/analyze.ts';
import { mentionsTable } from '../../../../common/sql/predicates.ts';
import { text } from '../../../../common/text/text.ts';
import { isUnknownXid } from '../../../../engine/checkers/transactions/recovery-passes.ts';
import { faultsDuring, isPlaced, recoveryAfter } from '../summary/order-run.ts';
import { type BranchCommand, describeCrash, describeVeto, isKill, type TwoPhaseRule } from './two-phase-run.ts';

const isRecovered = (command: BranchCommand): boolean => command.recovery !== undefined && succeeded(command);

const usesLog = ({ invoke }: Operation): boolean => mentionsTable(analyzeCommand(invoke), 'decisions');

/** Returns whether a command only lists or resolves prepared transactions. */
const handlesBranches = ({ invoke }: Operation): boolean =>
  analyzeCommand(invoke).words.some((word) => word === 'XA' || word.includes('PREPARED'));

const killedConnection: TwoPhaseRule = ({ model }, { endings, blocked, decision, pause, crash, request }) => {
  const ending = endings.findLast(isRecovered);
  if (!ending?.recovery || !pause || !decision || crash) return undefined;
  const { service } = ending.invoke;
  const kill = model
    .childrenOf(ending.recovery)
    .find((one) => one.service === service && isKill(one) && succeeded(one));
  if (!kill || kill.invoke.time > endOf(request)) return undefined;
  const refused = endings.find((one) => one.service === service && isUnknownXid(one));
  return {
    reason: text(
      `The coordinator hung, and its open connection still owned a prepared branch. The standby closed that connection with \`KILL\`, so its \`${ending.verb}\` could apply the logged decision and release the row locks.`,
      `协调者卡住，它的连接仍占着已准备的分支。备用协调者用 \`KILL\` 关闭该连接，\`${ending.verb}\` 才得以执行日志中的决定并释放行锁。`,
    ),
    decisive: kill,
    evidence: [pause, blocked?.event, decision.state, refused?.completion, ending],
  };
};

const recoveredAfterCrash: TwoPhaseRule = (run, order) => {
  const { prepares, endings, blocked, decision, crash } = order;
  const recovered = endings.filter(isRecovered);
  const ending = recovered.find(({ invoke }) => invoke.service === blocked?.service) ?? recovered[0];
  if (!crash || !ending?.recovery) return undefined;
  const statements = run.model.childrenOf(ending.recovery);
  const usedLog = statements.some(usesLog);
  const guessed = !usedLog && statements.every(handlesBranches);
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
  const before = isCommit ? [decision?.state, endings[0]?.invoke] : prepares;
  return {
    lucky: guessed,
    reason: [describeCrash(order), guessed ? guess : logged],
    decisive: isCommit && usedLog ? decision?.state : ending,
    evidence: [...before, crash, blocked?.event, ...recovered],
  };
};

const survivedRestart: TwoPhaseRule = (run, { prepares, endings, blocked, decision, request, databases }) => {
  const crash = faultsDuring(run, request).find(
    ({ fault, target }) => ['kill', 'restart'].includes(fault) && databases.includes(target),
  );
  if (!crash || !decision) return undefined;
  const prepare = prepares.find((one) => one.service === crash.target && endOf(one) < crash.time);
  const attempts = endings.filter(({ invoke }) => invoke.service === crash.target && invoke.time > crash.time);
  const ending = attempts.find(succeeded);
  if (!prepare || !ending) return undefined;
  const actor = ending.recovery ? text('Recovery', '恢复流程') : text('The coordinator', '协调者');
  return {
    reason: text(
      `The ${crash.target} database restarted after it had prepared, but a prepared branch is durable and keeps its locks. ${actor.en} then applied the logged decision with \`${ending.verb}\`.`,
      `${crash.target} 库在准备之后重启，但已准备的分支是持久的，锁也还在。${actor['zh-cn']}随后用 \`${ending.verb}\` 执行了日志中的决定。`,
    ),
    decisive: ending,
    evidence: [prepare, crash, blocked?.event, decision.state, attempts[0]?.completion],
  };
};

const firstDecisionWon: TwoPhaseRule = (run, { endings, decision, veto, request, said, id, pause }) => {
  const recovered = endings.filter(isRecovered);
  const [first] = recovered;
  if (!first || veto || decision?.outcome !== 'abort' || decision.state.by !== first.invoke.process) return undefined;
  const read = run.model.childrenOf(request).findLast((one) => usesLog(one) && succeeded(one));
  if (!read || said?.word !== 'refused') return undefined;
  return {
    reason: text(
      `While the coordinator was still alive, the standby logged an abort and rolled back ${id}. The first logged decision wins, so the coordinator read that abort and reported it instead of committing.`,
      `协调者还活着，备用协调者就记录了回滚决定并回滚了 ${id}。先写入日志的决定为准，所以协调者读到该决定后报告回滚，没有提交。`,
    ),
    decisive: decision.state,
    evidence: [pause, ...recovered, read, request.completion],
  };
};

const idleRecovery: TwoPhaseRule = (run, { prepares, endings, request, pause }) => {
  const [[prepare], [ending]] = [prepares, endings];
  const recovery = prepare && recoveryAfter(run, endOf(prepare));
  if (!recovery || !ending || endOf(recovery) > ending.invoke.time) return undefined;
  if (!succeeded(request) || run.model.childrenOf(recovery).length > 0) return undefined;
  return {
    lucky: true,
    reason: text(
      "The standby's recovery did nothing, so it could not conflict with the slow coordinator, which finished the order. Had the coordinator crashed instead, the prepared branches would have stayed locked.",
      '备用协调者的恢复流程什么都没做，所以没有与缓慢的协调者冲突，订单由后者完成。如果协调者真的宕机，已准备的分支就会一直持锁。',
    ),
    decisive: recovery,
    evidence: [...prepares, ...endings, pause],
  };
};

const vetoed: TwoPhaseRule = (_, order) => {
  const { prepares, endings, veto } = order;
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
    reason: [describeVeto(order, veto), sentence],
    decisive: veto.completion,
    evidence: [...prepares, ...rollbacks],
  };
};

const committed: TwoPhaseRule = (_, order) => {
  const { prepares, endings } = order;
  const [first] = endings;
  if (!first || !isPlaced(order)) return undefined;
  if (prepares.filter((one) => succeeded(one) && endOf(one) <= first.invoke.time).length < order.databases.length)
    return undefined;
  const reason = text(
    `Every database prepared ${order.id} before any of them committed, and all of them then received the commit.`,
    `所有库都先完成了 ${order.id} 的准备，随后都收到了提交命令。`,
  );
  return { reason, decisive: first, evidence: [...prepares, ...endings.filter(succeeded)] };
};

/** The rules for a passing run, most informative first. */
export const protections: readonly TwoPhaseRule[] = [
  killedConnection,
  recoveredAfterCrash,
  survivedRestart,
  firstDecisionWon,
  idleRecovery,
  vetoed,
  committed,
];
