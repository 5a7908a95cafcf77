import { endOf } from '../../common/run-model/operations.ts';
import { text } from '../../common/text/text.ts';
import type { Evidence, LabRules, Reaction } from '../../engine/diagnosis/evidence.ts';
import { phrase, taskText } from '../../engine/diagnosis/phrases.ts';

export const rules: LabRules = { early: [suspendedReaction] };

/** No command is at fault if a holder works on while suspended, so this points to where it listens to the session. */
function suspendedReaction({ verdict, cited: [task], index }: Evidence): Reaction | undefined {
  if (verdict.name !== 'worked-while-suspended' || !task) return undefined;
  const definition = index.definitionOf(task.name);
  return {
    reaction: phrase(
      'The lock from {0} did not signal `lost` when the session was suspended.',
      '会话进入 suspended 时，{0} 返回的锁没有触发 `lost`。',
      taskText(task),
    ),
    advice: text(
      'Listen for session state changes, and handle a suspended session as well as an expired one.',
      '请监听会话状态的变化，除了会话过期，还要处理 suspended 状态。',
    ),
    task,
    line: index.nextMatch(definition, /\b(?:on_?state|add_?listener)\(/i) ?? definition,
    time: endOf(task),
    isMistake: true,
    isOrigin: true,
  };
}
