/** Formats the results of third-party libraries as tables for docs/reference/libraries.md and its Chinese translation. */

import { verdictSigns } from '../../src/cli/output/verdict.ts';
import { caseLabels } from '../../src/common/faults/published-faults.ts';
import type { Verdict } from '../../src/common/protocol/history.ts';
import { countOutcomes, describePoint, type PointResult } from '../../src/common/protocol/injection-results.ts';
import { type SearchResult, solvesExercise } from '../../src/common/protocol/search-result.ts';
import { type Language, type Text, text } from '../../src/common/text/text.ts';
import { replaceSection, table, updateFile } from '../generate/generated-sections.ts';

/** One library's result in one scene. */
export interface Cell extends Pick<Verdict, 'outcome' | 'sentence' | 'cause'> {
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

const labels = {
  library: text('Library', '库'),
  version: text('Version', '版本'),
  places: text('Fault search', '故障搜索'),
  place: text('Injection point and fault', '注入点和故障'),
  scene: text('Scene', '场景'),
  verdict: text('Verdict', '结论'),
  verdicts: text('Verdicts', '结论原文'),
  failures: text('Failing fault cases', '失败的故障用例'),
} as const;

/** Writes a lab's tables to its generated section in both pages. */
export function writeTables(lab: string, titles: Titles, results: readonly Result[]): void {
  updateFile('docs/reference/libraries.md', (page) => replaceSection(page, lab, tablesOf(results, titles, 'en')));
  updateFile('docs/reference/libraries.zh-cn.md', (page) =>
    replaceSection(page, lab, tablesOf(results, titles, 'zh-cn')),
  );
}

function tablesOf(results: readonly Result[], titles: Titles, language: Language): string {
  const scenes = titles.map(({ id, title }) => ({ id, title: title[language] }));
  const overview = results.map(({ title, version, scenes: cells, search }) => [
    title,
    version,
    ...scenes.map(({ id }) => countOf(cells[id])),
    searchCell(search, language),
  ]);
  // Libraries with identical verdicts share a row.
  const verdicts = scenes.flatMap(({ id, title }) =>
    [...Map.groupBy(results, ({ scenes: cells }) => sentencesOf(cells[id], language))].map(([verdict, alike]) => [
      title,
      alike.map((library) => library.title).join(', '),
      verdict,
    ]),
  );
  const broken = results.flatMap(({ title, search }) =>
    brokenAt(search.places ?? [], language).map((point) => [title, point]),
  );
  const headings = (...names: readonly (keyof typeof labels)[]): string[] =>
    names.map((name) => labels[name][language]);
  const tables = [
    table([...headings('library', 'version'), ...scenes.map(({ title }) => title), ...headings('places')], overview),
    `### ${labels.verdicts[language]}\n`,
    table(headings('scene', 'library', 'verdict'), verdicts),
  ];
  if (broken.length > 0) tables.push(`### ${labels.failures[language]}\n`, table(headings('library', 'place'), broken));
  return tables.join('\n');
}

/** Formats an outcome and its frequency, such as '✗ 10/10'. */
function countOf(cell: Cell | undefined): string {
  return cell ? `${verdictSigns[cell.outcome]} ${cell.alike}/${cell.runs}` : '';
}

function sentencesOf(cell: Cell | undefined, language: Language): string {
  if (!cell) return '';
  const space = language === 'en' ? ' ' : '';
  return `${verdictSigns[cell.outcome]} ${[cell.sentence, cell.cause].flatMap((part) => part?.[language] ?? []).join(space)}`;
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

/** Describes each failing fault case by its client, injection point and fault. */
function brokenAt(places: readonly PointResult[], language: Language): string[] {
  const comma = language === 'en' ? ': ' : '，';
  return places.flatMap((point) =>
    point.trials
      .filter(({ outcome }) => outcome === 'broke')
      .map(({ name }) => `${point.process} ${describePoint(point)[language]}${comma}${caseLabels[name][language]}`),
  );
}
