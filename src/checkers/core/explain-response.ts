/** What a server had answered to an operation of which its client made more: the mistake is where it took a no for a yes. */

import { serverName } from '../../protocol/server-kinds.ts';
import { text } from '../../protocol/text.ts';
import { blame, type Explanation } from './blame.ts';
import { commandPhrase } from './message-formatting.ts';
import { lastCommandOf, type Operations } from './operations.ts';

/** Says what the last command of an operation was answered, where that was a no, or that there was none; and blames it. */
export function explainResponse(operations: Operations, op: number): Partial<Explanation> {
  const last = lastCommandOf(operations, op);
  const blamed = blame(operations, last);
  const command = operations.get(last);
  if (!command) return blamed;
  const { process, operation, service = '' } = command.invoke;
  if (last === op) {
    const cause = text(
      `${process}'s ${operation} sent nothing to any server.`,
      `${process} 的 ${operation} 没有向任何服务器发出命令。`,
    );
    return { cause, ...blamed };
  }
  const no = command.completion?.type === 'ok' ? refusalIn(command.completion.value) : undefined;
  if (no === undefined) return blamed;
  const [name, phrase] = [serverName(service), commandPhrase(command.invoke)];
  const cause = text(
    `${name} had answered ${process}'s ${phrase} with ${no}.`,
    `${name} 对 ${process} 的 ${phrase} 回复的是 ${no}。`,
  );
  return { cause, ...blamed };
}

/** A reply that says that nothing was done, as people write it. */
function refusalIn(reply: unknown): string | undefined {
  if (reply === null) return 'nil';
  if (reply === 0 || reply === false) return String(reply);
  return (reply as { rowCount?: unknown } | undefined)?.rowCount === 0 ? 'rowCount 0' : undefined;
}
