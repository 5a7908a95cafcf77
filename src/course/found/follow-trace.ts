/** Chooses the moves that repeat a trace, one position at a time. */
import { isDeepStrictEqual } from 'node:util';
import { sourceOf } from '../../common/faults/faults.ts';
import { maxMoves } from '../../common/protocol/step/moves.ts';
import type { RunOperation } from '../../common/run-model/model-types.ts';
import { analyzeCommand, isStatement } from '../../common/sql/analyze.ts';
import type { Option, StepScheduler } from '../../engine/step/step-scheduler.ts';
import type { TraceEntry } from './failure-trace.ts';
import { gateOf } from './request-senders.ts';

type Survey = ReturnType<StepScheduler['survey']>;

/** The most moves that a process may need in order to reach an entry, such as the rest of a polling round. */
const maxDetour = 4;

/** An entry with no matching move is skipped: its command may need no move, or depend on a request that was removed. */
export function followTrace(trace: readonly TraceEntry[]): (survey: Survey) => string {
  let [at, detour, played] = [0, 0, 0];
  return (survey) => {
    if (++played === maxMoves) return 'finish';
    for (; at < trace.length; at++, detour = 0) {
      const entry = trace[at] as TraceEntry;
      const match = matchOf(entry, survey);
      if (match) {
        [at, detour] = [at + 1, 0];
        return match.move;
      }
      const extra = detour < maxDetour && detourTo(entry, trace.slice(at + 1), survey);
      if (!extra) continue;
      detour += extra.waits ? maxDetour : 1;
      return extra.move;
    }
    // Removing a request can send the next one to another instance, whose commands are not in the trace.
    const rest = survey.options.find((one) => one.kind === 'run' && one.details.command && !one.actor?.script);
    return rest?.move ?? 'finish';
  };
}

function matchOf(
  { kind, target, request, command, during }: TraceEntry,
  { options, actors }: Survey,
): Option | undefined {
  const similar = options.filter((option) => option.kind === kind && option.target === target);
  const actor = actors.find(({ process }) => process === sourceOf(target));
  if (request) return similar.find(({ gate }) => gate === gateOf(request));
  if (!command) return kind !== 'run' || actor?.status === 'crashed' ? similar[0] : undefined;
  const ready = actor?.steps.flatMap((step) => (step.status === 'ready' && step.during === during ? step.moves : []));
  const same = similar.filter((option) => ready?.includes(option.move) && sends(option, command));
  return same.find(({ details }) => isDeepStrictEqual(details.command?.args, command.args)) ?? same[0];
}

/** Returns a move of the entry's process that no later entry accounts for. */
function detourTo(entry: TraceEntry, later: readonly TraceEntry[], { options }: Survey): Option | undefined {
  if (!entry.command && !entry.request) return undefined;
  const own = options.filter(({ kind, actor }) => kind === 'run' && actor?.process === sourceOf(entry.target));
  const isExpected = (option: Option): boolean =>
    later.some(({ target, command }) => target === option.target && command && sends(option, command));
  // A lock client cannot start an operation until its previous one has ended, which can take another attempt.
  const mustFinish = entry.request?.key !== undefined;
  return own.find((option) => option.waits || (option.details.command && (mustFinish || !isExpected(option))));
}

/** Compares commands without their values, because tokens, IDs and leases differ between runs. */
function sends({ details: { command } }: Option, { name, args }: RunOperation): boolean {
  const shapeOf = (value: unknown): string => analyzeCommand({ operation: name, value }).shape;
  return command?.operation === name && (!isStatement(name) || shapeOf(command.args) === shapeOf(args));
}
