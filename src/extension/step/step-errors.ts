import { codeChoices } from '../../common/course/client-choices.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import { maxMoves } from '../../common/protocol/step/moves.ts';
import type { StepState } from '../../common/protocol/step/step-state.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { hasChallenge, type Play } from './play.ts';

const chooseAnother = text('Run the Step Mode command to choose one.', '请运行“单步模式”命令重新选择。');

/**
 * Returns the wanted client, or else the challenge's flawed one.
 * @throws HumanError 'unknown-challenge' or 'unknown-client'
 */
export function requireChallenge(lab: LabInfo, wanted: Pick<Play, 'challenge'> & Partial<Play>): string {
  const { challenge, client = lab.challenges?.find(({ id }) => id === challenge)?.client ?? '' } = wanted;
  if (!hasChallenge(lab, wanted)) {
    const cause = text(`The lab ${lab.id} has no challenge "${challenge}".`, `实验 ${lab.id} 没有挑战“${challenge}”。`);
    throw new HumanError('unknown-challenge', cause, chooseAnother);
  }
  if (codeChoices(lab).some(({ id }) => id === client)) return client;
  const cause = text(`The lab ${lab.id} has no client "${client}".`, `实验 ${lab.id} 没有客户端“${client}”。`);
  throw new HumanError('unknown-client', cause, chooseAnother);
}

/** @throws HumanError 'schedule-too-long' */
export function requireRoomForMove({ played }: StepState): void {
  if (played.length < maxMoves) return;
  const cause = text(`A schedule can have at most ${maxMoves} moves.`, `一个调度最多只能有 ${maxMoves} 步。`);
  throw new HumanError('schedule-too-long', cause, text('Undo a move, or restart.', '请撤销一步，或重新开始。'));
}

export function noPosition(): HumanError {
  const cause = text('No challenge is running.', '当前没有正在运行的挑战。');
  return new HumanError('no-schedule', cause, text('Start or resume a challenge first.', '请先开始或继续一个挑战。'));
}
