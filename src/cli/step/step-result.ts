/** Formats a position in step mode: the moves so far, and then the verdict or the possible moves. */
import { basename } from 'node:path';
import { tableLines } from '../../common/platform/text-table.ts';
import type { Verdict } from '../../common/protocol/history.ts';
import type { ActorState, NextStep, StepState } from '../../common/protocol/step/step-state.ts';
import { processRedactor } from '../../common/redaction/process-secrets.ts';
import { isStatement } from '../../common/sql/analyze.ts';
import { text } from '../../common/text/text.ts';
import { headlineOf } from '../../common/verdicts/headline.ts';
import { language } from '../arguments/language-and-usage-error.ts';
import type { Result } from '../output/collect-results.ts';
import { formatLine, indented, verbatim } from '../output/output.ts';
import { incompleteJson, sceneMarks } from '../output/scene-result.ts';
import { explanationLines, verdictJson, verdictSigns } from '../output/verdict.ts';

export interface StepSubject {
  readonly lab: string;
  readonly client: string;
  readonly runtime: string;
  readonly adapted: boolean;
  /** The files that `--save` and `--html` wrote. */
  file?: string;
  page?: string;
}

type Activity = Pick<NextStep, 'command' | 'label' | 'line'>;

const maxCommandLength = 100;
const say = (en: string, zh: string): string => text(en, zh)[language];

export function formatStep(subject: StepSubject, state: StepState, verdict: Verdict | undefined): Result {
  const { challenge, played, actors, skipped, end } = state;
  const name = `${challenge.id} · ${subject.client}`;
  const possible = end ? [] : [...actors.flatMap(movesOf), ...state.moves];
  const problem = problemOf(state, subject.adapted);
  const marks = verdict && !problem ? sceneMarks(verdict) : undefined;
  const headline = verdict && headlineOf(verdict)[language];
  const moves = played.map((one, i) => [`${`${i + 1}.`.padStart(3)} ${one.move}`, describe(one)].map(formatLine));
  // A failure that was the goal still fails the command, but it is no surprise.
  const isSurprise = marks?.status === 'failed' && !end?.reached;
  const remark = isSurprise ? say('  (not the expected result)', '  （与预期不符）') : '';
  return {
    suite: subject.lab,
    name,
    status: marks?.status ?? 'undecided',
    message: problem ?? headline ?? '',
    json: {
      ...subject,
      challenge: challenge.id,
      played: played.map(({ time, ...move }) => localized(move)),
      skipped,
      finished: end !== undefined,
      reached: end?.reached,
      ...(verdict && { ...verdictJson(verdict), ...incompleteJson(verdict) }),
      expected: !problem && verdict?.expected === true,
      problem,
      ...(!end && { processes: actors.map((actor) => ({ ...actor, steps: actor.steps.map(localized) })), possible }),
      history: end?.file,
    },
    lines: [
      `${marks?.sign ?? verdictSigns.unknown} ${name} · ${challenge.title[language]}${remark}`,
      ...indented(
        end ? undefined : challenge.setup[language],
        ...tableLines(moves),
        subject.adapted && skipped.length > 0 ? say('Skipped: ', '已跳过：') + skipped.join(', ') : undefined,
        problem,
        ...(end ? [] : [...actors.flatMap(actorLines), say('Possible moves: ', '可走的步骤：') + possible.join(', ')]),
        end && goalLine(challenge.found !== undefined, end.reached),
        headline,
        ...(verdict ? explanationLines(verdict) : []),
        marks?.note,
        ...[verdict?.line && `${verdict.line.file}:${verdict.line.line}`, end?.file, subject.file, subject.page].map(
          verbatim,
        ),
      ),
    ],
  };
}

function goalLine(isFound: boolean, isReached: boolean): string {
  if (isFound && isReached) return say('The failure was reproduced.', '错误已重现。');
  if (isFound) return say('The failure was not reproduced.', '错误未重现。');
  return isReached ? say('The goal was reached.', '目标已达成。') : say('The goal was not reached.', '目标未达成。');
}

/** Returns why the schedule has no result. */
function problemOf({ played, skipped: [impossible], end }: StepState, adapted: boolean): string | undefined {
  const n = played.length + 1;
  if (impossible !== undefined && !adapted)
    return say(`Move ${n}, '${impossible}', is not possible.`, `第 ${n} 步 '${impossible}' 无法执行。`);
  return end ? undefined : say('The schedule is unfinished, so it has no verdict.', '调度尚未走完，因此没有结论。');
}

const movesOf = ({ steps, moves }: ActorState): string[] => [...steps.flatMap((step) => step.moves), ...moves];

const localized = (activity: Activity): object => ({ ...activity, label: activity.label?.[language] });

function actorLines({ process, status, steps }: ActorState): string[] {
  const states = {
    active: say('running', '运行中'),
    idle: say('idle', '空闲'),
    done: say('done', '已完成'),
    crashed: say('crashed', '已宕机'),
  };
  const lines = steps.map((step) => {
    const cause = [...(step.blockers ?? []), step.resource].filter(Boolean).join(', ');
    const state = step.status === 'ready' ? say('next', '下一步') : say('blocked', '被阻塞');
    return `${state}${cause && ` (${cause})`}: ${describe(step)}`;
  });
  return (lines.length > 0 ? lines : [states[status]]).map((line) => `  ${process} · ${line}`);
}

function describe({ command, label, line }: Activity): string {
  return `${command ? commandLine(command) : (label?.[language] ?? '')}${line ? `  ${basename(line.file)}:${line.line}` : ''}`;
}

function commandLine({ operation, args }: NonNullable<Activity['command']>): string {
  const name = isStatement(operation) ? [] : [operation.split('.')[1]?.toUpperCase() ?? operation];
  // Redact before shortening, because a part of a password would not be recognized.
  const words = [processRedactor().json(args) ?? []]
    .flat()
    .map((arg) => (typeof arg === 'string' ? arg : JSON.stringify(arg)));
  const whole = [...name, ...words].join(' ').replace(/\s+/g, ' ').trim();
  return whole.length > maxCommandLength ? `${whole.slice(0, maxCommandLength)}…` : whole;
}
