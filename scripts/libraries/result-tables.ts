/** What came of libraries in the scenes, as tables of docs/libraries.md and its Chinese twin. */
import type { Verdict } from '../../src/protocol/history.ts';
import { countOutcomes, describePoint, type PointResult } from '../../src/protocol/injection-results.ts';
import { caseLabels } from '../../src/protocol/published-faults.ts';
import { type Language, type Text, text } from '../../src/protocol/text.ts';
import { replaceSection, table, updateFile } from '../generate/generated-sections.ts';

/** A library in a scene. */
export interface Cell extends Pick<Verdict, 'outcome' | 'sentence' | 'cause'> {
  /** So many of the plays ended so; the others ended better. */
  readonly alike: number;
  readonly runs: number;
}

export interface Result {
  readonly title: string;
  readonly version: string;
  /** By the scene's id. */
  readonly scenes: Readonly<Record<string, Cell>>;
  readonly places: readonly PointResult[];
}

type Titles = readonly { readonly id: string; readonly title: Text }[];

const signs = { holds: '✓', violated: '✗', unknown: '?', aborted: '!' } as const;
const words = {
  library: text('library', '库'),
  version: text('version', '版本'),
  places: text('places', '逐处攻击'),
  place: text('place, and what befell it', '位置和故障'),
  scene: text('scene', '场景'),
  verdict: text('verdict', '结论'),
  said: text('What the verdicts say', '结论原文'),
  struck: text('Where they broke', '在哪一处没守住'),
} as const;

/** Writes the tables of a lab into both pages, each between its two marks. */
export function writeTables(lab: string, titles: Titles, results: readonly Result[]): void {
  updateFile('docs/libraries.md', (page) => replaceSection(page, lab, tablesOf(results, titles, 'en')));
  updateFile('docs/libraries.zh-cn.md', (page) => replaceSection(page, lab, tablesOf(results, titles, 'zh-cn')));
}

function tablesOf(results: readonly Result[], titles: Titles, language: Language): string {
  const scenes = titles.map(({ id, title }) => ({ id, title: title[language] }));
  const overview = results.map(({ title, version, scenes: cells, places }) => [
    title,
    version,
    ...scenes.map(({ id }) => countOf(cells[id])),
    pointCount(places, language),
  ]);
  // What is said of several libraries alike stands there once.
  const verdicts = scenes.flatMap(({ id, title }) =>
    [...Map.groupBy(results, ({ scenes: cells }) => sentencesOf(cells[id], language))].map(([verdict, alike]) => [
      title,
      alike.map((library) => library.title).join(', '),
      verdict,
    ]),
  );
  const broken = results.flatMap(({ title, places }) => brokenAt(places, language).map((point) => [title, point]));
  const said = (...names: readonly (keyof typeof words)[]): string[] => names.map((name) => words[name][language]);
  const tables = [
    table([...said('library', 'version'), ...scenes.map(({ title }) => title), ...said('places')], overview),
    `### ${words.said[language]}\n`,
    table(said('scene', 'library', 'verdict'), verdicts),
  ];
  if (broken.length > 0) tables.push(`### ${words.struck[language]}\n`, table(said('library', 'place'), broken));
  return tables.join('\n');
}

/** '✗ 10/10' */
function countOf(cell: Cell | undefined): string {
  return cell ? `${signs[cell.outcome]} ${cell.alike}/${cell.runs}` : '';
}

function sentencesOf(cell: Cell | undefined, language: Language): string {
  if (!cell) return '';
  const space = language === 'en' ? ' ' : '';
  return `${signs[cell.outcome]} ${[cell.sentence, cell.cause].flatMap((said) => said?.[language] ?? []).join(space)}`;
}

function pointCount(places: readonly PointResult[], language: Language): string {
  const { trials, broke, unknown, untried } = countOutcomes(places);
  const tried = trials - untried;
  const held = tried - broke - unknown;
  const left = untried > 0 ? text(`, ${untried} not tried`, `，另有 ${untried} 项没试`)[language] : '';
  return text(
    `${broke > 0 ? '✗' : '✓'} ${held} of ${tried} trials at ${places.length} places held${left}`,
    `${broke > 0 ? '✗' : '✓'} ${places.length} 处共 ${tried} 项试验，守住 ${held} 项${left}`,
  )[language];
}

/** 'A acquire, after SET: loses the answer' */
function brokenAt(places: readonly PointResult[], language: Language): string[] {
  const comma = language === 'en' ? ': ' : '，';
  return places.flatMap((point) =>
    point.trials
      .filter(({ outcome }) => outcome === 'broke')
      .map(({ name }) => `${point.process} ${describePoint(point)[language]}${comma}${caseLabels[name][language]}`),
  );
}
