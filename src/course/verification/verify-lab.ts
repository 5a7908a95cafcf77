/** Verifies a lab by checking each of its claims against real servers. */

import { resolve } from 'node:path';
import { labsFolder } from '../../common/platform/package-paths.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import { mine } from '../../common/protocol/client-ids.ts';
import type { Verdict } from '../../common/protocol/history.ts';
import { type Text, text } from '../../common/text/text.ts';
import { headlineOf } from '../../common/verdicts/headline.ts';
import { isFailure, isInconclusiveFromLoad, isUntested } from '../../common/verdicts/scene-evidence.ts';
import { declaredClients, hardestFirst, isInExercise, type Lab, type Scene } from '../lab.ts';
import type { SearchLimits } from '../session/break-my-code.ts';
import type { LabSession } from '../session/lab-session.ts';
import type { SavedRun } from '../session/run-presenter.ts';
import { type Claim, refuteIfPatchFails } from './claim.ts';
import { type Answer, answersOf, withAnswerFile } from './sample-answers.ts';
import { verifySearch } from './verify-search.ts';

/**
 * Abort reasons that indicate an incomplete implementation. A run that ends for one of these reasons is treated as a
 * failure.
 */
const unfinished = ['threw', 'hung', 'operation-failed', 'scene-stuck'];
/**
 * Abort reasons that are acceptable when faults are disabled. Without its faults, a scene may wait for an event that
 * never happens.
 */
const stuck = ['scene-stuck', 'hung', 'operation-failed', 'timeout'];

interface VerifyOptions extends Partial<Pick<SearchLimits, 'seed' | 'onAborted'>> {
  progress?(message: Text): void;
}

/**
 * Verifies a lab and yields the result for each claim. Runs the scenes against the lab's clients, starter code,
 * solution and sample solutions. The scenes run in parallel.
 * @param session a session that includes the lab; this function opens the lab and leaves it open
 * @param seconds time limit for each fault search, or 0 to skip the searches
 * @throws HumanError if the lab cannot be opened.
 * @throws The signal's reason if aborted.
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
  // The servers may still contain data from the previous lab.
  await session.reset();
  const before = await session.fingerprint();
  const cancellation = new AbortController();
  const runSignal = AbortSignal.any([signal, cancellation.signal]);
  const run = (scene: Scene, code: { client: string; mine?: string; faultless?: boolean }): Promise<SavedRun> =>
    session.runInBackground({ scene: scene.id, ...code }, runSignal);
  const refuted = new Set<string | undefined>();
  try {
    const claims = claimsOf(lab, run);
    for (const claim of claims) claim.catch(() => {});
    for (const pending of claims) {
      const claim = await pending;
      // An aborted run neither proves nor refutes anything.
      signal.throwIfAborted();
      if (!claim.proven) refuted.add(claim.client);
      yield claim;
    }
    // Run one more scene so that the reset has some data to remove. No other run is in progress, so the scene uses the
    // servers that were fingerprinted above.
    const [scene, client] = [lab.scenes.at(-1), declaredClients(lab).at(-1)];
    if (scene && client) await run(scene, { client: client.id });
  } finally {
    cancellation.abort();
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
      ? text('A reset restores the servers to their initial state.', '重置之后，服务器的内容与首次运行之前一致。')
      : text(
          'A reset does not restore the servers to their initial state.',
          '重置之后，服务器的内容与首次运行之前不一致。',
        ),
  };
}

/** Starts checking every claim that requires running scenes. The runs are queued until the runner has capacity. */
function claimsOf(
  lab: Lab,
  run: (scene: Scene, code: { client: string; mine?: string; faultless?: boolean }) => Promise<SavedRun>,
): Promise<Claim>[] {
  const own = (file: string): { client: string; mine: string } => ({ client: mine, mine: resolve(labsFolder, file) });
  /** Checks one claim. If it fails and one of its runs was inconclusive because of load, so is the claim. */
  const verify = async (check: (runScene: typeof run) => Promise<Claim>): Promise<Claim> => {
    let last: Verdict | undefined;
    let spoiled: SavedRun | undefined;
    const claim = await check(async (scene, code) => {
      const saved = await run(scene, code);
      last = saved.verdict;
      if (isInconclusiveFromLoad(last)) spoiled = saved;
      return saved;
    });
    const reportsVerdict = claim.history !== undefined && !(claim.claim === 'cause' && claim.proven);
    if (claim.proven || !spoiled || (last && isFailure(last)))
      return last && reportsVerdict ? { ...claim, headline: headlineOf(last) } : claim;
    // A passing run's own sentence would not say what was expected.
    const { sentence } = spoiled.verdict.outcome === 'holds' ? claim : spoiled.verdict;
    return { ...claim, inconclusive: true, sentence, history: spoiled.file };
  };
  const starter = verify((runScene) => exercise(lab, (scene) => runScene(scene, own(lab.exercise.file))));
  const solved = lab.scenes
    .filter(isInExercise)
    .map((scene) => verify(async (runScene) => solution(scene, await runScene(scene, own(lab.exercise.solution)))));
  const outcomes = lab.scenes.flatMap((scene) =>
    declaredClients(lab).flatMap(({ id: client }) => {
      const expected = scene.expect[client];
      if (expected === undefined) return [];
      const withFaults = verify(async (runScene) =>
        outcome(scene, client, expected, await runScene(scene, { client })),
      );
      if (expected !== 'violated' || scene.faults === false) return [withFaults];
      return [
        withFaults,
        verify(async (runScene) => cause(scene, client, await runScene(scene, { client, faultless: true }))),
      ];
    }),
  );
  const answers = answersOf(lab).map((one) =>
    verify((runScene) => answer(lab, one, (scene, file) => runScene(scene, own(file)))),
  );
  return [starter, ...solved, ...outcomes, ...answers];
}

/**
 * Checks that the guides contain hints. `describeLab` has already verified that the English and Chinese guides match.
 */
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

/** Runs the starter code until it fails, beginning with the scenes that the lab's clients are expected to fail. */
async function exercise(lab: Lab, run: (scene: Scene) => Promise<SavedRun>): Promise<Claim> {
  for (const scene of hardestFirst(lab)) {
    const { verdict, file } = await run(scene);
    const { outcome: actual, reason = '', sentence } = verdict;
    const about = { claim: 'exercise', scene: scene.id, history: file } as const;
    if (actual === 'violated' || unfinished.includes(reason)) {
      const explanation = text(
        `The starter code fails ${scene.id}: ${sentence.en}`,
        `练习的初始代码在 ${scene.id} 里没守住：${sentence['zh-cn']}`,
      );
      return { ...about, proven: true, sentence: explanation };
    }
    if (actual === 'aborted') {
      const explanation = text(
        `The starter code cannot run: ${sentence.en}`,
        `练习的初始代码无法运行：${sentence['zh-cn']}`,
      );
      return { ...about, proven: false, sentence: explanation };
    }
  }
  const nothing = text(
    'The starter code does not fail any scene, so the learner has nothing to fix.',
    '练习的初始代码在所有场景里都守住了：没有什么可改的。',
  );
  return { claim: 'exercise', proven: false, sentence: nothing };
}

/** Runs a sample solution through the scenes, stopping at the first failure. */
async function answer(
  lab: Lab,
  { id, kind, file }: Answer,
  run: (scene: Scene, file: string) => Promise<SavedRun>,
): Promise<Claim> {
  const about = { claim: 'answer', client: id } as const;
  const running = withAnswerFile(lab, file, async (runnable): Promise<Claim> => {
    let untested: Pick<Claim, 'scene' | 'incomplete'> | undefined;
    for (const scene of hardestFirst(lab)) {
      const { verdict, file: history } = await run(scene, runnable);
      if (isUntested(verdict)) untested ??= { scene: scene.id, ...caveatOf(verdict) };
      if (verdict.outcome === 'holds' || (kind === 'wrong' && verdict.outcome === 'unknown')) continue;
      const failed = verdict.outcome === 'violated' || unfinished.includes(verdict.reason ?? '');
      return { ...about, scene: scene.id, proven: kind === 'wrong' && failed, sentence: summarize(verdict), history };
    }
    return {
      ...about,
      ...untested,
      proven: kind === 'right',
      sentence: text('The sample solution does not fail any scene.', '它没有在任何场景中失败。'),
    };
  });
  return refuteIfPatchFails(about, running);
}

function solution(scene: Scene, { verdict, file }: SavedRun): Claim {
  const proven = verdict.outcome === 'holds';
  const explanation = proven
    ? text(`The solution passes: ${verdict.sentence.en}`, `答案守住了：${verdict.sentence['zh-cn']}`)
    : text(`The solution does not pass: ${summarize(verdict).en}`, `答案没有守住：${summarize(verdict)['zh-cn']}`);
  return { claim: 'solution', scene: scene.id, proven, sentence: explanation, history: file, ...caveatOf(verdict) };
}

function outcome(scene: Scene, client: string, expected: 'holds' | 'violated', { verdict, file }: SavedRun): Claim {
  const proven = verdict.outcome === expected;
  const should = expected === 'violated' ? text('fail', '守不住') : text('pass', '守住');
  const explanation = proven
    ? verdict.sentence
    : text(
        `The client was expected to ${should.en}, but did not: ${summarize(verdict).en}`,
        `应当${should['zh-cn']}，实际没有：${summarize(verdict)['zh-cn']}`,
      );
  return {
    claim: 'outcome',
    scene: scene.id,
    client,
    proven,
    sentence: explanation,
    history: file,
    ...caveatOf(verdict),
  };
}

/**
 * Checks that a scene has no violation when its faults are disabled. The check also passes if the scene gets stuck
 * without its faults. A run that was aborted for any other reason does not prove the claim.
 */
function cause(scene: Scene, client: string, { verdict, file }: SavedRun): Claim {
  const { outcome: actual, reason = '' } = verdict;
  const about = { claim: 'cause', scene: scene.id, client, history: file } as const;
  if (scene.brokenAnyway && actual === 'violated') {
    const explanation = text(
      'The client also fails without faults, as expected for this scene.',
      '不注入故障也守不住，与场景的说明一致。',
    );
    return { ...about, proven: true, sentence: explanation };
  }
  if (actual === 'violated') {
    const explanation = text(
      `The client also fails without faults, so the faults are not the cause: ${verdict.sentence.en}`,
      `不注入故障也守不住，可见原因不是故障：${verdict.sentence['zh-cn']}`,
    );
    return { ...about, proven: false, sentence: explanation };
  }
  if (actual === 'aborted' && !stuck.includes(reason)) {
    const explanation = text(
      `The run without faults could not be checked: ${summarize(verdict).en}`,
      `不注入故障时无法判定：${summarize(verdict)['zh-cn']}`,
    );
    return { ...about, proven: false, sentence: explanation };
  }
  return {
    ...about,
    proven: true,
    sentence: text('No invariant is violated when faults are disabled.', '不注入故障就不会出问题。'),
  };
}

function caveatOf({ incomplete }: Verdict): Pick<Claim, 'incomplete'> {
  return incomplete ? { incomplete } : {};
}

/** Returns the verdict's sentence, with a prefix if the run was inconclusive. */
function summarize({ outcome: actual, sentence }: Verdict): Text {
  if (actual !== 'unknown') return sentence;
  return text(`The run was inconclusive. ${sentence.en}`, `本次运行无法得出结论。${sentence['zh-cn']}`);
}
