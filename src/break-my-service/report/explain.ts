/** Adds the evidence and the explanation to a run's verdict, and saves the run as a history. */

import { randomBytes } from 'node:crypto';
import { newHistoryFile } from '../../common/history/history-folder.ts';
import { HistoryWriter } from '../../common/history/write.ts';
import { appLabId } from '../../common/protocol/app/evidence.ts';
import { mine } from '../../common/protocol/client-ids.ts';
import type { RunHeader, SourceLine, Verdict } from '../../common/protocol/history.ts';
import type { MissingCall } from '../../common/protocol/run-summary.ts';
import { redactEvent } from '../../common/redaction/events.ts';
import { joinSentences, type Text, text } from '../../common/text/text.ts';
import { framesOf } from '../../common/verdicts/call-stack.ts';
import type { Replays } from '../../common/verdicts/diagnosis.ts';
import { instanceNames } from '../deploy/deployment.ts';
import type { Execution } from '../run/execution.ts';
import { describeFault } from '../run/faults/service-faults.ts';
import type { CaseRun } from '../run/run-case.ts';
import { locateRace } from '../search/locate-race.ts';
import type { ScenarioRunner } from '../search/scenario-runner.ts';
import { entryOf } from '../setup/service-file/config.ts';
import { storedName } from '../setup/service-file/scenario-names.ts';
import { Calls, calleeOf } from './calls/calls.ts';
import { addedCause, causeOf } from './cause.ts';
import { type Cause, citedStatements } from './citations.ts';
import { describeFaultFree, describeReaction } from './descriptions.ts';
import { adviceByFailure, adviceByWarning, type Remedy, remedies } from './remedies.ts';
import { modelOf } from './writes.ts';

export function describeFaults({ stage: { injected } }: CaseRun): Text {
  return injected.length > 0
    ? joinSentences(injected.map(describeFault))
    : text('No fault was injected.', '没有注入故障。');
}

/** If the run failed after a pause, more runs locate the race. */
export async function explain(runner: ScenarioRunner, run: CaseRun, replays: Replays): Promise<Verdict> {
  const {
    verdict,
    violation,
    stage: { injected, trace },
  } = run;
  const calls = new Calls(run, modelOf(run, runner.baseline.runs));
  const [fault, reaction] = [describeFaults(run), describeReaction(calls)];
  const isWarning = violation?.kind === 'failOn';
  const isFaultFree = injected.length === 0 && violation !== undefined && !isWarning;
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
  const cause = addedCause(calls) ?? causeOf(calls, await locateRace(runner, run));
  const { cited, remedy, warning } = cause;
  const { lesson, advice }: Remedy = remedy
    ? remedies[remedy]
    : { lesson: warning?.lesson, advice: warning && adviceByWarning[warning.name] };
  const blamed =
    cause.blamed ??
    (remedy === 'unknownOutcome' ? cited.at(-1) : cited.find(({ role }) => role !== 'snapshot' && role !== 'conflict'))
      ?.step;
  const statements = citedStatements(run, cited);
  return redactEvent({
    ...verdict,
    operations: trace.attempts.map(({ invoke }) => invoke.op),
    guilty: blamed?.invoke?.op,
    line: lineOf(blamed, cause, calls),
    cause: isFaultFree ? describeFaultFree(run) : warning?.name === invariant ? undefined : warning?.message,
    summary: {
      ...summary,
      // The statements of a race replace the reaction.
      ...(!isFaultFree && cited.some(({ role }) => role === 'missed') && { explanation: fault }),
      missing: missingCalls(run, cause),
      evidence: [...new Set([...evidence, ...statements.flatMap(({ op }) => op ?? [])])],
    },
    diagnosis: { fault, reaction, advice: advice ?? (isWarning ? adviceByFailure[invariant] : undefined), replays },
    finding: { invariant, rows, output, lesson, proposed, statements },
  });
}

/** Returns the cited calls that were never sent, for the diagram. */
function missingCalls({ stage: { trace } }: CaseRun, { cited }: Cause): MissingCall[] {
  const from = cited.find(({ role }) => role !== 'missing')?.step.invoke?.process;
  const after = trace.events.findLast((event) => event.type === 'fault' && event.phase === 'begin')?.index;
  return cited.flatMap(({ role, step }) => {
    const {
      call,
      statement: { label },
    } = step.command;
    return role === 'missing' && call && from && after !== undefined
      ? { from, to: calleeOf(step), label: text(label, label), after }
      : [];
  });
}

/** A command's own line is often in a correct helper. The mistake is in the function that also leads to the request's write. */
function lineOf(
  blamed: Execution | undefined,
  { cited, warning, blamed: chosen }: Cause,
  { run, normal }: Calls,
): SourceLine | undefined {
  const { steps } = run.stage.trace;
  if (!blamed) return warning?.line;
  const different = [...steps, ...normal.run.stage.trace.steps].filter(
    ({ command: { statement } }) => statement.shape !== blamed.command.statement.shape && statement.subjects.length > 0,
  );
  const related = blamed.command.call
    ? different
    : cited.flatMap(({ step, role }) =>
        step !== blamed && role !== 'snapshot' && (step.parent === blamed.parent || role === 'missing') ? step : [],
      );
  const others = related.flatMap(({ command }) => framesOf(command.origin));
  const caller = framesOf(blamed.command.origin).find(({ file, name, line, library }) => {
    const inFunction = others.filter((other) => other.file === file && other.name === name);
    return !library && inFunction.length > 0 && inFunction.every((other) => other.line !== line);
  });
  if (caller && (!warning || cited[0]?.role === 'release')) return { file: caller.file, line: caller.line };
  if (!warning && (chosen ?? blamed.within)) {
    // A line that also sends other statements is in a helper.
    const shared = different.flatMap(({ command }) => framesOf(command.origin));
    const own = framesOf(blamed.command.origin).find(
      ({ file, line, library }) => !library && !shared.some((one) => one.file === file && one.line === line),
    );
    if (own) return { file: own.file, line: own.line };
  }
  // A command that a framework sends has no line, so the request's closest earlier line stands in for it.
  const located = steps
    .slice(0, steps.indexOf(blamed) + 1)
    .findLast(({ parent, command }) => parent === blamed.parent && command.origin?.line);
  return warning?.line ?? located?.command.origin?.line;
}

/** Returns the path of the saved history. */
export async function saveHistory(
  { planned, startedAt, stage: { trace, deployment } }: CaseRun,
  verdict: Verdict,
): Promise<string> {
  const { runtime, services, settings, credentials, app } = deployment.sandbox;
  const events = trace.events.slice(0, verdict.index);
  const calls = [
    ...trace.steps.flatMap(({ command, invoke }) =>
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
    scene: storedName(planned.scenario),
    client: mine,
    runtime,
    startedAt: startedAt.toISOString(),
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
