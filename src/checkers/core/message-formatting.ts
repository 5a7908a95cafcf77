/** Words that several verdicts share, in both languages. */
import { isStatement, verbOf } from '../../protocol/command-classification.ts';
import type { Invoke } from '../../protocol/history.ts';
import { type Text, text } from '../../protocol/text.ts';

/** How people call a command: 'redis.del' is DEL; an operation of a client stays as it is. */
export function commandName(operation: string): string {
  return operation.includes('.') ? operation.slice(operation.lastIndexOf('.') + 1).toUpperCase() : operation;
}

/** How people call a command with what it does: a statement of SQL by its verb, 'COMMIT PREPARED'. */
export function commandPhrase({ operation, value }: Pick<Invoke, 'operation' | 'value'>): string {
  const [statement] = Array.isArray(value) ? value : [];
  if (!isStatement(operation) || typeof statement !== 'string') return commandName(operation);
  return verbOf(statement);
}

/** 'orders, inventory and accounts' */
export function formatList(names: readonly string[]): Text {
  const [last = '', ...others] = names.toReversed();
  if (others.length === 0) return text(last, last);
  const before = others.toReversed();
  return text(`${before.join(', ')} and ${last}`, `${before.join('、')} 和 ${last}`);
}

export function joinSentences(sentences: readonly Text[]): Text {
  return text(sentences.map(({ en }) => en).join(' '), sentences.map((one) => one['zh-cn']).join(''));
}
