/** Turns the arguments of `dlab step` into the moves to play. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { readHistory } from '../../common/history/read.ts';
import { userPath } from '../../common/platform/files/user-path.ts';
import { isSearchScene } from '../../common/protocol/search-scenes.ts';
import { foundChallengeId, maxMoves, moveKinds, parseMove } from '../../common/protocol/step/moves.ts';
import type { SavedSchedule } from '../../common/protocol/step/schedule.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import type { Challenge } from '../../course/challenge.ts';
import { idOf } from '../../course/lookup.ts';
import { moveSyntax, notAMove, readSchedule, tooManyMoves } from '../../course/sharing/schedule-file.ts';
import type { Arguments } from '../arguments/command-definitions.ts';
import { usageError } from '../arguments/language-and-usage-error.ts';
import { type AllLabs, knownLab, labNamed, unknownName } from '../find-labs.ts';

type Values = Arguments<'step'>['values'];

/** A key can contain commas too. */
const moveSeparator = new RegExp(`,(?=\\s|$|(?:${moveKinds.join('|')})(?: |$))`);

export interface StepInput extends Omit<SavedSchedule, 'format'> {
  /** A failing history from which to derive the moves. */
  readonly failure?: string;
}

/** Returns undefined if the arguments only ask for a list of challenges. */
export async function stepInput(
  all: AllLabs,
  target: string | undefined,
  values: Values,
): Promise<StepInput | undefined> {
  const isFile = target !== undefined && !labNamed(all, target) && (/[/\\.]/.test(target) || existsSync(target));
  const input = isFile ? await fromFile(all, userPath(target, 'dlab step'), values) : fromLab(all, target, values);
  if (!input) return undefined;
  const added = (values.moves ?? []).flatMap((list) => list.split(moveSeparator)).flatMap((move) => move.trim() || []);
  const moves = [...input.moves, ...added];
  const wrong = added.find((move) => !parseMove(move));
  const problem = moves.length > maxMoves ? tooManyMoves : wrong && notAMove(wrong);
  if (problem)
    throw usageError(text(`--moves: ${problem.en}.`, `--moves：${problem['zh-cn']}。`), wrong ? moveSyntax : undefined);
  return { ...input, moves };
}

function fromLab(all: AllLabs, lab: string | undefined, values: Values): StepInput | undefined {
  if (lab !== undefined && values.challenge !== undefined) {
    const { id, client, solution } = knownChallenge(all, lab, values.challenge);
    return { lab, challenge: id, client, moves: values.solution ? solution : [] };
  }
  const given = ['challenge', 'moves', 'client', 'command', 'save', 'html', 'junit'].some((name) => name in values);
  if (!given) return undefined;
  throw usageError(
    text('Specify a lab and --challenge, or a file.', '请指定实验和 --challenge，或者指定一个文件。'),
    text("Run 'dlab step' to list the challenges.", "运行 'dlab step' 可列出所有挑战。"),
  );
}

async function fromFile(all: AllLabs, file: string, values: Values): Promise<StepInput> {
  if (values.challenge !== undefined)
    throw usageError(text('Specify a file or --challenge, not both.', '文件和 --challenge 不能同时指定。'));
  const input = await readSchedule(file).catch(async (error: unknown): Promise<StepInput> => {
    if (!(error instanceof HumanError) || error.code !== 'no-schedule') throw error;
    const { lab, scene, client } = (await readHistory(file)).history.header;
    if (!isSearchScene(scene)) throw error;
    if (values.moves || values.adapt) {
      throw usageError(
        text('--moves and --adapt do not apply to a history.', '--moves 和 --adapt 不能用于历史文件。'),
        text('Convert it to a schedule with --save first.', '请先用 --save 把它转换为调度文件。'),
      );
    }
    return { lab, challenge: foundChallengeId, client, moves: [], failure: resolve(file) };
  });
  if (input.challenge !== foundChallengeId) knownChallenge(all, input.lab, input.challenge);
  const { lab } = knownLab(all, input.lab);
  const isBuiltIn = lab.folder === undefined && lab.clients.some(({ id }) => id === input.client);
  if (isBuiltIn || values.client || values.command) return input;
  throw usageError(
    text(
      `${file} was made with the client '${input.client}', which is not built in.`,
      `${file} 使用的客户端 '${input.client}' 不是内置客户端。`,
    ),
    text('Choose the code to run, for example with --client mine.', '请指定要运行的代码，例如 --client mine。'),
  );
}

function knownChallenge(all: AllLabs, lab: string, id: string): Challenge {
  const { challenges = [] } = knownLab(all, lab).lab;
  const found = challenges.find((known) => known.id === id);
  if (found) return found;
  throw challenges.length > 0 ? unknownName('challenge', id, challenges.map(idOf)) : noChallenges(lab);
}

export const noChallenges = (lab: string): HumanError =>
  new HumanError(
    'unknown-challenge',
    text(`The lab ${lab} has no challenges.`, `实验 ${lab} 没有挑战。`),
    text("Run 'dlab step' to list the challenges.", "运行 'dlab step' 可列出所有挑战。"),
  );
