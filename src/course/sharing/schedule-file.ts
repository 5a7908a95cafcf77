/** Reads and writes saved schedules. */
import * as v from 'valibot';
import { streamHistoryOrPage } from '../../common/history/detect-format.ts';
import { type JsonError, parseJson, schemaError } from '../../common/history/json-errors.ts';
import { positionOf, repeatedKeys } from '../../common/history/json-position.ts';
import { fileTooLarge, maxBytes } from '../../common/platform/files/size-limits.ts';
import { decodeSource, decodeText } from '../../common/platform/files/text-encoding.ts';
import { replaceFile } from '../../common/platform/files/write-atomically.ts';
import { maxMoves, moveKinds } from '../../common/protocol/step/moves.ts';
import { type SavedSchedule, savedSchedule, scheduleOf } from '../../common/protocol/step/schedule.ts';
import { errorMessage, HumanError } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import { readShared } from './read-run-page.ts';

/**
 * Reads a schedule file, or a page that was shared from step mode.
 * @throws HumanError 'no-schedule' if the file is a history or another page
 * @throws HumanError 'no-file', 'bad-schedule', 'file-too-large' or 'not-unicode'
 */
export async function readSchedule(file: string): Promise<SavedSchedule> {
  const bytes = await readUnlessRun(file);
  if (bytes) return parseSchedule(decodeText(bytes, file), file);
  const shared = await readShared(file);
  const parsed = shared?.step && v.safeParse(savedSchedule, scheduleOf(shared.lab.id, shared.step));
  if (parsed?.success) return parsed.output;
  throw new HumanError(
    'no-schedule',
    text(`${file} contains no schedule.`, `${file} 中没有调度。`),
    text('Choose a file that was saved or shared from step mode.', '请选择在单步模式中保存或分享的文件。'),
  );
}

/** Returns undefined for a history or a page. */
async function readUnlessRun(file: string): Promise<Buffer | undefined> {
  let bytes = Buffer.alloc(0);
  try {
    for await (const chunk of streamHistoryOrPage(file)) {
      if (typeof chunk === 'string') return undefined;
      if (bytes.length === 0 && /^[^[]*"type"\s*:\s*"run"/.test(decodeSource(chunk))) return undefined;
      bytes = Buffer.concat([bytes, chunk]);
      if (bytes.length > maxBytes.lab) throw fileTooLarge(file, maxBytes.lab);
    }
    return bytes;
  } catch (cause) {
    if (cause instanceof HumanError) throw cause;
    const why = errorMessage(cause);
    const next = text('Check the path.', '请检查路径。');
    throw new HumanError('no-file', text(`Cannot read ${file}: ${why}.`, `无法读取 ${file}：${why}。`), next, {
      cause,
    });
  }
}

/** @throws HumanError 'bad-schedule', with the line and column */
export function parseSchedule(json: string, file: string): SavedSchedule {
  const reject = ({ offset, expected }: JsonError, next?: Text): never => {
    const { line, column } = positionOf(json, offset);
    const at = `${file}:${line}:${column}`;
    throw new HumanError(
      'bad-schedule',
      text(`${at}: ${expected.en}.`, `${at}：${expected['zh-cn']}。`),
      next ?? text('Correct the file, or save the schedule again.', '请修正该文件，或重新保存调度。'),
    );
  };
  const { value, flaw } = parseJson(json, text('unexpected end of file', '文件到此中断'));
  if (flaw) reject(flaw);
  for (const { path, offset } of repeatedKeys(json))
    reject({ offset, expected: text(`"${path.join('.')}" appears twice`, `"${path.join('.')}" 出现了两次`) });
  const parsed = v.safeParse(savedSchedule, value, { abortEarly: true });
  if (parsed.success) return parsed.output;
  const [issue] = parsed.issues;
  const { offset, expected } = schemaError(json, issue, text('the file', '文件'));
  const field = v.getDotPath(issue);
  if (field === 'format' && typeof issue.input === 'number' && issue.input > 1) {
    const newer = text('the schedule has a newer format', '该调度使用了更新的格式');
    reject({ offset, expected: newer }, text('Update Distributed Lab.', '请升级 Distributed Lab。'));
  }
  if (issue.type === 'check') reject({ offset, expected: notAMove(String(issue.input)) }, moveSyntax);
  if (issue.type === 'regex')
    reject({
      offset,
      expected: text(`"${field}" must be an ID, not a path or a command`, `"${field}" 应为 ID，不能是路径或命令`),
    });
  return reject({ offset, expected: field === 'moves' && issue.type === 'max_length' ? tooManyMoves : expected });
}

export const notAMove = (written: string): Text =>
  text(`${JSON.stringify(written)} is not a move`, `${JSON.stringify(written)} 不是合法的一步`);

export const tooManyMoves: Text = text(
  `a schedule can have at most ${maxMoves} moves`,
  `一个调度最多只能有 ${maxMoves} 步`,
);

export const moveSyntax: Text = text(
  `Write a kind and a target, such as "run A>redis". The kinds are ${moveKinds.join(', ')}.`,
  `请写出类型和目标，例如 "run A>redis"。类型有 ${moveKinds.join('、')}。`,
);

/**
 * Writes a schedule, replacing any existing file.
 * @throws HumanError 'schedule-unwritable'
 */
export async function writeSchedule(file: string, schedule: SavedSchedule): Promise<void> {
  try {
    await replaceFile(file, `${JSON.stringify(schedule, null, 2)}\n`);
  } catch (cause) {
    const why = errorMessage(cause);
    throw new HumanError(
      'schedule-unwritable',
      text(`Cannot write the schedule to ${file}: ${why}.`, `无法写入调度文件 ${file}：${why}。`),
      text('Choose another location.', '请换一个位置。'),
      { cause },
    );
  }
}
