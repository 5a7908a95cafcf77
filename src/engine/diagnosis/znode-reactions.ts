/** Finds mistakes in how a lock client handles ephemeral znodes. */

import type { ServerState } from '../../common/protocol/history.ts';
import { isZnodeCommand } from '../../common/run-model/command-classification.ts';
import { text } from '../../common/text/text.ts';
import { type Evidence, mistakeAt, type Reaction } from './evidence.ts';
import { commandText, phrase, taskText } from './phrases.ts';
import { hasFailed } from './trace.ts';

function queuedAt({ run }: Evidence, time: number): ServerState[] {
  const states = run.states.filter((one) => one.queue && one.time <= time);
  return [...new Map(states.map((one) => [one.key, one])).values()].filter(({ owner }) => owner !== null);
}

export function foreignDeleteReaction(evidence: Evidence): Reaction | undefined {
  for (const command of evidence.commands) {
    const { operation, key, process, time } = command.invoke;
    const deletes = isZnodeCommand(operation) && operation.endsWith('.delete');
    if (!deletes || command.completion?.type !== 'ok' || time > evidence.end) continue;
    const owner = queuedAt(evidence, time).find((one) => one.key === key)?.owner;
    if (!owner || owner === process) continue;
    return {
      ...mistakeAt(command),
      reaction: phrase(
        'In {0}, {1} deleted a znode that belonged to {2}.',
        '在 {0} 中，{1} 删除了属于 {2} 的节点。',
        taskText(command.task),
        commandText(command),
        owner,
      ),
      advice: text(
        'Delete only the znode that this client created. The server deletes the others when their sessions end.',
        '只删除本客户端创建的节点。其他节点会在各自的会话结束时由服务器删除。',
      ),
    };
  }
  return undefined;
}

export function queuedTwiceReaction(evidence: Evidence): Reaction | undefined {
  const [task] = evidence.cited;
  if (!task || task.completion) return undefined;
  const own = queuedAt(evidence, evidence.end).filter(({ owner }) => owner === task.process);
  const command = task.commands.findLast((one) => one.name === 'CREATE' && !hasFailed(one));
  if (!command || own.length < 2 || own.some(({ time }) => time < task.from)) return undefined;
  return {
    ...mistakeAt(command),
    reaction: phrase(
      '{0} joined the queue again with {1}, while its earlier znode was still there.',
      '{0} 用 {1} 再次排队，而它先前的节点还在队列里。',
      taskText(task),
      commandText(command),
    ),
    advice: text(
      'Keep the same ID in the znode name for all attempts in a session, and look for that znode before creating another.',
      '同一会话内的各次尝试要在节点名中使用同一个 ID，创建新节点之前先查找已有的节点。',
    ),
  };
}
