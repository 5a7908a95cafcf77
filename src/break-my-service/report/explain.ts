/** Adds the evidence and the explanation to a run's verdict. */

import { hasTrait } from '../../common/commands/traits.ts';
import type { SourceLine, Verdict } from '../../common/protocol/history.ts';
import type { MissingCall } from '../../common/protocol/run-summary.ts';
import { redactEvent } from '../../common/redaction/events.ts';
import { joinSentences, text } from '../../common/text/text.ts';
import { framesOf } from '../../common/verdicts/call-stack.ts';
import { backgroundRace } from '../run/record/background-race.ts';
import type { RecordedRun, RecordedStep } from '../run/record/recorded-run.ts';
import { isSql } from '../run/record/steps.ts';
import type { ConcludedReplay, RunEvidence } from '../search/findings.ts';
import { Calls, calleeOf } from './calls/calls.ts';
import { addedCause, causeOf } from './cause.ts';
import { type Cause, citedStatements, type Mask } from './citations.ts';
import { describeFaultFree, describeReaction } from './descriptions.ts';
import { outlinesOf } from './outlines.ts';
import { adviceByFailure, adviceByWarning, type Remedy, remedies } from './remedies.ts';

const noFault = text('No fault was injected.', '没有注入故障。');

const twoInstances = text(
  'The race needs two instances: with both requests on one instance, the same pause did no harm.',
  '这个竞争需要两个实例：两个请求都发往同一个实例时，同样的暂停没有造成损害。',
);

export function explain({ run, model, race, replays, needsTwoInstances }: RunEvidence, mask: Mask): Verdict {
  const { verdict, violation, injected } = run;
  const calls = new Calls(run, model, mask);
  const descriptions = [...injected.map(({ description }) => description), needsTwoInstances && twoInstances];
  const fault = injected.length > 0 ? joinSentences(descriptions) : noFault;
  const reaction = describeReaction(calls);
  const isWarning = violation?.kind === 'failOn';
  const cause = violation && (addedCause(calls) ?? causeOf(calls, race));
  // Without a fault, the invariant is in doubt unless the trace shows a mistake.
  const isFaultFree = injected.length === 0 && cause && !isWarning && (!cause.remedy || backgroundRace(run));
  const evidence = injected.flatMap(({ step }) => step.invoke?.index ?? []);
  const summary = {
    consequence: verdict.sentence,
    explanation: joinSentences([isFaultFree ? describeFaultFree(run) : fault, reaction]),
    evidence,
    missing: [],
    values: [],
  };
  if (!violation || !cause) return redactEvent({ ...verdict, summary });
  const { invariant, rows, damage, output, proposed } = violation;
  const { cited, remedy, warning } = cause;
  const { lesson, advice }: Remedy = remedy
    ? remedies[remedy]
    : { lesson: warning?.lesson, advice: warning && adviceByWarning[warning.name] };
  const blamed =
    cause.blamed ??
    (remedy === 'unknownOutcome' ? cited.at(-1) : cited.find(({ role }) => role !== 'snapshot' && role !== 'conflict'))
      ?.step;
  const statements = citedStatements(run, cited, mask);
  const outlines = outlinesOf(
    calls,
    cited.map(({ step }) => step),
  );
  return redactEvent({
    ...verdict,
    operations: run.attempts.map(({ invoke }) => invoke.op),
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
    diagnosis: {
      fault,
      reaction,
      advice: cause.advice ?? advice ?? (isWarning ? adviceByFailure[invariant] : undefined),
      replays,
    },
    finding: { invariant, rows, ...(damage && { damage }), output, lesson, proposed, statements, outlines },
  });
}

export function explainReplay({ evidence, doubt, cause }: ConcludedReplay, mask: Mask): Verdict {
  if (doubt) return redactEvent({ ...evidence.run.verdict, outcome: 'unknown', expected: false, ...doubt });
  return { ...explain(evidence, mask), ...(cause && { cause }) };
}

/** Returns the cited calls that were never sent, for the diagram. */
function missingCalls({ events }: RecordedRun, { cited }: Cause): MissingCall[] {
  const from = cited.find(({ role }) => role !== 'missing')?.step.invoke?.process;
  const after = events.findLast((event) => event.type === 'fault' && event.phase === 'begin')?.index;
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
  blamed: RecordedStep | undefined,
  { cited, warning, blamed: chosen }: Cause,
  { run, normal }: Calls,
): SourceLine | undefined {
  const { steps } = run;
  if (!blamed) return warning?.line;
  const different = [...steps, ...normal.run.steps].filter(
    ({ command: { statement, amqp } }) =>
      statement.shape !== blamed.command.statement.shape && statement.subjects.length > 0 && !amqp?.delivery,
  );
  const related = blamed.command.call
    ? different.filter(({ handling }) => handling?.queue === blamed.handling?.queue)
    : cited.flatMap(({ step, role }) =>
        step !== blamed && role !== 'snapshot' && (step.parent === blamed.parent || role === 'missing') ? step : [],
      );
  // An ORM can send the cited write from elsewhere, when it commits.
  if (chosen && hasTrait(chosen.command.operation, 'deletes'))
    related.push(...steps.filter((step) => step.parent === chosen.parent && isSql(step)));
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
