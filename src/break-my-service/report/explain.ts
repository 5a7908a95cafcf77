/** Adds the evidence and the explanation to a run's verdict, and saves the run as a history. */
import { randomBytes } from 'node:crypto';
import { newHistoryFile } from '../../common/history/history-folder.ts';
import { HistoryWriter } from '../../common/history/write.ts';
import { appLabId } from '../../common/protocol/app/evidence.ts';
import { mine } from '../../common/protocol/client-ids.ts';
import type { Replays } from '../../common/protocol/diagnosis.ts';
import type { RunHeader, Verdict } from '../../common/protocol/history.ts';
import { type Text, text } from '../../common/protocol/text.ts';
import { redactEvent } from '../../common/redaction/events.ts';
import { joinSentences } from '../../engine/checkers/core/message-formatting.ts';
import { backgroundRace } from '../run/background-race.ts';
import type { CaseRun } from '../run/run-case.ts';
import { instanceNames } from '../system/deployment.ts';
import { describeFault, describeFaultFree, describeReaction } from './descriptions.ts';
import { remedyFor } from './remedies.ts';

export function describeFaults({ stage: { injected } }: CaseRun): Text {
  return injected.length > 0
    ? joinSentences(injected.map(describeFault))
    : text('No fault was injected.', '没有注入故障。');
}

export function explain(run: CaseRun, replays: Replays): Verdict {
  const {
    verdict,
    violation,
    stage: { injected, trace },
  } = run;
  const [fault, reaction] = [describeFaults(run), describeReaction(run)];
  const { steps } = trace;
  const isFaultFree = injected.length === 0 && violation !== undefined && violation.kind !== 'failOn';
  const evidence = injected.flatMap(({ step }) => step.invoke?.index ?? []);
  const summary = {
    consequence: verdict.sentence,
    explanation: joinSentences([isFaultFree ? describeFaultFree(run) : fault, reaction]),
    evidence,
    missing: [],
    values: [],
  };
  if (!violation) return redactEvent({ ...verdict, summary });
  const { invariant, rows, output, proposed } = violation;
  const { lesson, advice, warning } = remedyFor(run);
  const faulted = isFaultFree ? backgroundRace(trace)?.[1] : injected[0]?.step;
  // A command that a framework sends has no line, so the request's closest earlier line stands in for it.
  const located = steps
    .slice(0, faulted ? steps.indexOf(faulted) + 1 : 0)
    .findLast(({ parent, command }) => parent === faulted?.parent && command.origin?.line);
  const line = warning?.line ?? located?.command.origin?.line;
  const atLine = steps.filter(
    ({ invoke }) => line && invoke?.line?.file === line.file && invoke.line.line === line.line,
  );
  const blamed = warning?.line ? (atLine.findLast(({ parent }) => parent === faulted?.parent) ?? atLine[0]) : faulted;
  return redactEvent({
    ...verdict,
    operations: trace.attempts.map(({ invoke }) => invoke.op),
    guilty: blamed?.invoke?.op,
    line,
    cause: isFaultFree ? describeFaultFree(run) : warning?.name === invariant ? undefined : warning?.message,
    summary,
    diagnosis: { fault, reaction, advice, replays },
    finding: { invariant, rows, output, lesson, proposed },
  });
}

/** Returns the path of the saved history. */
export async function saveHistory(
  { planned, startedAt, stage: { trace, deployment } }: CaseRun,
  verdict: Verdict,
): Promise<string> {
  const { runtime, services, settings, credentials } = deployment.sandbox;
  const events = trace.events.slice(0, verdict.index);
  const processes = [
    ...new Set([...instanceNames, ...events.flatMap((event) => (event.type === 'invoke' ? event.process : []))]),
  ];
  const header: RunHeader = {
    type: 'run',
    format: 1,
    run: `${appLabId}-${randomBytes(3).toString('hex')}`,
    lab: appLabId,
    scene: planned.scenario,
    client: mine,
    runtime,
    startedAt: startedAt.toISOString(),
    processes,
    links: processes.flatMap((name) => services.map(({ id }) => `${name}>${id}`)),
    parts: Object.fromEntries(processes.map((name) => [name, name.startsWith('worker') ? 'worker' : 'service'])),
    services,
  };
  const writer = await HistoryWriter.create(await newHistoryFile(settings.historyFolder, header.run), header);
  for (const event of credentials.events([...events, verdict])) writer.append(event);
  await writer.close();
  return writer.path;
}
