/** Finds the mistakes that make a saga coordinator compensate a step that should have stayed in effect. */

import { isStatement } from '../../common/sql/analyze.ts';
import { text } from '../../common/text/text.ts';
import { resultField } from '../../engine/checkers/core/contract.ts';
import {
  type Evidence,
  type LabRules,
  mentionedIds,
  mistakeAt,
  type Reaction,
} from '../../engine/diagnosis/evidence.ts';
import { commandText, phrase, quote, sentences, taskText } from '../../engine/diagnosis/phrases.ts';
import { type Command, hasFailed, isBoundary, isChange, isQuery } from '../../engine/diagnosis/trace.ts';

export const rules: LabRules = { early: [reversedSagaReaction, earlyStepReaction] };

const followTheLog = text(
  'Another coordinator can decide first. Change the logged state only if it still has the value that you expect, and then follow the stored state.',
  '其他协调者可能先做出决定。请只在日志中的状态仍是预期值时才修改它，然后按日志中的状态执行。',
);
const decideFirst = text(
  'Log the decision to approve before calling `approve`. After that decision, only retry `approve`, and never compensate.',
  '请先把确认订单的决定写入日志，再调用 `approve`。做出这个决定之后，只能重试 `approve`，不能再补偿。',
);

/** Finds a step that others could see, although a later step of its saga could still be refused. */
function earlyStepReaction({ verdict, blamed, index }: Evidence): Reaction | undefined {
  if (!['dirty-read', 'charged-too-early'].includes(verdict.name ?? '') || !blamed) return undefined;
  const refused = blamed.task.commands.find((one) => resultField(one, 'state') === 'refused');
  if (!refused) return undefined;
  const [early, late] = [quote(blamed.name), quote(refused.name)];
  return {
    ...mistakeAt(blamed),
    line: index.callNaming(blamed.service ?? '', blamed.name, blamed.line),
    reaction: phrase(
      '{0} called {1} before it knew the result of {2}. {2} was refused, so {1} had to be compensated.',
      '{0} 还不知道 {2} 的结果，就调用了 {1}。{2} 被拒绝，{1} 只能再补偿。',
      taskText(blamed.task),
      early,
      late,
    ),
    advice: phrase(
      'Run the steps that can be refused first: call {0} only after {1} has succeeded.',
      '请先执行可能被拒绝的步骤：{1} 成功之后再调用 {0}。',
      early,
      late,
    ),
  };
}

/** Finds the later of the two decisions that led to an order being both approved and compensated. */
function reversedSagaReaction(evidence: Evidence): Reaction | undefined {
  const { verdict, blamed } = evidence;
  const [id] = mentionedIds(evidence);
  if (verdict.name !== 'approval-reversed' || !blamed || !id) return undefined;
  const { task } = blamed;
  const earlier = evidence.commands.filter(
    (one) => one.from < blamed.from && JSON.stringify(one.args ?? '').includes(`"${id}"`),
  );
  const approval = earlier.find((one) => one.name === 'approve' && one.handled?.type === 'ok');
  const own = earlier.filter((one) => one.task === task);
  const failure = own.find(hasFailed);
  const write = own.find((one) => isLogWrite(one) && one.from > (failure?.from ?? 0));
  if (write && approval && approval.task !== task) {
    const late = approvalAfter(write, approval, earlier);
    if (late) return late;
  }
  const decision = write ?? blamed;
  const overlooked = earlier.findLast(
    (one) => one.task !== task && isLogWrite(one) && isChange(one) && one.from > task.from && one.from < decision.from,
  );
  return {
    ...mistakeAt(decision),
    reaction: sentences(
      approval && phrase('{0} called `approve` for {1}.', '{0} 为 {1} 调用了 `approve`。', taskText(approval.task), id),
      overlooked &&
        phrase(
          '{0} updated the log while {1} was running.',
          '{1} 执行期间，{0} 更新了日志。',
          taskText(overlooked.task),
          taskText(task),
        ),
      write
        ? phrase(
            '{0} then sent {1} and compensated the order.',
            '随后 {0} 发送了 {1}，并补偿了这笔订单。',
            taskText(task),
            commandText(write),
          )
        : phrase('{0} then compensated the order.', '随后 {0} 补偿了这笔订单。', taskText(task)),
    ),
    advice: overlooked ? followTheLog : decideFirst,
  };
}

/** Returns a reaction if a coordinator went forward although another one had already logged its decision to compensate. */
function approvalAfter(decision: Command, approval: Command, commands: readonly Command[]): Reaction | undefined {
  if (approval.from < decision.from) return undefined;
  const write = commands.findLast((one) => one.task === approval.task && isLogWrite(one) && one.from < approval.from);
  // A write before the decision either was the first decision, or only recorded progress.
  const isLate = write !== undefined && write.from > decision.from;
  if (write && !isLate && write.sql.verb !== 'INSERT') return undefined;
  return {
    ...mistakeAt(isLate ? write : approval),
    reaction: phrase(
      '{0} had already logged its decision to compensate, but {1} still called {2}.',
      '{0} 已经记录了补偿的决定，{1} 却仍然调用了 {2}。',
      taskText(decision.task),
      taskText(approval.task),
      commandText(approval),
    ),
    advice: isLate ? followTheLog : sentences(decideFirst, followTheLog),
  };
}

function isLogWrite(command: Command): boolean {
  return isStatement(command.operation) && !isQuery(command) && !isBoundary(command);
}
