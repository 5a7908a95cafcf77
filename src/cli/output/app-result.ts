/** Formats the results of Break My Service. */
import { basename } from 'node:path';
import { byEndpoint, outlineLines } from '../../common/inspector/outline-lines.ts';
import { rowLines } from '../../common/platform/text-table.ts';
import type { CitedStatement } from '../../common/protocol/app/evidence.ts';
import {
  type AppReplayResult,
  type AppSearchResult,
  type AppWarning,
  isUnconfirmed,
} from '../../common/protocol/app/results.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import type { SourceLine, Verdict } from '../../common/protocol/history.ts';
import { countOutcomes } from '../../common/protocol/injection-results.ts';
import type { Lesson } from '../../common/protocol/lesson.ts';
import type { Outline } from '../../common/protocol/outline.ts';
import { isComplete } from '../../common/protocol/search-result.ts';
import { dialectOf } from '../../common/sql/analyze.ts';
import { shortSql } from '../../common/sql/short-lists.ts';
import { joinSentences, type Text, text } from '../../common/text/text.ts';
import { type CallSite, hasCallers, stackText } from '../../common/verdicts/call-stack.ts';
import { knownLabel, outlineTitle, reviewNotice, unconfirmedNotice } from '../../common/verdicts/finding-text.ts';
import { headlineOf } from '../../common/verdicts/headline.ts';
import { crashesUntested, partialSummary, replaying } from '../../common/verdicts/partial-search.ts';
import { loadCaveat } from '../../common/verdicts/scene-evidence.ts';
import { searchSummary } from '../../common/verdicts/search-summary.ts';
import { resultOf } from '../../common/verdicts/service-searches.ts';
import type { ResultKind } from '../../common/verdicts/three-results.ts';
import { abbreviateText } from '../../inspector/abbreviate.ts';
import { language } from '../arguments/language-and-usage-error.ts';
import type { Result } from './collect-results.ts';
import { formatLine, indented, type Line, printLines, progress, verbatim, warn } from './output.ts';
import { searchCaveat, searchJson, searchStatus } from './search-result.ts';
import { explanationLines, resultSigns, verdictJson } from './verdict.ts';

export interface AppSubject {
  /** The path of the service file. */
  readonly app: string;
  readonly catalogue: readonly LabInfo[];
  readonly strict?: boolean | undefined;
}

const labeled = (en: string, zh: string, value: string | undefined): Line | undefined =>
  verbatim(value && text(`${en}: ${value}`, `${zh}：${value}`)[language]);

const sourceLine = (line: SourceLine | undefined): Line | undefined =>
  labeled('Source', '源码', line && `${line.file}:${line.line}`);

function lessonLine({ catalogue }: AppSubject, lesson: Lesson | undefined): Line | undefined {
  const title = catalogue.find(({ id }) => id === lesson?.lab)?.title[language];
  return labeled('Lab', '实验', lesson && `${title ?? lesson.lab} (dlab run ${lesson.lab} --scene ${lesson.scene})`);
}

/** Returns the marks of a finding whose invariant is only proposed. */
export function reviewMarks(
  verdict: Verdict | undefined,
): { sign: string; status: 'undecided'; note: string } | undefined {
  return (
    verdict?.finding?.proposed && { sign: resultSigns.undecided, status: 'undecided', note: reviewNotice[language] }
  );
}

const stackLines = (site: CallSite): Line[] =>
  stackText(site, process.cwd()).map((frame) => ({ verbatim: `  ${frame}` }));

function statementLines(statement: CitedStatement): Line[] {
  return [statement.caption[language], ...indented(statement.text, ...stackLines(statement))];
}

/** An outline of more steps shows only those that are cited or have a fact. */
const fewSteps = 8;

/** Prints one outline for each endpoint, with short steps, because the cited statements precede it. JSON has them all. */
function outlinesLines({ finding, guilty }: Verdict): Line[] {
  const { outlines = [], statements = [] } = finding ?? {};
  const several = outlines.filter(({ steps }) => steps.length > 1);
  return [...byEndpoint(several).values()].reverse().flatMap((same) => {
    const outline = same.find(({ steps }) => steps.some(({ op }) => op === guilty)) ?? (same[0] as Outline);
    const { steps, facts } = outline;
    const short = steps.map((step) => ({
      ...step,
      text:
        step.kind === 'statement' ? shortSql(step.text, 100, dialectOf(step.operation)) : abbreviateText(step.text, 60),
    }));
    const lines = outlineLines({ ...outline, steps: short }, language, process.cwd());
    const isShown = (at: number): boolean =>
      at < 0 ||
      steps.length <= fewSteps ||
      statements.some(({ op }) => op !== undefined && op === steps[at]?.op) ||
      facts.some(({ step, other }) => step === at || other === at);
    const shown = lines.filter((_, i) => isShown(i - lines.length + steps.length));
    return [outlineTitle(outline)[language], ...indented(...shown.map(verbatim))];
  });
}

function findingJson(finding: Verdict['finding']): object {
  return { ...finding, statements: finding?.statements?.map((one) => ({ ...one, caption: one.caption[language] })) };
}

function verdictLines(subject: AppSubject, verdict: Verdict, isFinal = true): Line[] {
  const { rows, output, lesson, proposed, statements = [] } = verdict.finding ?? {};
  const evidence = indented(...rowLines(rows, formatLine), ...(output ? output.split('\n') : []));
  return indented(
    proposed && reviewNotice[language],
    headlineOf(verdict)[language],
    ...evidence,
    ...statements.flatMap(statementLines),
    // The diagnosis has the fault and the reaction, which make up the summary's explanation.
    ...explanationLines(verdict.diagnosis ? { ...verdict, summary: undefined } : verdict),
    sourceLine(verdict.line),
    lessonLine(subject, lesson),
    ...(isFinal ? outlinesLines(verdict) : []),
  );
}

function warningLines(subject: AppSubject, warnings: readonly AppWarning[]): Line[] {
  return warnings.flatMap(({ name, message, line, stack, lesson }) =>
    indented(
      text(`Warning (${name}): `, `警告（${name}）：`)[language] + message[language],
      ...indented(
        sourceLine(line),
        ...(hasCallers({ line, stack }) ? stackLines({ stack }) : []),
        lessonLine(subject, lesson),
      ),
    ),
  );
}

function warningsJson(warnings: readonly AppWarning[]): object[] {
  return warnings.map((warning) => ({ ...warning, message: warning.message[language] }));
}

/** More time helps only if cases are left. The summary gives the next step for any other gap. */
function caveatOf({ search, interrupted }: AppSearchResult): string | undefined {
  if (interrupted) return searchCaveat(true);
  if (!search.found && search.unconfirmed) return loadCaveat[language];
  return countOutcomes(search.places ?? []).untried > 0 ? searchCaveat() : undefined;
}

/** With --strict, a warning fails a test that would otherwise pass. */
function statusOf({ strict }: AppSubject, kind: ResultKind, warnings: readonly AppWarning[]): ResultKind {
  return strict && kind === 'passed' && warnings.length > 0 ? 'failed' : kind;
}

function strictFailure(warnings: readonly AppWarning[]): string {
  const names = [...new Set(warnings.map(({ name }) => name))].join(', ');
  return text(`With --strict, these warnings fail: ${names}.`, `指定了 --strict，以下警告算作失败：${names}。`)[
    language
  ];
}

const knownMark = (isKnown = false): string => (isKnown ? ` · ${knownLabel[language]}` : '');

export function formatAppSearch(subject: AppSubject, result: AppSearchResult): Result {
  const { scenario, search, warnings, history, test, interrupted, isKnown } = result;
  const { app } = subject;
  const complete = !interrupted && isComplete(search);
  const verdict = search.found ? search.verdict : undefined;
  const status = statusOf(subject, resultOf(result), warnings);
  const summary = (partialSummary(result) ?? searchSummary(search))[language];
  const message = status === resultOf(result) ? summary : strictFailure(warnings);
  const review = reviewMarks(verdict);
  const notes = result.notes.map((note) => note[language]);
  const cause = search.found ? headlineOf(search.verdict) : search.untriedSituations?.[0];
  return {
    suite: app,
    name: scenario,
    status,
    isKnown,
    message: verdict && review ? `${review.note} ${headlineOf(verdict)[language]}` : message,
    reason: cause?.[language] ?? caveatOf(result),
    ms: search.ms,
    json: {
      app,
      scenario,
      complete,
      interrupted,
      ...searchJson(search),
      ...findingJson(verdict?.finding),
      warnings: warningsJson(warnings),
      notes,
      history,
      test,
    },
    lines: [
      `${resultSigns[status]} ${scenario}${knownMark(isKnown)}`,
      ...(verdict ? verdictLines(subject, verdict) : indented(message)),
      ...indented(labeled('Test', '测试', test), labeled('History', '历史', verdict && history)),
      ...indented(complete ? undefined : caveatOf(result), ...notes),
      ...warningLines(subject, warnings),
    ],
  };
}

/** Prints a result that a later one replaces. Without a confirmed finding, it is only progress. */
export function printPartial(subject: AppSubject, result: AppSearchResult): void {
  const { scenario, search } = result;
  const notice = isUnconfirmed(result) ? joinSentences([unconfirmedNotice, replaying]) : crashesUntested;
  const { en, 'zh-cn': zh } = partialSummary(result) ?? notice;
  const heading = text(`… ${scenario}  ${en}`, `… ${scenario}  ${zh}`);
  const lines = search.found && [heading[language], ...verdictLines(subject, search.verdict, false)];
  progress.pin(lines && isUnconfirmed(result) ? lines : []);
  if (!lines) warn(heading);
  else if (!isUnconfirmed(result)) printLines(lines);
}

/** A dry run is no test of the service, so it never shows the sign of a pass. */
export function formatDryRun(
  { app }: AppSubject,
  scenario: string,
  { responses, violation }: { responses: string; violation: Text | undefined },
): Result {
  const status = violation ? 'failed' : 'passed';
  const sent = text(`Sent once, without faults: ${responses}`, `已发送一次，未注入故障：${responses}`)[language];
  return {
    suite: app,
    name: scenario,
    status,
    message: violation?.[language] ?? sent,
    json: { app, scenario, dryRun: true, responses, message: violation?.[language] },
    lines: [`${violation ? resultSigns.failed : '·'} ${scenario}`, ...indented(sent, violation?.[language])],
  };
}

export const testName = (scenario: string, test: string): string => `${scenario} · ${basename(test)}`;

export function formatAppReplay(
  subject: AppSubject,
  test: string,
  { scenario, verdict, warnings, history, ms, notes: limits = [], isKnown }: AppReplayResult,
): Result {
  const notes = limits.map((note) => note[language]);
  const { app } = subject;
  const name = testName(scenario, test);
  const kind =
    reviewMarks(verdict)?.status ?? searchStatus(verdict.outcome === 'violated', verdict.outcome === 'holds');
  const status = statusOf(subject, kind, warnings);
  return {
    suite: app,
    name,
    status,
    isKnown,
    message: status === kind ? headlineOf(verdict)[language] : strictFailure(warnings),
    ms,
    json: {
      app,
      scenario,
      test,
      ...verdictJson(verdict),
      ...findingJson(verdict.finding),
      warnings: warningsJson(warnings),
      notes,
      history,
      ms,
    },
    lines: [
      `${resultSigns[status]} ${name}${knownMark(isKnown)}`,
      ...(status === kind ? verdictLines(subject, verdict) : indented(strictFailure(warnings))),
      ...indented(...notes),
      ...warningLines(subject, warnings),
    ],
  };
}
