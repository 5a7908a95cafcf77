/** Proves a lab: that each of the things it says of itself is so, on real servers. */

import { resolve } from 'node:path';
import { labsFolder } from '../../platform/package-paths.ts';
import { type LabInfo, mine } from '../../protocol/catalogue.ts';
import type { Verdict } from '../../protocol/history.ts';
import type { Text } from '../../protocol/text.ts';
import { text } from '../../protocol/text.ts';
import { hardestFirst, isInExercise, type Lab, type Scene } from '../lab.ts';
import type { SearchLimits } from '../session/break-my-code.ts';
import type { LabSession } from '../session/lab-session.ts';
import type { SavedRun } from '../session/run-presenter.ts';
import { type Claim, refuteIfPatchFails } from './claim.ts';
import { type Answer, answersOf, withAnswerFile } from './sample-answers.ts';
import { verifySearch } from './verify-search.ts';

/** What the code of an exercise may come to, besides a violation: it was not finished. */
const unfinished = ['threw', 'hung', 'operation-failed', 'scene-stuck'];
/** How a scene ends that waits for what only its fault brings about. */
const stuck = ['scene-stuck', 'hung', 'operation-failed', 'timeout'];

interface VerifyOptions extends Partial<Pick<SearchLimits, 'seed' | 'onAborted'>> {
  progress?(message: Text): void;
}

/**
 * Plays the lab with all code that it has, side by side, and tells claim by claim what came of it.
 * @param session one that offers the lab; it is opened here, and left open
 * @param seconds so long at the most each code is struck between its commands, where the lab can be searched; 0: not at all
 * @throws HumanError when the lab cannot be opened at all; the signal's reason when aborted
 */
export async function* verifyLab(
  lab: Lab,
  info: LabInfo,
  session: Pick<LabSession, 'open' | 'runInBackground' | 'search' | 'reset' | 'fingerprint'>,
  signal: AbortSignal,
  seconds: number,
  { seed = 1, progress = () => {}, onAborted }: VerifyOptions = {},
): AsyncGenerator<Claim> {
  yield guides(info);
  await session.open(lab.id, signal, (step) => progress(step.text));
  // The servers may be those of the lab before.
  await session.reset();
  const before = await session.fingerprint();
  const over = new AbortController();
  const ends = AbortSignal.any([signal, over.signal]);
  const run = (scene: Scene, code: { client: string; mine?: string; faultless?: boolean }): Promise<SavedRun> =>
    session.runInBackground({ scene: scene.id, ...code }, ends);
  const refuted = new Set<string | undefined>();
  try {
    const claims = claimsOf(lab, run);
    for (const claim of claims) claim.catch(() => {});
    for (const coming of claims) {
      const claim = await coming;
      // An aborted run neither proves nor refutes anything.
      signal.throwIfAborted();
      if (!claim.proven) refuted.add(claim.client);
      yield claim;
    }
    // By itself, so on the servers that are looked at: what it leaves there a reset has to take.
    const [scene, client] = [lab.scenes.at(-1), lab.clients.at(-1)];
    if (scene && client) await run(scene, { client: client.id });
  } finally {
    over.abort();
  }
  if (lab.search && seconds > 0) {
    const limits = { seconds, seed, onAborted, extent: 'brief' } as const;
    yield* verifySearch(lab, (code) => session.search(code, limits, signal, progress), refuted);
  }
  await session.reset();
  const same = (await session.fingerprint()) === before;
  yield {
    claim: 'reset',
    proven: same,
    sentence: same
      ? text(
          'After a reset the servers hold what they held before the first run.',
          '重置之后，服务器的内容与首次运行之前一致。',
        )
      : text(
          'After a reset the servers hold something else than before the first run.',
          '重置之后，服务器的内容与首次运行之前不一致。',
        ),
  };
}

/** All that is proven by playing; each begins at once, and is played in its turn. */
function claimsOf(
  lab: Lab,
  run: (scene: Scene, code: { client: string; mine?: string; faultless?: boolean }) => Promise<SavedRun>,
): Promise<Claim>[] {
  const own = (file: string): { client: string; mine: string } => ({ client: mine, mine: resolve(labsFolder, file) });
  const given = exercise(lab, (scene) => run(scene, own(lab.exercise.file)));
  const solved = lab.scenes
    .filter(isInExercise)
    .map(async (scene) => solution(scene, await run(scene, own(lab.exercise.solution))));
  const outcomes = lab.scenes.flatMap((scene) =>
    lab.clients.flatMap(({ id: client }) => {
      const expected = scene.expect[client];
      if (expected === undefined) return [];
      const told = run(scene, { client }).then((result) => outcome(scene, client, expected, result));
      if (expected !== 'violated' || scene.faults === false) return [told];
      return [told, run(scene, { client, faultless: true }).then((result) => cause(scene, client, result))];
    }),
  );
  const answers = answersOf(lab).map((one) => answer(lab, one, (scene, file) => run(scene, own(file))));
  return [given, ...solved, ...outcomes, ...answers];
}

/** That a lab has an info at all proves it: `describeLab` compares its guides. */
function guides({ scenes, exercise: { hints } }: LabInfo): Claim {
  const [n, m] = [scenes.length, hints.length];
  if (m > 0) {
    const sentence = text(
      `Both guides have the same scenes (${n}), the same hints (${m}) and an exercise.`,
      `两份指南的场景（${n} 个）和提示（${m} 条）一致，也都有练习。`,
    );
    return { claim: 'guides', proven: true, sentence };
  }
  return { claim: 'guides', proven: false, sentence: text('The guides have no hints.', '指南里没有提示。') };
}

/** Played until it breaks: first where the lab says that its clients do. */
async function exercise(lab: Lab, run: (scene: Scene) => Promise<SavedRun>): Promise<Claim> {
  for (const scene of hardestFirst(lab)) {
    const { verdict, file } = await run(scene);
    const { outcome: came, reason = '', sentence } = verdict;
    const about = { claim: 'exercise', scene: scene.id, history: file } as const;
    if (came === 'violated' || unfinished.includes(reason)) {
      const words = text(
        `The exercise as given breaks ${scene.id}: ${sentence.en}`,
        `练习的初始代码在 ${scene.id} 里没守住：${sentence['zh-cn']}`,
      );
      return { ...about, proven: true, sentence: words };
    }
    if (came === 'aborted') {
      const words = text(
        `The exercise as given cannot be run: ${sentence.en}`,
        `练习的初始代码无法运行：${sentence['zh-cn']}`,
      );
      return { ...about, proven: false, sentence: words };
    }
  }
  const nothing = text(
    'The exercise as given breaks no scene: there is nothing to do.',
    '练习的初始代码在所有场景里都守住了：没有什么可改的。',
  );
  return { claim: 'exercise', proven: false, sentence: nothing };
}

/** Played until it does not hold. */
async function answer(
  lab: Lab,
  { id, kind, file }: Answer,
  run: (scene: Scene, file: string) => Promise<SavedRun>,
): Promise<Claim> {
  const about = { claim: 'answer', client: id } as const;
  const running = withAnswerFile(lab, file, async (whole): Promise<Claim> => {
    for (const scene of hardestFirst(lab)) {
      const { verdict, file: history } = await run(scene, whole);
      if (verdict.outcome === 'holds' || (kind === 'wrong' && verdict.outcome === 'unknown')) continue;
      const broke = verdict.outcome === 'violated' || unfinished.includes(verdict.reason ?? '');
      return { ...about, scene: scene.id, proven: kind === 'wrong' && broke, sentence: told(verdict), history };
    }
    return { ...about, proven: kind === 'right', sentence: text('No scene breaks it.', '每个场景它都守住了。') };
  });
  return refuteIfPatchFails(about, running);
}

function solution(scene: Scene, { verdict, file }: SavedRun): Claim {
  const proven = verdict.outcome === 'holds';
  const words = proven
    ? text(`The solution holds: ${verdict.sentence.en}`, `答案守住了：${verdict.sentence['zh-cn']}`)
    : text(`The solution does not hold: ${told(verdict).en}`, `答案没有守住：${told(verdict)['zh-cn']}`);
  return { claim: 'solution', scene: scene.id, proven, sentence: words, history: file };
}

function outcome(scene: Scene, client: string, expected: 'holds' | 'violated', { verdict, file }: SavedRun): Claim {
  const proven = verdict.outcome === expected;
  const should = expected === 'violated' ? text('break', '守不住') : text('hold', '守住');
  const words = proven
    ? verdict.sentence
    : text(
        `It should ${should.en}, and it did not: ${told(verdict).en}`,
        `应当${should['zh-cn']}，实际没有：${told(verdict)['zh-cn']}`,
      );
  return { claim: 'outcome', scene: scene.id, client, proven, sentence: words, history: file };
}

/** A scene that cannot come to its end without its faults has shown no violation; one that could not be judged has shown nothing. */
function cause(scene: Scene, client: string, { verdict, file }: SavedRun): Claim {
  const { outcome: came, reason = '' } = verdict;
  const about = { claim: 'cause', scene: scene.id, client, history: file } as const;
  if (scene.brokenAnyway && came === 'violated') {
    const words = text(
      'It breaks without the faults, too, as the scene says.',
      '不施加故障也守不住，与场景的说明一致。',
    );
    return { ...about, proven: true, sentence: words };
  }
  if (came === 'violated') {
    const words = text(
      `It breaks without the faults, too, so they are not what breaks it: ${verdict.sentence.en}`,
      `不施加故障也守不住，可见原因不是故障：${verdict.sentence['zh-cn']}`,
    );
    return { ...about, proven: false, sentence: words };
  }
  if (came === 'aborted' && !stuck.includes(reason)) {
    const words = text(
      `Without the faults it could not be judged: ${told(verdict).en}`,
      `不施加故障时无法判定：${told(verdict)['zh-cn']}`,
    );
    return { ...about, proven: false, sentence: words };
  }
  return {
    ...about,
    proven: true,
    sentence: text('Without the faults nothing is violated.', '不施加故障就不会出问题。'),
  };
}

/** The verdict's sentence, with the outcome where that is not in it. */
function told({ outcome: came, sentence }: Verdict): Text {
  if (came !== 'unknown') return sentence;
  return text(`nothing was proven. ${sentence.en}`, `什么也没能证明。${sentence['zh-cn']}`);
}
