/** Derives a source line and its messages from a verdict. `line-problems.ts` displays them in VS Code. */
import { isAbsolute } from 'node:path';
import { widthOf, wrap } from '../../common/platform/wrap-text.ts';
import type { CitedStatement } from '../../common/protocol/app/evidence.ts';
import { mine } from '../../common/protocol/client-ids.ts';
import type { RunHeader, SourceLine, Verdict } from '../../common/protocol/history.ts';
import { joinTexts, type Language, type Text, text } from '../../common/text/text.ts';
import { framesOf } from '../../common/verdicts/call-stack.ts';
import { diagnosisLines } from '../../common/verdicts/diagnosis.ts';
import { reviewNotice, statementLine } from '../../common/verdicts/finding-text.ts';
import { detailLines, headlineOf } from '../../common/verdicts/headline.ts';

export interface BlamedLine {
  readonly line: SourceLine;
  /** The verdict's headline, its details and its diagnosis. */
  readonly message: Text;
  /** The reason to show at the line. */
  readonly short: Text;
  /** The process and source line of each related operation. */
  readonly related: readonly { readonly process: string; readonly line: SourceLine; readonly label?: Text }[];
}

/** In the font of code lenses, a row of this many characters fits beside the panel in a window 1280 pixels wide. */
const rowWidth = 68;

/**
 * Fits a reason in one row, because code would appear between two rows. A longer reason ends after the last clause that
 * fits, unless that leaves less than half of the row.
 */
export function reasonRow(reason: string): string {
  const whole = reason.replace(/\s+/g, ' ');
  if (widthOf(whole) <= rowWidth) return whole;
  const [start = ''] = wrap(whole, rowWidth - 2);
  const clauses = /^.*(?=,(?: |$)|，)/.exec(start)?.[0] ?? '';
  return `${widthOf(clauses) >= rowWidth / 2 ? clauses : start.trim()} …`;
}

/**
 * Returns the line that caused the learner's code to fail or abort. Returns undefined for other outcomes or if the line
 * is unknown.
 */
export function blamedLineOf(header: Pick<RunHeader, 'client'>, verdict: Verdict): BlamedLine | undefined {
  const { outcome, places = [], guilty, diagnosis, finding } = verdict;
  if (header.client !== mine || (outcome !== 'violated' && outcome !== 'aborted')) return undefined;
  const line = verdict.line ?? places.at(-1)?.line;
  // A relative path refers to built-in lab code, which the learner can import but cannot edit.
  if (!line || !isAbsolute(line.file)) return undefined;
  const blamed = verdict.line ? guilty : places.at(-1)?.op;
  const headline = headlineOf(verdict);
  const statements = finding?.statements ?? [];
  const parts = [
    finding?.proposed && reviewNotice,
    headline,
    ...detailLines(verdict),
    ...statements.map(statementLine),
    ...diagnosisLines(diagnosis),
  ];
  return {
    line,
    message: joinTexts(parts, '\n'),
    short: reasonOf(verdict),
    related: [
      ...places.filter(({ op, line: { file } }) => op !== blamed && isAbsolute(file)),
      ...statements.flatMap(relatedFrames),
    ],
  };
}

function reasonOf(verdict: Verdict): Text {
  const { outcome, name, finding, summary } = verdict;
  // If a summary compares values, its cause tells a story whose first clause does not name the damage.
  const cause = summary?.values?.length && !finding ? undefined : verdict.cause;
  if (outcome !== 'violated') return shortOf(headlineOf(verdict), undefined);
  if (cause || !finding || name !== 'invariant-violated')
    return shortOf(cause ?? headlineOf(verdict), /:,? |\. |[：（。]/);
  const { invariant, proposed } = finding;
  return proposed
    ? text(`To review: "${invariant}"`, `待确认：“${invariant}”`)
    : text(`Violated: "${invariant}"`, `违反了“${invariant}”`);
}

function relatedFrames(statement: CitedStatement): BlamedLine['related'] {
  const frames = framesOf(statement).filter(({ file }) => isAbsolute(file));
  return frames.map(({ file, line, name }, i) => {
    const caller = name
      ? text(`← called from ${name}`, `← 由 ${name} 调用`)
      : text('← called from here', '← 由此处调用');
    return { process: statement.process, line: { file, line }, label: i === 0 ? statementLine(statement) : caller };
  });
}

/**
 * Shortens a message, keeping only the first clause if a separator is given. Removes the source location and time,
 * which the editor and timeline already show, and the package of an exception.
 */
function shortOf(full: Text, clauses: RegExp | undefined): Text {
  const short = (language: Language): string => {
    const here = full[language]
      .replace(/ at [^\s:]+:\d+|（[^（）:]+:\d+）/, '')
      .replace(/ at [\d.]+ (?:ms|s|min)\b|在 [\d.]+ (?:ms|s|min) /, '')
      .replace(/\b(?:[a-z]\w*\.)+(?=\w*(?:Exception|Error)\b)/g, '')
      .replace(/[.。]$/, '');
    return (clauses ? here.split(clauses)[0] : here) ?? here;
  };
  return text(short('en'), short('zh-cn'));
}
