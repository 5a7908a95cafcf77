/** Runs the fault search for scripts and tests. Also reports inconclusive runs, which the search result omits. */
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { extname, join } from 'node:path';
import type { SessionContext } from '../../../src/cli/with-lab-session.ts';
import { mine } from '../../../src/common/protocol/client-ids.ts';
import type { Verdict } from '../../../src/common/protocol/history.ts';
import type { SearchResult } from '../../../src/common/protocol/search-result.ts';
import type { Text } from '../../../src/common/text/text.ts';
import { isFailure } from '../../../src/common/verdicts/scene-evidence.ts';
import { searchSummary } from '../../../src/common/verdicts/search-summary.ts';
import { extensionOf, languages } from '../../../src/common/workspace/programming-languages.ts';
import { declaredClients, type Lab } from '../../../src/course/lab.ts';
import type { SearchLimits } from '../../../src/course/session/break-my-code.ts';
import type { CodeChoice } from '../../../src/course/session/choices.ts';
import { withAnswerFile } from '../../../src/course/verification/sample-answers.ts';
import type { RunResult } from '../../../src/engine/run/plan-runner.ts';
import { prepareProgram } from '../../../src/engine/toolchains/user-program.ts';
import { python } from '../inspector/lock-programs.ts';
import { isInfrastructureFailure } from '../labs/infrastructure-retry.ts';
import { writeStarter } from '../labs/starters.ts';
import { historyFolder } from '../labs/with-labs.ts';
import type { SearchCase } from './search-cases.ts';

export type OpenLab = Pick<SessionContext, 'session' | 'signal'>;

interface SearchReport {
  readonly result: SearchResult;
  /** The verdicts of runs that neither passed nor failed. */
  readonly inconclusive: readonly Verdict[];
  /**
   * The lines to print. A summary comes first, followed by the history file path for each failed or inconclusive run.
   */
  readonly lines: readonly string[];
}

/** Prints the progress of a long search about once a minute. */
export function periodicProgress(label: string): (message: Text) => void {
  let printedAt = performance.now();
  return ({ en }) => {
    if (performance.now() - printedAt < 60_000) return;
    printedAt = performance.now();
    console.log(`      ${label} · ${en}`);
  };
}

/**
 * Calls `use` with the runnable code of a test case, after applying its patch or compiling it.
 * @throws HumanError such as 'does-not-compile' or 'unfit-answer'
 */
export async function withCode<T>(
  lab: Lab,
  { id, file }: SearchCase,
  signal: AbortSignal,
  use: (code: CodeChoice) => Promise<T>,
): Promise<T> {
  if (!file) return use({ client: id });
  if (!languages.includes(extensionOf(file)))
    return withAnswerFile(lab, file, (own) => use({ client: mine, mine: own }));
  using cleanup = new DisposableStack();
  let own = file;
  // A single-file program reads its own input. Any other file needs the lab's exercise project.
  if (!/\b(?:System\.in|os\.Stdin|sys\.stdin)\b/.test(readFileSync(file, 'utf8'))) {
    const folder = mkdtempSync(join(tmpdir(), 'dlab-solution-'));
    cleanup.defer(() => rmSync(folder, { recursive: true }));
    own = writeStarter(folder, lab.id, extname(file));
    copyFileSync(file, own);
  }
  return await use({
    client: mine,
    mine: own,
    program: await prepareProgram(own, () => {}, signal, { setting: python }),
  });
}

export async function runSearch(
  { session, signal }: OpenLab,
  lab: Lab,
  subject: SearchCase,
  limits: SearchLimits,
  progress: (message: Text) => void = periodicProgress(subject.id),
): Promise<SearchReport> {
  const inconclusive: Verdict[] = [];
  const lines: string[] = [];
  let firstFailure: RunResult | undefined;
  const onRun = (run: RunResult): void => {
    const { verdict } = run;
    if (isFailure(verdict)) firstFailure ??= run;
    if (verdict.outcome === 'holds' || isFailure(verdict)) return;
    inconclusive.push(verdict);
    lines.push(`Inconclusive run (${verdict.reason ?? verdict.name}): ${saveHistory(run)}`);
  };
  const search = (code: CodeChoice): Promise<SearchResult> =>
    session.search(code, { ...limits, onRun }, signal, progress);
  const result = await withCode(lab, subject, signal, search);
  lines.unshift(searchSummary(result).en, ...(result.found ? [`History: ${result.file}`] : []));
  if (!result.found && firstFailure) lines.push(`Unconfirmed failure: ${saveHistory(firstFailure)}`);
  return { result, inconclusive, lines };
}

function saveHistory({ header, events }: RunResult): string {
  const file = join(historyFolder, `${header.run}.jsonl`);
  mkdirSync(historyFolder, { recursive: true });
  writeFileSync(file, [header, ...events].map((line) => `${JSON.stringify(line)}\n`).join(''));
  return file;
}

/**
 * Runs a lab's most robust client under `count` fault schedules. An aborted run is treated as a failure if the client
 * could have caused the abort, for example by timing out.
 */
export async function runSchedules(
  open: OpenLab,
  lab: Lab,
  { count, seed }: { readonly count: number; readonly seed: number },
  progress?: (message: Text) => void,
): Promise<{ readonly passed: boolean; readonly report: string }> {
  const client: SearchCase = { id: declaredClients(lab).at(-1)?.id ?? '', kind: 'right' };
  const limits = { seed, seconds: 6 * 3600, maxRuns: count };
  const { result, inconclusive, lines } = await runSearch(open, lab, client, limits, progress);
  const aborted = inconclusive.some((verdict) => verdict.outcome === 'aborted' && !isInfrastructureFailure(verdict));
  const passed = !result.found && !aborted && result.tries === count && inconclusive.length < count;
  const counts = `${result.tries} schedules with seed ${seed}, ${inconclusive.length} inconclusive`;
  return { passed, report: [`${passed ? '✓' : '✗'} ${lab.id}: ${counts}`, ...lines].join('\n    ') };
}
