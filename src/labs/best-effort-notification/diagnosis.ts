import { text } from '../../common/text/text.ts';
import {
  type Evidence,
  isMentioned,
  type LabRules,
  mistakeAt,
  type Reaction,
} from '../../engine/diagnosis/evidence.ts';
import { exchangeText, phrase, quote, resultText, taskText } from '../../engine/diagnosis/phrases.ts';
import { hasFailed, isBoundary, isSameRequest, type Task } from '../../engine/diagnosis/trace.ts';

export const rules: LabRules = { late: [unprocessedReaction] };

/** Finds a handler that acknowledged the newest notification without trying to store it. */
function unprocessedReaction(evidence: Evidence): Reaction | undefined {
  if (evidence.verdict.name !== 'services-disagree') return undefined;
  const handlers = evidence.tasks.filter((one) => one.invoke.operation === 'notify' && isMentioned(evidence, one));
  const onlyReads = ({ commands }: Task): boolean =>
    commands.every((one) => isBoundary(one) || (one.sql.verb === 'SELECT' && !hasFailed(one)));
  const versionOf = ({ invoke }: Task): number => Number((invoke.value as { version?: number }).version ?? 0);
  // Ignoring an outdated notification is correct.
  const [task] = handlers.toSorted((a, b) => versionOf(b) - versionOf(a));
  const read = task?.commands.findLast((one) => !isBoundary(one));
  if (!read || task?.completion?.type !== 'ok') return undefined;
  if (!handlers.filter((one) => isSameRequest(one, task)).every(onlyReads)) return undefined;
  return {
    ...mistakeAt(read),
    reaction: phrase(
      '{0} received {1}. After {2}, it wrote nothing and {3}.',
      '{0} 收到了 {1}。{2}，随后它没有写入任何数据，就{3}。',
      taskText(task),
      quote(task.args),
      exchangeText(read),
      resultText(task),
    ),
    advice: text(
      'The sender does not retry an acknowledged notification. Check the condition after this query: apply the notification, or fail so that it is sent again.',
      '通知一旦被确认，发送方就不再重试。请检查这条查询之后的条件：要么处理这条通知，要么报错让它重发。',
    ),
  };
}
