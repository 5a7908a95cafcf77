/** Explains violations in which a client mistook a negative response for success. */

import type { Invoke } from '../../../common/protocol/history.ts';
import { lastCommandOf, type Operations } from '../../../common/run-model/operations.ts';
import { serverName } from '../../../common/servers/server-kinds.ts';
import { text } from '../../../common/text/text.ts';
import { commandPhrase } from '../../../common/verdicts/display-names.ts';
import { blame, type Explanation } from './blame.ts';

/**
 * Attributes a violation to an operation's last command. A cause is reported in two cases: the server refused that
 * command, or the operation sent no commands at all.
 */
export function explainResponse(operations: Operations, op: number): Partial<Explanation> {
  const last = lastCommandOf(operations, op);
  const blamed = blame(operations, last);
  const command = operations.get(last);
  if (!command) return blamed;
  const { process, operation, service = '' } = command.invoke;
  if (last === op) {
    const cause = text(
      `${process}'s ${operation} sent no commands to any server.`,
      `${process} 的 ${operation} 没有向任何服务器发出命令。`,
    );
    return { cause, ...blamed };
  }
  const refusal = command.completion?.type === 'ok' ? refusalIn(command.completion.value) : undefined;
  if (refusal === undefined) return blamed;
  const [name, phrase] = [serverName(service), commandPhrase(command.invoke)];
  const cause = text(
    `${name} returned ${refusal} for ${process}'s ${phrase}.`,
    `${name} 对 ${process} 的 ${phrase} 返回的是 ${refusal}。`,
  );
  return { cause, ...blamed };
}

/** Explains an `acquire` call that reported success although no server showed its client as the owner. */
export function explainUngrantedAcquire(operations: Operations, { op, process }: Invoke): Explanation {
  const { cause: response, ...blamed } = explainResponse(operations, op);
  const cause = response
    ? text(
        `${process} never actually acquired the lock: ${response.en}`,
        `${process} 从未拿到过锁：${response['zh-cn']}`,
      )
    : text(
        `${process}'s acquire returned although no server showed ${process} as the owner.`,
        `没有服务器显示 ${process} 是持有者，${process} 的 acquire 却返回了成功。`,
      );
  return { cause, ...blamed };
}

/** Formats a response that indicates the command had no effect. Returns undefined for any other response. */
function refusalIn(reply: unknown): string | undefined {
  if (reply === null) return 'nil';
  if (reply === 0 || reply === false) return String(reply);
  return (reply as { rowCount?: unknown } | undefined)?.rowCount === 0 ? 'rowCount 0' : undefined;
}
