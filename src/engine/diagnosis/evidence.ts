/** Collects the facts about a failing run that concern the code under test. */

import { isAbsolute } from 'node:path';
import type { Fault, SourceLine } from '../../common/protocol/history.ts';
import type { FaultInterval } from '../../common/run-model/model-types.ts';
import { endOf, isCall } from '../../common/run-model/operations.ts';
import { writtenAt } from '../../common/run-model/row-changes.ts';
import { type RunModel, runModelOf } from '../../common/run-model/run-model.ts';
import { crashDuring } from '../../common/run-model/run-queries.ts';
import type { Text } from '../../common/text/text.ts';
import type { ObservedRun } from './passing-runs.ts';
import { SourceIndex } from './source-index.ts';
import { type Command, type CommandShape, labeledTasks, type Task } from './trace.ts';

export interface CodeUnderTest {
  /** The text of the first file under test. Without it, only the lines that the history records are available. */
  readonly source?: string | undefined;
  /** The processes that run the code. By default, all processes except those that only report other files' lines. */
  readonly processes?: readonly string[];
  readonly rules?: LabRules | undefined;
}

export interface Evidence {
  readonly run: RunModel;
  readonly verdict: ObservedRun['verdict'];
  /** The time by which the damage was done. */
  readonly end: number;
  /** The operations of the code under test. */
  readonly tasks: readonly Task[];
  /** The commands of the code under test, in order. */
  readonly commands: readonly Command[];
  /** The commands of all processes, in order. Only the code under test has source lines. */
  readonly allCommands: readonly Command[];
  /** The command that the checker blamed, if the code under test sent it. */
  readonly blamed: Command | undefined;
  /** The operations that the checker cited, starting with the one that it blamed. */
  readonly cited: readonly Task[];
  readonly index: SourceIndex;
  /** Whether the lines were found by searching the source text. */
  readonly hasMatchedLines: boolean;
  lineOf(step: CommandShape, task: Task): SourceLine | undefined;
}

/** One observed reaction of the code. */
export interface Reaction {
  readonly reaction: Text;
  readonly advice?: Text | undefined;
  readonly task: Task;
  /** The command to point to. */
  readonly command?: Command | undefined;
  /** A more precise line than the command's. */
  readonly line?: SourceLine | undefined;
  readonly time: number;
  /** Whether the reaction is a mistake in itself, which makes its line preferable to the line that did the damage. */
  readonly isMistake?: boolean;
  /** Whether the mistake produced bad state, so that the command that did the damage is itself correct. */
  readonly isOrigin?: boolean;
  /** A later operation, and what it did. */
  readonly sequel?: { readonly task: Task; readonly reaction: Text | undefined } | undefined;
  /** Set if the reaction tells everything that changed the data from this time on. */
  readonly since?: number;
}

export type Rule = (evidence: Evidence) => Reaction | undefined;

/** The rules that know one lab's operations. Among equally strong reactions, the earlier rule wins. */
export interface LabRules {
  /** Tried before the shared rules that interpret errors, crashes and timing. */
  readonly early?: readonly Rule[];
  /** The rules that take the place of shared ones. */
  readonly replacements?: ReadonlyMap<Rule, Rule>;
}

/** Returns the part of a reaction that identifies a command as the origin of the damage. */
export function mistakeAt(command: Command): Omit<Reaction, 'reaction'> {
  return { task: command.task, command, time: command.from, isMistake: true, isOrigin: true };
}

/** Histories use relative paths for built-in code, so any other absolute path is a file that the learner imported. */
export function ownLine(line: SourceLine | undefined, files: readonly string[]): SourceLine | undefined {
  if (!line) return undefined;
  return files.includes(line.file) || (isAbsolute(line.file) && !line.file.includes('/node_modules/'))
    ? line
    : undefined;
}

export function evidenceOf({ events, verdict }: ObservedRun, files: readonly string[], code: CodeUnderTest): Evidence {
  const run = runModelOf(events.toSorted((a, b) => a.time - b.time));
  const allTasks = labeledTasks(run);
  const allCommands = allTasks.flatMap((task) => task.commands).sort((a, b) => a.from - b.from);
  const withLines = Map.groupBy(
    allCommands.filter(({ line }) => line),
    ({ process }) => process,
  );
  const isOwn = ({ invoke: { process } }: Task | Command): boolean =>
    code.processes?.includes(process) ?? withLines.get(process)?.some(({ line }) => ownLine(line, files)) ?? true;
  const [tasks, commands] = [allTasks.filter(isOwn), allCommands.filter(isOwn)];
  const index = new SourceIndex(files[0] ?? '', code.source ?? '');
  const hasRecordedLines = commands.some(({ invoke }) => invoke.line);
  const located = new Map<string, SourceLine | undefined>();
  const lineOf = (step: CommandShape, { invoke: { operation } }: Task, previous?: number): SourceLine | undefined => {
    if (step.line || hasRecordedLines) return ownLine(step.line, files);
    const key = `${operation} ${step.signature} ${previous}`;
    if (!located.has(key)) located.set(key, index.locate(step, operation, previous));
    return located.get(key);
  };
  const own = new Set(tasks);
  for (const task of allTasks) {
    for (const [i, command] of task.commands.entries()) {
      const previous = task.commands[i - 1];
      if (!own.has(task)) command.line = undefined;
      else if (!hasRecordedLines && previous?.signature === command.signature) command.line = previous.line;
      else command.line = lineOf(command, task, previous?.line?.line);
    }
  }
  const cited = [verdict.guilty ?? -1, ...verdict.operations.toReversed()]
    .flatMap((op) =>
      tasks.filter((one) => one.op === op || one.parent === op || one.commands.some((sent) => sent.op === op)),
    )
    // The critical section is not the learner's code, so cite the operation that led into it.
    .flatMap((task) =>
      task.name === 'work'
        ? (tasks.findLast(
            ({ invoke }) => invoke.process === task.process && invoke.operation !== 'work' && invoke.time < task.from,
          ) ?? [])
        : task,
    );
  const blamed = commands.find(({ op }) => op === verdict.guilty);
  // If the code under test also handled the blamed call, the decision was made in the handler.
  const call = blamed ?? (cited[0]?.commands.every(isCall) ? cited[0].commands.at(-1) : undefined);
  if (call?.completion?.type === 'ok') cited.unshift(...tasks.filter(({ parent }) => parent === call.op));
  const end = Math.max(verdict.interval?.to ?? verdict.time, blamed?.completion?.time ?? 0);
  const hasMatchedLines = !hasRecordedLines && commands.some(({ line }) => line);
  return { run, verdict, end, tasks, commands, allCommands, blamed, cited, index, hasMatchedLines, lineOf };
}

const idsIn = (data: string): string[] => data.match(/\b[a-z]+-\d+\b/g) ?? [];

/** Returns the IDs of the requests that a verdict is about. A branch's ID, such as 'order-1:orders', contains one. */
export function mentionedIds({ verdict }: Pick<Evidence, 'verdict'>): string[] {
  return (verdict.ids ?? []).flatMap(idsIn);
}

/** Returns whether an operation is the verdict's `actor`, or another execution of it by the same process. */
export function isActor({ verdict: { actor } }: Evidence, { invoke }: Task): boolean {
  return invoke.process === actor?.process && invoke.operation === actor.operation;
}

/** Returns whether an operation's request contains an ID that the verdict is about, such as 'order-1'. */
export function isMentioned(evidence: Pick<Evidence, 'verdict'>, { invoke }: Pick<Task, 'invoke'>): boolean {
  const request = JSON.stringify(invoke.value ?? '');
  return mentionedIds(evidence).some((id) => request.includes(`"${id}"`));
}

/** Returns whether the verdict is about particular requests, and an operation handled a different one. */
export function isUnrelated(evidence: Evidence, task: Task): boolean {
  return (
    idsIn(JSON.stringify(task.args ?? '')).length > 0 &&
    !isMentioned(evidence, task) &&
    evidence.tasks.some((one) => isMentioned(evidence, one))
  );
}

/** Returns whether a task ended because its process was killed. */
export function wasKilled({ run }: Evidence, task: Task | Command): boolean {
  return crashDuring(run, task) !== undefined;
}

/** Returns the faults of one kind on the link that carried a command. */
export function linkFaults({ run }: Evidence, { process, service }: Command, kind: Fault['fault']): FaultInterval[] {
  return run.faultsOf(kind).filter(({ target }) => target === `${process}>${service}`);
}

/** Returns when a command took effect on its server, which a fault can delay long after the command was sent. */
export function effectTime(evidence: Evidence, command: Command): number {
  const { from } = command;
  const [change] = evidence.run.changesBy(command);
  const outage = linkFaults(evidence, command, 'cut').find((cut) => cut.from <= from && from < cut.to);
  return Math.min(endOf(command), Math.max(from, change ? writtenAt(change.state) : (outage?.to ?? from)));
}
