/** Runs a SQL file, and the files that it includes. */
import { existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { unlessAborted } from '../../common/platform/timeouts.ts';
import { analyzeStart } from '../../common/sql/predicates.ts';
import type { ScriptStatement } from '../../common/sql/script.ts';
import { errorMessage } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import { readScript } from './read-script.ts';
import { ScriptError, type ScriptOptions, type ScriptSession } from './session.ts';

const maxDepth = 16;
const batchLimits = { statements: 200, statementLength: 10_000 } as const;
const include = /^(source|\\\.|\\ir?|\\include(?:_relative)?)\s+(['"]?)(.+?)\2[;\s]*$/i;
const copyFromFile = /^(\\copy\s.+?\bfrom)\s+(?!program\b)(?:'([^']+)'|([^\s;]+))(.*)/is;

export interface LoadOptions extends ScriptOptions {
  /** The folder that paths are relative to. */
  readonly root: string;
  readonly signal: AbortSignal;
  /** Called before each statement. */
  progress(file: string, line: number, lines: number): void;
}

function countLines(bytes: Buffer): number {
  let lines = 1;
  for (let at = bytes.indexOf(10); at !== -1; at = bytes.indexOf(10, at + 1)) lines++;
  return lines;
}

/**
 * Returns the database that the script switched to last, if any.
 * @throws ScriptError, or the signal's reason.
 */
export async function loadScript(
  open: (options: ScriptOptions) => Promise<ScriptSession>,
  first: string,
  { root, signal, isLate, progress, note }: LoadOptions,
): Promise<string | undefined> {
  let place: { readonly file: string; readonly line: number } | undefined;
  const located = (message: Text): Text =>
    text(`${place?.file}:${place?.line}: ${message.en}`, `${place?.file}:${place?.line}：${message['zh-cn']}`);
  const session = await open({ isLate, note: (message) => note(located(message)) });

  /** The clients resolve a path from their working directory, which is usually the project's or the script's folder. */
  const locate = (name: string, from: string): string =>
    existsSync(resolve(root, name)) ? name : join(dirname(from), name);

  async function withRows(statement: ScriptStatement, from: string): Promise<ScriptStatement> {
    const [, start, quoted, bare = '', options] = (!statement.rows && copyFromFile.exec(statement.sql)) || [];
    if (!start) return statement;
    const file = locate(quoted ?? bare, from);
    const content = new TextDecoder('utf-8', { fatal: true }).decode(await readScript(resolve(root, file), file));
    return { ...statement, sql: `${start} stdin${options}`, rows: { text: content, line: 0, isTerminated: true } };
  }

  async function load(file: string, depth: number): Promise<void> {
    if (depth > maxDepth) throw new ScriptError('other', text('the files include each other', '文件相互包含'));
    const bytes = await readScript(resolve(root, file), file);
    const lines = countLines(bytes);
    place = { file, line: 1 };
    const statements = await session.read(bytes);
    const reach = ({ line }: ScriptStatement): void => {
      place = { file, line };
      progress(file, line, lines);
      signal.throwIfAborted();
    };
    const waiting: ScriptStatement[] = [];
    const flush = async (): Promise<void> => {
      const inserts = waiting.splice(0);
      if (inserts.length > 1 && (await session.runBatch(inserts))) return;
      for (const insert of inserts) {
        reach(insert);
        await session.run(insert, [].values());
      }
    };
    for (const statement of statements) {
      const canWait =
        analyzeStart(statement.sql).verb === 'INSERT' && statement.sql.length < batchLimits.statementLength;
      if (!canWait || waiting.length === batchLimits.statements) await flush();
      reach(statement);
      if (canWait) {
        waiting.push(statement);
        continue;
      }
      if (/^\\q(uit)?$/.test(statement.head)) return;
      const [, command = '', , name] = (statement.isCommand && include.exec(statement.sql)) || [];
      if (!name) await session.run(await withRows(statement, file), statements);
      else await load(/ir|relative/.test(command) ? join(dirname(file), name) : locate(name, file), depth + 1);
    }
    await flush();
  }

  try {
    return await unlessAborted(
      signal,
      load(first, 0).then(() => session.finish()),
    );
  } catch (error) {
    signal.throwIfAborted();
    const failure = error instanceof ScriptError ? error : new ScriptError('other', errorMessage(error));
    failure.file = place?.file;
    failure.line ??= place?.line;
    throw failure;
  } finally {
    await session.close();
  }
}
