/** Saves a reported run as a history, and a failure as a regression test. */
import { randomBytes } from 'node:crypto';
import { newHistoryFile } from '../../common/history/history-folder.ts';
import { HistoryWriter } from '../../common/history/write.ts';
import type { AppTest } from '../../common/protocol/app/cases.ts';
import { appLabId } from '../../common/protocol/app/evidence.ts';
import type { AppSearchResult } from '../../common/protocol/app/results.ts';
import { mine } from '../../common/protocol/client-ids.ts';
import type { RunHeader, Verdict } from '../../common/protocol/history.ts';
import { redactEvent } from '../../common/redaction/events.ts';
import { errorMessage } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { type Deployment, instanceNames } from '../deploy/deployment.ts';
import type { AppSandbox } from '../deploy/sandbox.ts';
import { explain } from '../report/explain.ts';
import { searchResultOf } from '../report/search-result.ts';
import type { RecordedRun } from '../run/record/recorded-run.ts';
import { Recorder } from '../run/recorder.ts';
import type { CaseRun } from '../run/run-case.ts';
import type { ConcludedSearch } from '../search/findings.ts';
import { hasInvariant } from '../search/gaps.ts';
import { entryOf } from '../setup/service-file/config.ts';
import { portablePath, readTest, saveTest } from '../setup/service-file/saved-tests.ts';
import { storedName } from '../setup/service-file/scenario-names.ts';

/** Returns a search's result, after it has saved the files that the result names. */
export async function savedResult(deployment: Deployment, search: ConcludedSearch): Promise<AppSearchResult> {
  const { app, credentials } = deployment.sandbox;
  const { run } = search.evidence;
  const verdict = explain(search.evidence, (value) => credentials.text(value));
  const result = searchResultOf(search, verdict, await saveHistory(deployment.sandbox, run, verdict));
  if (!result.search.found) return result;
  const { scenario } = result;
  const test: AppTest = {
    format: 1,
    app: portablePath(app.home, app.path),
    invariant: verdict.finding?.invariant ?? '',
    expects: run.violation?.expects,
    description: credentials.json(verdict.diagnosis?.fault ?? verdict.sentence),
    ...run.planned,
    scenario: storedName(scenario),
  };
  try {
    result.test = await saveTest(app.home, test, (saved) => hasInvariant(deployment, { ...saved, scenario }));
    if ((await readTest(app.home, result.test)).knownFailure) result.isKnown = true;
  } catch (error) {
    const why = errorMessage(error);
    result.notes.push(text(`The regression test could not be saved: ${why}`, `无法保存回归测试：${why}`));
  }
  return result;
}

/** Reports only what a failed run has shown. Its cause, the advice and a regression test need further runs. */
export async function unconfirmedResult(
  { sandbox }: Deployment,
  failed: CaseRun,
  counts: Pick<ConcludedSearch, 'seed' | 'tries' | 'ms'>,
): Promise<AppSearchResult> {
  const run = { ...new Recorder().run(failed), violation: undefined };
  const evidence = { run, model: undefined, race: undefined, replays: { of: 0, failed: 0 } };
  const { invariant = '', rows, output, proposed } = failed.violation ?? {};
  const finding = { invariant, rows, output, proposed, unconfirmed: true as const };
  const verdict = redactEvent({ ...explain(evidence, (value) => sandbox.credentials.text(value)), finding });
  const lists = { original: [], places: [], cases: [], warnings: [], notes: [], gaps: [], unconfirmed: [] };
  const search = { ...counts, ...lists, evidence, isInterrupted: false };
  return sandbox.credentials.json(searchResultOf(search, verdict, await saveHistory(sandbox, run, verdict)));
}

/** Returns the path of the saved history. */
export async function saveHistory(
  { runtime, services, settings, credentials, app }: AppSandbox,
  run: RecordedRun,
  verdict: Verdict,
): Promise<string> {
  const events = run.events.slice(0, verdict.index);
  const calls = [
    ...run.steps.flatMap(({ command, invoke }) =>
      command.call && invoke ? { from: invoke.process, to: command.connection.server } : [],
    ),
    ...(verdict.summary?.missing ?? []),
  ];
  const senders = events.flatMap((event) => (event.type === 'invoke' ? event.process : []));
  const processes = [...new Set([...instanceNames, ...senders, ...calls.map(({ to }) => to)])];
  const partOf = (name: string): string => {
    const named = entryOf(app.config, name);
    if (named) return named.start ? 'named-service' : 'test-double';
    return name.startsWith('worker') ? 'worker' : 'service';
  };
  const header: RunHeader = {
    type: 'run',
    format: 1,
    run: `${appLabId}-${randomBytes(3).toString('hex')}`,
    lab: appLabId,
    scene: storedName(run.planned.scenario),
    client: mine,
    runtime,
    startedAt: run.startedAt.toISOString(),
    processes,
    links: [
      ...processes.flatMap((name) => (partOf(name) === 'test-double' ? [] : services.map(({ id }) => `${name}>${id}`))),
      ...new Set(calls.map(({ from, to }) => `${from}>${to}`)),
    ],
    parts: Object.fromEntries(processes.map((name) => [name, partOf(name)])),
    services,
  };
  const writer = await HistoryWriter.create(await newHistoryFile(settings.historyFolder, header.run), header);
  for (const event of credentials.events([...events, verdict])) writer.append(event);
  await writer.close();
  return writer.path;
}
