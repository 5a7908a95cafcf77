/** Plays written moves on a scheduler, adapts them to other code, and finishes a run. */
import { setTimeout as delay } from 'node:timers/promises';
import { maxMoves, parseMove } from '../../common/protocol/step/moves.ts';
import type { PlayedMove } from '../../common/protocol/step/step-state.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import type { Stage } from '../stage/stage.ts';
import type { Option, StepScheduler } from './step-scheduler.ts';
import type { StepWorkload } from './step-workload.ts';

/** How often, and how many milliseconds apart, to look for work that a busy machine has delayed. */
const late = { checks: 20, interval: 50 };
/** After this many identical steps, a process is taken to be polling, and then to be stuck. */
const repeats = { polling: 2, stuck: 12 };

const identityOf = ({ target, details, waits }: Option): string => JSON.stringify([target, waits ?? details]);

/** Returns the option for a move, or undefined if the move is not possible. */
export async function findMove(scheduler: StepScheduler, move: string): Promise<Option | undefined> {
  const find = (): Option | undefined => scheduler.survey().options.find((option) => option.move === move);
  for (let check = 0; check < late.checks && !find(); check++) await delay(late.interval);
  return find();
}

/** Like {@link findMove} for a move from other code, but first plays the commands that this code sends before it. */
export async function adaptMove(
  scheduler: StepScheduler,
  move: string,
  played: PlayedMove[],
): Promise<Option | undefined> {
  const { kind, target = '' } = parseMove(move) ?? {};
  const seen = new Set<string>();
  while (played.length < maxMoves - 1) {
    const { options } = scheduler.survey();
    const similar = options.filter((option) => option.kind === kind && option.target === target);
    if (similar.length > 0) return similar.find((option) => option.move === move) ?? similar.at(-1);
    const extra = options.find((one) => one.kind === 'run' && one.target.startsWith(`${target.split('>')[0]}>`));
    if (!extra || seen.has(identityOf(extra))) break;
    seen.add(identityOf(extra));
    await scheduler.play(extra, played);
  }
  return undefined;
}

/**
 * Runs one process after another, starting with those that have moved, so that finishing adds no race of its own.
 * @throws HumanError 'scene-stuck' if a script cannot end.
 */
export async function finishRun(
  stage: Stage,
  scheduler: StepScheduler,
  workload: StepWorkload,
  played: readonly PlayedMove[],
): Promise<void> {
  const moved = new Set(played.map(({ move }) => parseMove(move)?.target.split('>')[0]));
  const isLater = ({ actor }: Option): number => Number(!moved.has(actor?.process));
  const { scripts } = scheduler;
  const counts = new Map<string, number>();
  const countOf = (option: Option): number => counts.get(identityOf(option)) ?? 0;
  const rank = (option: Option): number => Math.floor(countOf(option) / repeats.polling) + (option.waits ? 1 : 0);
  for (let step = 0; step < maxMoves; step++) {
    const { options, actors } = scheduler.survey();
    const isCrashed = ({ actor }: Option): boolean =>
      actors.some(({ process, status }) => process === actor?.process && status === 'crashed');
    const isOver = scripts.unfinished.length === 0;
    const ready = options.filter(({ kind }) => kind === 'run');
    const [next] = ready
      .filter((one) => !isOver || !(one.waits || one.actor?.endless))
      .sort((a, b) => rank(a) - rank(b) || isLater(a) - isLater(b));
    // When nobody makes progress, time passes: leases and dead sessions expire, and calls time out.
    const timeout =
      !isOver && (!next || countOf(next) >= 2 * repeats.polling)
        ? options.find(
            (one) =>
              one.kind === 'expire' || (one.kind === 'expire-session' ? isCrashed(one) : !next && one.kind === 'drop'),
          )
        : undefined;
    const chosen = ready.find(isCrashed) ?? timeout ?? next;
    if (!chosen || countOf(chosen) >= repeats.stuck) break;
    counts.set(identityOf(chosen), countOf(chosen) + 1);
    await scheduler.play(chosen);
  }
  await scheduler.release();
  await workload.after?.(stage);
  for (let check = 0; check < late.checks && scripts.unfinished.length > 0; check++) await delay(late.interval);
  const stuck = scripts.unfinished.join(', ');
  if (!stuck) return;
  await stage.refreshState();
  throw new HumanError(
    'scene-stuck',
    text(`${stuck} could not finish after these moves.`, `走完这些步之后，${stuck} 无法结束。`),
    text('Undo a move to see where progress stopped.', '请撤销一步，查看停在了哪里。'),
  );
}
