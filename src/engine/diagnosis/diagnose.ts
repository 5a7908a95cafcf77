/** Explains a failing run in terms of the code under test: the fault, the code's reaction and the line to change. */

import type { SourceLine } from '../../common/protocol/history.ts';
import { endOf } from '../../common/run-model/operations.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { VerdictDiagnosis } from '../../common/verdicts/diagnosis.ts';
import { resentStatementReaction } from './aborted-transactions.ts';
import { describeFaults } from './describe-faults.ts';
import { errorReaction } from './error-reaction.ts';
import {
  type CodeUnderTest,
  type Evidence,
  effectTime,
  evidenceOf,
  isActor,
  isUnrelated,
  type LabRules,
  ownLine,
  type Reaction,
  wasKilled,
} from './evidence.ts';
import { expiryReaction } from './expiry-reaction.ts';
import {
  citedReaction,
  duplicateReaction,
  gaveUpReaction,
  stuckReaction,
  unaskedReaction,
} from './operation-reactions.ts';
import type { ObservedRun, PassingRuns } from './passing-runs.ts';
import { commandText, listOf, phrase, quote, sentences } from './phrases.ts';
import { deletedRecordReaction, passedGuardReaction } from './record-reactions.ts';
import { earlierChange, tokenReaction } from './state-origin.ts';
import { loweredFenceReaction, mixedRequestsReaction } from './state-reactions.ts';
import { crashReaction, raceReaction } from './timing-reactions.ts';
import { hasFailed, isBoundary, isChange } from './trace.ts';
import { ignoredConflictReaction, overlookedRowReaction, recordWithoutEffectReaction } from './write-reactions.ts';
import { foreignDeleteReaction, queuedTwiceReaction } from './znode-reactions.ts';

export interface Diagnosis extends Omit<VerdictDiagnosis, 'replays'> {
  /** A line in the code under test, or undefined if neither the history nor the source text provides one. */
  readonly line: SourceLine | undefined;
  /** The `op` of the command or operation that the line belongs to. */
  readonly guilty: number | undefined;
}

export interface DiagnosisOptions extends CodeUnderTest {
  /** The run that `failing` replays. Its branch coverage is used if both runs went wrong at the same command. */
  readonly original?: ObservedRun | undefined;
}

export const failedToStart: Text = text(
  'The code failed before it handled any operation.',
  '代码还没有处理任何操作就出错了。',
);

/** A branch is timestamped when its report arrives, which can be this many nanoseconds after it ran. */
const coverageLag = 20e6;

/** @param files The files under test, named as in the history. */
export function diagnose(
  failing: ObservedRun,
  passing: PassingRuns,
  files: readonly string[],
  options: DiagnosisOptions = {},
): Diagnosis {
  const evidence = evidenceOf(failing, files, options);
  const { verdict, blamed, index } = evidence;
  const fault = describeFaults(evidence.run, blamed && isDecided(evidence) ? blamed.from : evidence.end);
  const checkerLine = ownLine(verdict.line, files) ?? blamed?.line;
  const reactions = reactionsOf(evidence, options.rules);
  const [main] = reactions;
  if (!main) {
    return { fault, reaction: failedToStart, line: checkerLine, guilty: verdict.guilty };
  }
  const { original = failing } = options;
  const covered = original === failing ? main : reactionsOf(evidenceOf(original, files, options), options.rules)[0];
  const isAlike = covered?.command?.signature === main.command?.signature;
  const branches = covered && isAlike ? rareBranches(original, covered, passing) : [];
  const reaction = sentences(
    ...inOrderOfEffect(evidence, main, reactions, passing),
    branches.length > 0 &&
      phrase(
        'The run reached code that passing runs rarely or never executed: {0}.',
        '这次运行执行到了通过的运行很少或从未执行的代码：{0}。',
        listOf(branches.map(({ line }) => phrase('line {0}', '第 {0} 行', line))),
      ),
    evidence.hasMatchedLines && text('(Lines are inferred from the source text.)', '（行号根据源代码文本推断。）'),
  );
  const report = { fault, reaction, advice: isDecided(evidence) ? verdict.advice : (main.advice ?? verdict.advice) };
  if (checkerLine && prefersChecker(evidence, main)) return { ...report, line: checkerLine, guilty: verdict.guilty };
  // An operation that answered without asking any server has no command to point to.
  const silent = evidence.cited[0]?.commands.length === 0 && !main.isMistake ? evidence.cited[0] : undefined;
  if (silent)
    return {
      ...report,
      line: index.definitionOf(silent.invoke.operation) ?? main.command?.line,
      guilty: silent.op,
    };
  const line =
    main.line ??
    ownLine(branches.at(-1), files) ??
    main.command?.line ??
    index.definitionOf(main.task.name) ??
    checkerLine;
  return { ...report, line, guilty: (main.command ?? main.task).op };
}

/** Tells the reactions, and the change that the main one relied on, in the order in which they took effect. */
function inOrderOfEffect(
  evidence: Evidence,
  main: Reaction,
  reactions: readonly Reaction[],
  passing: PassingRuns,
): (Text | undefined)[] {
  const parts = reactions.flatMap((one) => {
    const { reaction, sequel, command, since } = one;
    const time = since ?? Math.max(one.time, command && !sequel ? effectTime(evidence, command) : 0);
    const missing = one === main && !sequel && !one.isOrigin ? missingCommands(evidence, one, passing) : undefined;
    return [
      { reaction, time },
      sequel ? { reaction: sequel.reaction, time: sequel.task.from } : { reaction: missing, time },
    ];
  });
  const earlier = main.isMistake ? undefined : earlierChange(evidence, main);
  if (earlier && earlier.time < (main.since ?? Infinity)) parts.unshift(earlier);
  return parts.sort((a, b) => a.time - b.time).map(({ reaction }) => reaction);
}

/** Returns at most two reactions, starting with the one that says most about what to change. */
function reactionsOf(evidence: Evidence, { early = [], replacements }: LabRules = {}): Reaction[] {
  const cited = citedReaction(evidence);
  const deleted = deletedRecordReaction(evidence);
  const rank = ({ isMistake, advice }: Reaction): number => (isMistake ? 2 : advice ? 1 : 0);
  const found = [
    foreignDeleteReaction,
    queuedTwiceReaction,
    mixedRequestsReaction,
    resentStatementReaction,
    ...early,
    loweredFenceReaction,
    ignoredConflictReaction,
    recordWithoutEffectReaction,
    crashReaction,
    stuckReaction,
    raceReaction,
    // Deleting the record is what keeps recovery from repairing an earlier error.
    () => deleted,
    errorReaction,
    expiryReaction,
    tokenReaction,
    (all: Evidence) => (deleted ? undefined : passedGuardReaction(all)),
    overlookedRowReaction,
    unaskedReaction,
    gaveUpReaction,
    duplicateReaction,
  ]
    .flatMap((rule) => (replacements?.get(rule) ?? rule)(evidence) ?? [])
    .sort((a, b) => rank(b) - rank(a))
    .filter((one, i, all) => all.findIndex(({ command }) => command === one.command) === i);
  // The rule that explained the failure has named the mistake, so only its command remains to be described.
  if (isDecided(evidence) && cited)
    return [found.find(({ command }) => command && command === evidence.blamed) ?? cited];
  const [main] = found;
  // Other operations only suffered from a mistake, so describing them would distract from it.
  if (main?.isMistake) return found.filter(({ task }) => task === main.task).slice(0, 2);
  // Errors that other operations survived do not explain why this one never finished.
  if (main && evidence.verdict.reason === 'hung' && main.task === cited?.task)
    return found.filter(({ task, advice }) => task === main.task || advice || wasKilled(evidence, task)).slice(0, 2);
  if (!cited || found.some(({ task, sequel }) => task === cited.task || sequel?.task === cited.task))
    return found.slice(0, 2);
  if (!main) return [cited];
  // The last operation of a run, or one for another order, adds nothing to a crash and its recovery.
  if (main.sequel && (evidence.cited.length === 0 || isUnrelated(evidence, cited.task))) return [main];
  // If the checker's explanation names the cited operation, an error elsewhere only set the stage.
  const isNamed = evidence.verdict.outcome === 'violated' && isActor(evidence, cited.task);
  return main.advice || (cited.command && !isNamed) ? [main, cited] : [cited, main];
}

/** Returns whether the verdict's own rule gave advice about a command or an operation of the code under test. */
function isDecided({ verdict, blamed, cited }: Evidence): boolean {
  return verdict.advice !== undefined && (blamed ?? cited[0])?.op === (verdict.guilty ?? -1);
}

/** A checker blames the command that did the damage. That line is kept unless the code made an observable mistake. */
function prefersChecker(evidence: Evidence, { isMistake, isOrigin, task, command }: Reaction): boolean {
  const { verdict, blamed, cited } = evidence;
  if (verdict.outcome === 'aborted' || isDecided(evidence)) return true;
  if (isOrigin || (blamed && blamed.task !== task && isUnrelated(evidence, blamed.task))) return false;
  // The end of a transaction, or the call to a handler, says less than a statement inside it.
  const isWrapper = blamed ? isBoundary(blamed) && !hasFailed(blamed) : task === cited[0] && task.parent !== undefined;
  return !isMistake && !(command && isWrapper);
}

/** Describes the changes that the nearest passing execution of the operation made and the failing one did not. */
function missingCommands(evidence: Evidence, { task, command }: Reaction, passing: PassingRuns): Text | undefined {
  // An operation that passed an error on, or a loop that is still running, did not skip anything.
  if (task.completion?.type !== 'ok' && !wasKilled(evidence, task)) return undefined;
  const steps = passing.nearest(task) ?? [];
  const at = steps.findIndex(({ signature }) => signature === command?.signature);
  if (command && at === -1) return undefined;
  const sent = new Set(task.commands.map(({ signature }) => signature));
  const missing = steps
    .slice(at + 1)
    .filter(
      (step) => !sent.has(step.signature) && (isChange(step) || (command ? step.name === 'COMMIT' : !isBoundary(step))),
    );
  if (missing.length === 0) return undefined;
  const list = listOf(missing.map((step) => commandText({ ...step, line: evidence.lineOf(step, task) })));
  return phrase(
    'In the nearest passing run, {0} went on to send {1}.',
    '在最接近的一次通过的运行中，{0} 接着发送了 {1}。',
    quote(task.name),
    list,
  );
}

/** Returns the rarely executed lines that ran between a failed command and the operation's next step. */
function rareBranches({ coverage }: ObservedRun, { task, command }: Reaction, passing: PassingRuns): SourceLine[] {
  if (!coverage || !command || !hasFailed(command)) return [];
  const { time, process } = command.invoke;
  const to = task.commands.find(({ from }) => from > time)?.from ?? endOf(task) + coverageLag;
  return coverage.hits
    .filter((hit) => hit.process === process && hit.time >= time && hit.time <= to && passing.isRare(hit.branch.id))
    .map(({ branch: { file, line } }) => ({ file, line }));
}
