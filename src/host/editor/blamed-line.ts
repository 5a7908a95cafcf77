/** Which line of the learner's file a verdict blames, and what is said there. Pure; `verdict-diagnostics.ts` gives it to VS Code. */
import { isAbsolute } from 'node:path';
import { mine } from '../../protocol/catalogue.ts';
import type { RunHeader, SourceLine, Verdict } from '../../protocol/history.ts';
import type { Language, Text } from '../../protocol/text.ts';
import { text } from '../../protocol/text.ts';

export interface BlamedLine {
  readonly line: SourceLine;
  /** All that is known: the sentence, and how it came about. */
  readonly message: Text;
  /** A few words, for the end of the line. */
  readonly short: Text;
  /** Where the other operations were done, and by whom. */
  readonly related: readonly { readonly process: string; readonly line: SourceLine }[];
}

/** Characters of what is written behind a line. */
const most = 90;

/** The line that a run on the learner's own file has to answer for; nothing where it held, or where no line is known. */
export function blamedLineOf(header: RunHeader, verdict: Verdict): BlamedLine | undefined {
  const { outcome, sentence, cause, places = [], guilty } = verdict;
  if (header.client !== mine || (outcome !== 'violated' && outcome !== 'aborted')) return undefined;
  const line = verdict.line ?? places.at(-1)?.line;
  // The labs' own code, which a learner may import, is not theirs to mend.
  if (!line || !isAbsolute(line.file)) return undefined;
  const blamed = verdict.line ? guilty : places.at(-1)?.op;
  return {
    line,
    message: cause ? text(`${sentence.en}\n${cause.en}`, `${sentence['zh-cn']}\n${cause['zh-cn']}`) : sentence,
    short: outcome === 'violated' ? shortOf(cause ?? sentence, /: |：|（/) : shortOf(sentence, undefined),
    related: places.filter(({ op, line: { file } }) => op !== blamed && isAbsolute(file)),
  };
}

/** Of a cause the first clause; without the place, which is where it stands, and without the time, which is on the timeline. */
function shortOf(full: Text, clauses: RegExp | undefined): Text {
  const short = (language: Language): string => {
    const here = full[language]
      .replace(/ at [^\s:]+:\d+|（[^（）:]+:\d+）/, '')
      .replace(/ at [\d.]+ (?:ms|s|min)\b|在 [\d.]+ (?:ms|s|min) /, '')
      .replace(/[.。]$/, '');
    const clause = (clauses ? here.split(clauses)[0] : here) ?? here;
    return clause.length > most ? `${clause.slice(0, most - 1).trimEnd()}…` : clause;
  };
  return text(short('en'), short('zh-cn'));
}
