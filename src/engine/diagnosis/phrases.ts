/** The building blocks of a diagnosis in both languages. */

import { rowCountOf } from '../../common/run-model/sql-commands.ts';
import { countsRows } from '../../common/sql/predicates.ts';
import { counted, joinSentences, joinTexts, type Text, text } from '../../common/text/text.ts';
import { isConnectionError } from '../processes/error-advice.ts';
import { type Command, type CommandShape, isBoundary, isQuery, type Task } from './trace.ts';

type Part = Text | string | number;

/** Builds a text from two templates. `{0}`, `{1}` and so on are replaced with the parts in the same language. */
export function phrase(en: string, zh: string, ...parts: readonly Part[]): Text {
  const fill = (template: string, language: keyof Text): string =>
    template.replace(/\{(\d)\}/g, (_, i: string) => {
      const part = parts[Number(i)] ?? '';
      return typeof part === 'object' ? part[language] : String(part);
    });
  return text(fill(en, 'en'), fill(zh, 'zh-cn').replace(/） /g, '）'));
}

export function sentences(...parts: readonly (Text | undefined | false)[]): Text {
  return joinSentences(parts);
}

/** Formats recorded data as one short line of code. JSON that does not fit becomes a list of its first values. */
export function quote(value: unknown, limit = 70): string {
  const line = (typeof value === 'string' && value !== '' ? value : JSON.stringify(value ?? null))
    .replace(/[\s`\p{Cc}]+/gu, ' ')
    // Abbreviate random tokens and hashes.
    .replace(/\b([\da-f]{8})[\da-f-]{24,}/g, '$1…')
    .trim();
  if (line.length <= limit) return `\`${line}\``;
  return `\`${/^[[{]/.test(line) ? firstValues(line, limit) : `${line.slice(0, limit - 1)}…`}\``;
}

/** Reads the text instead of parsing it, because a history may already have cut it short. */
function firstValues(json: string, limit: number): string {
  const values = [...json.replaceAll('\\', '').matchAll(/(?:"(\w+)": ?)?("[^"{[]*"|-?[\w.]+)(?=[,\]}])/g)].map(
    ([, name, value = '']) => (name ? `${name}: ${value}` : value),
  );
  const shown = values.filter((_, i) => values.slice(0, i + 1).join(', ').length <= limit);
  return [...shown, ...(shown.length < values.length || !/[\]}]$/.test(json) ? ['…'] : [])].join(', ');
}

export function commandText({ name, line }: Pick<CommandShape, 'name' | 'line'>): Text {
  return line
    ? phrase('{0} (line {1})', '{0}（第 {1} 行）', quote(name), line.line)
    : phrase('{0}', '{0}', quote(name));
}

export function taskText({ invoke }: Task): Text {
  return phrase("{0}'s {1}", '{0} 的 {1}', invoke.process, quote(invoke.operation));
}

/** Describes a command's response as a predicate, such as 'returned `null`'. */
export function responseText(command: Command): Text {
  const { completion, sql, outcome } = command;
  if (!completion) return text('got no response', '没有收到响应');
  const { type, value, error = '' } = completion;
  if (type !== 'ok') {
    // Show a server's own error, because the code may branch on it.
    return isConnectionError(error) && !/terminating/.test(error)
      ? text('failed with a connection error', '因连接错误而失败')
      : phrase('failed with {0}', '报错 {0}', quote(error, 90));
  }
  const count = rowCountOf(command);
  if (count === undefined ? value == null && outcome === 'ok' : !countsRows(sql)) return text('succeeded', '执行成功');
  if (count === undefined) return phrase('returned {0}', '返回了 {0}', quote(value));
  const [row] = (value as { rows?: unknown[] }).rows ?? [];
  if (count === 1 && row && row !== '{}') return phrase('returned {0}', '返回了 {0}', quote(row));
  return isQuery(command)
    ? text(`found ${counted(count, 'row')}`, `查到 ${count} 行`)
    : text(`changed ${counted(count, 'row')}`, `修改了 ${count} 行`);
}

/** Describes a command and its response as a clause. */
export function exchangeText(command: Command): Text {
  return phrase('{0} {1}', '{0} {1}', commandText(command), responseText(command));
}

/** Describes how an operation ended, as a predicate. */
export function resultText({ completion }: Task): Text {
  if (!completion) return text('was still running when the run ended', '直到运行结束仍未返回');
  if (completion.type === 'info') return text('ended with an error', '以错误结束');
  if (completion.type === 'fail') return text('reported failure', '报告失败');
  if (completion.fence) {
    const en = 'returned fencing token {0}';
    return phrase(en, '返回了令牌 {0}', completion.fence);
  }
  return completion.value == null
    ? text('returned normally', '正常返回')
    : phrase('returned {0}', '返回了 {0}', quote(completion.value));
}

/** Lists distinct items. A long list keeps its beginning and its last item. */
export function listOf(items: readonly Text[], limit = 4): Text {
  const all = [...new Map(items.map((item) => [item.en, item])).values()];
  const shown = all.length > limit ? [...all.slice(0, limit - 1), text('…', '……'), ...all.slice(-1)] : all;
  return joinTexts(shown, ', ', '、');
}

/** Describes the commands that an operation sent and how it ended, as a predicate. */
export function activityText(task: Task, commands: readonly Command[] = task.commands): Text {
  const shown = commands.filter((command) => !isBoundary(command) || command.name === 'ROLLBACK');
  if (commands.length === 0) return resultText(task);
  const list = listOf((shown.length > 0 ? shown : commands).map(commandText));
  return phrase('sent {0} and {1}', '发送了 {0}，{1}', list, resultText(task));
}
