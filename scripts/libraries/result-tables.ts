/** Formats the results of third-party libraries as tables for docs/reference/libraries.md and its Chinese translation. */

import { verdictSigns } from '../../src/cli/output/verdict.ts';
import type { Verdict } from '../../src/common/protocol/history.ts';
import { countOutcomes } from '../../src/common/protocol/injection-results.ts';
import { type SearchResult, solvesExercise } from '../../src/common/protocol/search-result.ts';
import { type Language, type Text, text } from '../../src/common/text/text.ts';
import { replaceSection, table, updateFile } from '../generate/generated-sections.ts';

/** One library's result in one scene. */
export interface Cell extends Pick<Verdict, 'outcome'> {
  /** Number of runs that had this outcome, which is the worst outcome observed. */
  readonly alike: number;
  readonly runs: number;
}

export interface Result {
  readonly title: string;
  readonly version: string;
  /** Results keyed by scene ID. */
  readonly scenes: Readonly<Record<string, Cell>>;
  readonly search: SearchResult;
}

type Titles = readonly { readonly id: string; readonly title: Text }[];

/** Writes a lab's table to its generated section in both pages. */
export function writeTables(lab: string, titles: Titles, results: readonly Result[]): void {
  updateFile('docs/reference/libraries.md', (page) => replaceSection(page, lab, tableOf(results, titles, 'en')));
  updateFile('docs/reference/libraries.zh-cn.md', (page) =>
    replaceSection(page, lab, tableOf(results, titles, 'zh-cn')),
  );
}

function tableOf(results: readonly Result[], titles: Titles, language: Language): string {
  const rows = results.map(({ title, version, scenes: cells, search }) => [
    title,
    version,
    ...titles.map(({ id }) => countOf(cells[id])),
    searchCell(search, language),
  ]);
  const head = [
    text('Library', '库'),
    text('Version', '版本'),
    ...titles.map(({ title }) => title),
    text('Fault search', '故障搜索'),
  ];
  return table(
    head.map((title) => title[language]),
    rows,
  );
}

/** Formats an outcome and its frequency, such as '✗ 10/10'. */
function countOf(cell: Cell | undefined): string {
  return cell ? `${verdictSigns[cell.outcome]} ${cell.alike}/${cell.runs}` : '';
}

/** Formats the search's outcome and its number of fault cases. */
export function searchCell(search: SearchResult, language: Language): string {
  const { trials, broke, untried, unreached } = countOutcomes(search.places ?? []);
  const passed = trials > unreached && solvesExercise(search);
  const sign = verdictSigns[search.found ? 'violated' : passed ? 'holds' : 'unknown'];
  if (search.found && broke === 0)
    return text(`${sign} Failed outside the fault cases`, `${sign} 在故障用例之外的运行中失败`)[language];
  const tried = trials - untried;
  const left = untried > 0 ? text(`, ${untried} not run`, `，另有 ${untried} 个未运行`)[language] : '';
  return text(
    `${sign} ${broke} of ${tried} fault cases failed${left}`,
    `${sign} ${tried} 个故障用例中 ${broke} 个失败${left}`,
  )[language];
}
