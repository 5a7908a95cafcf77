/** Formats everything that the history records about a command, without abbreviating it. */

import { fieldOf } from '../../src/common/run-model/json-rows.ts';
import type { RunOperation } from '../../src/common/run-model/model-types.ts';
import { analyzeCommand, isStatement } from '../../src/common/sql/analyze.ts';
import { countsRows } from '../../src/common/sql/predicates.ts';
import { commandName, replyState, sourceLineText } from '../model/format.ts';
import { httpCallOf } from '../model/http-calls.ts';
import { recordedValue } from '../model/money.ts';

export interface CommandDetails {
  /** The outcome, or 'refused' if a service replied that it would not perform the request. */
  readonly status: RunOperation['outcome'] | 'refused';
  readonly statement: string;
  readonly parameters: string;
  /** The reply or the error message. For a SQL statement, the recorded rows. */
  readonly reply: string;
  /** The number of rows that a SQL statement returned or changed. */
  readonly rowCount: number | undefined;
  /** The lowercase text that the filter searches. */
  readonly searchText: string;
}

const cache = new WeakMap<
  RunOperation,
  { readonly outcome: RunOperation['outcome']; readonly details: CommandDetails }
>();

/** Returns the same object until the command completes. */
export function detailsOf(command: RunOperation): CommandDetails {
  const { outcome, process, service, line } = command;
  const cached = cache.get(command);
  if (cached?.outcome === outcome) return cached.details;
  const { statement, parameters } = requestOf(command);
  const { reply, rowCount } = replyOf(command);
  const code = httpCallOf(command) ? Number(fieldOf(command.reply, 'status')) : 0;
  const status = code >= 500 ? 'fail' : code >= 400 || replyState(command) === 'refused' ? 'refused' : outcome;
  const idempotencyKey = httpCallOf(command)?.idempotencyKey;
  const searchText = [
    process,
    service,
    statement,
    parameters,
    ...(idempotencyKey ? [idempotencyKey] : []),
    reply,
    line && sourceLineText(line),
  ]
    .join(' ')
    .toLowerCase();
  const details: CommandDetails = { status, statement, parameters, reply, rowCount, searchText };
  cache.set(command, { outcome, details });
  return details;
}

function requestOf(command: RunOperation): Pick<CommandDetails, 'statement' | 'parameters'> {
  const { name, args } = command;
  const call = httpCallOf(command);
  if (call) return { statement: call.requestLine, parameters: call.body === '' ? '' : plain(call.body) };
  if (!Array.isArray(args) || name.startsWith('call ')) {
    return { statement: commandName(name), parameters: args === null ? '' : json(args) };
  }
  const [first, ...rest]: unknown[] = args;
  if (isStatement(name) && typeof first === 'string') {
    const prefix = name.startsWith('postgres.') ? '$' : '?';
    const parameters = rest.flat().map((value, i) => `${prefix}${i + 1} = ${json(value)}`);
    return { statement: first.trim(), parameters: parameters.join(', ') };
  }
  if (name === 'redis.eval' && typeof first === 'string') {
    return { statement: `EVAL ${first.trim()}`, parameters: rest.map(argument).join(' ') };
  }
  return { statement: [commandName(name), ...args.map(argument)].join(' '), parameters: '' };
}

function replyOf({ name, reply, error, invoke }: RunOperation): { reply: string; rowCount?: number } {
  if (error !== undefined) return { reply: error };
  if (reply === null && name.startsWith('redis.')) return { reply: 'nil' };
  const { rowCount, rows } = (reply ?? {}) as { rowCount?: unknown; rows?: unknown };
  if (!isStatement(name) || typeof rowCount !== 'number' || !Array.isArray(rows)) return { reply: plain(reply) };
  // A count of zero would suggest that a statement such as COMMIT had no effect.
  if (rowCount === 0 && !analyzeCommand(invoke).statements.some(countsRows)) return { reply: '' };
  // The history records only the first few rows.
  const omitted = rows.length > 0 && rows.length < rowCount ? ['…'] : [];
  return { reply: [...rows.map(plain), ...omitted].join('\n'), rowCount };
}

/** Quotes an argument if its boundaries would otherwise be unclear. */
function argument(value: unknown): string {
  return typeof value === 'string' && /^\S+$/.test(value) ? value : json(value);
}

function plain(value: unknown): string {
  return typeof value === 'string' && value !== '' ? value : json(value);
}

function json(value: unknown): string {
  return JSON.stringify(recordedValue(value)) ?? '';
}
