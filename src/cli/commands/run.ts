import { resolve } from 'node:path';
import { mine } from '../../common/protocol/client-ids.ts';
import type { Verdict } from '../../common/protocol/history.ts';
import { text } from '../../common/text/text.ts';
import { isUntested } from '../../common/verdicts/scene-evidence.ts';
import { maskableWords } from '../../course/check-stored-run.ts';
import { declaredClients, isInExercise, type Scene } from '../../course/lab.ts';
import { findScene, idOf, noSearch } from '../../course/lookup.ts';
import type { CodeChoice } from '../../course/session/choices.ts';
import type { SavedRun } from '../../course/session/run-presenter.ts';
import type { Arguments } from '../arguments/command-definitions.ts';
import { language, usageError } from '../arguments/language-and-usage-error.ts';
import { allLabs, knownLab, unknownName } from '../find-labs.ts';
import { collectResults, type Result } from '../output/collect-results.ts';
import { progress } from '../output/output.ts';
import { writeRunPage } from '../output/run-page.ts';
import { formatScene } from '../output/scene-result.ts';
import type { SearchSubject } from '../output/search-result.ts';
import { resultSigns } from '../output/verdict.ts';
import { clientLabel, resolveClient } from '../resolve-client.ts';
import { search } from '../run-search.ts';
import { readSettings } from '../settings-file.ts';
import { type SessionContext, withLabSession } from '../with-lab-session.ts';

type SceneRun = CodeChoice & { readonly scene: string };

/** `dlab run <lab>` */
export function run({ values, positionals: [id = ''] }: Arguments<'run'>): Promise<number> {
  return collectResults('run', values.junit, async (report) => {
    const settings = await readSettings(values.settings, values.runtime);
    const all = await allLabs();
    const { lab, info } = knownLab(all, id);
    if (values.places && !lab.search) throw noSearch(id);
    const scenes = lab.scenes.map(idOf);
    if (values.scene && !scenes.includes(values.scene)) throw unknownName('scene', values.scene, scenes);
    const label = clientLabel(values);
    const code = label ? await resolveClient(lab, values, settings) : undefined;
    const clients = code ? [code] : declaredClients(lab).map((client) => ({ client: client.id }));
    // The learner's code is not asked to pass the extra scenes.
    const byDefault = lab.scenes.filter(({ extra }) => !extra || code?.client !== mine).map(idOf);
    const planned = (values.scene ? [values.scene] : byDefault).flatMap((scene) =>
      clients.map((client) => ({ scene, ...client })),
    );
    const page = values.html && resolve(values.html);
    if (page && planned.length > 1) {
      throw usageError(
        text(
          '--html can save only one run. Select it with --scene and --client.',
          '--html 只能保存一次运行。请用 --scene 和 --client 指定场景和客户端。',
        ),
      );
    }
    await withLabSession(all, settings, async (context) => {
      await context.session.open(id, context.signal, (step) => progress.update(step.text));
      const failed: string[] = [];
      /** The scenes whose fault the code avoids. As in an exercise, the search decides them. */
      const avoided: Result[] = [];
      let searched: Result['status'] = 'undecided';
      try {
        for await (const [{ scene, client, mine: file }, result] of runScenes(context, planned)) {
          if (blocksSearch(findScene(lab, scene), result.verdict)) failed.push(scene);
          const subject = { lab: id, scene, client: client === mine ? label : client, runtime: context.runtime() };
          try {
            const maskable = (words: readonly string[]) => maskableWords(lab, result.file, words);
            if (page) await writeRunPage(result.file, page, () => ({ lab: info, maskable, mine: file }));
          } catch (error) {
            report(formatScene({ ...subject, page: undefined }, result));
            throw error;
          }
          const formatted = formatScene({ ...subject, page }, result);
          if (values.places && isUntested(result.verdict) && result.verdict.expected) avoided.push(formatted);
          else report(formatted);
        }
        if (!values.places || !code) return;
        if (failed.length === 0) searched = await search(context, { lab: id, code, values, settings }, report);
        else report(formatSkippedSearch({ lab: id, client: label, runtime: context.runtime() }, failed));
      } finally {
        for (const one of avoided) report(searched === 'passed' ? { ...one, status: searched } : one);
      }
    });
  });
}

/** Returns whether a scene revealed a problem that must be fixed before a search is worthwhile. */
function blocksSearch(scene: Scene, { outcome }: Verdict): boolean {
  return isInExercise(scene) && outcome !== 'holds';
}

/**
 * Runs scenes in parallel and yields their results in order. If interrupted, yields the completed runs and then throws.
 */
async function* runScenes(
  { session, signal }: SessionContext,
  planned: readonly SceneRun[],
): AsyncGenerator<[SceneRun, SavedRun]> {
  const done = new AbortController();
  const stopped = AbortSignal.any([signal, done.signal]);
  const runs = planned.map((choice) => {
    const running = session.runInBackground(choice, stopped).then(
      (result) => (signal.aborted && result.verdict.outcome === 'aborted' ? undefined : result),
      (error: unknown) => (signal.aborted ? undefined : Promise.reject(error)),
    );
    running.catch(() => {});
    return { choice, running };
  });
  try {
    for (const [i, { choice, running }] of runs.entries()) {
      const position = `${i + 1}/${runs.length}`;
      if (!signal.aborted)
        progress.step(text(`Running ${position}: ${choice.scene}`, `正在运行 ${position}：${choice.scene}`));
      const result = await running;
      if (result) yield [choice, result];
    }
    signal.throwIfAborted();
  } finally {
    done.abort();
  }
}

function formatSkippedSearch(subject: SearchSubject, failed: readonly string[]): Result {
  const message = text(
    `The search was skipped because these scenes did not pass: ${failed.join(', ')}. To search anyway, use dlab break.`,
    `以下场景未通过，已跳过搜索：${failed.join('、')}。如果仍要搜索，请使用 dlab break。`,
  )[language];
  return {
    suite: subject.lab,
    name: `search · ${subject.client}`,
    status: 'undecided',
    message,
    json: { ...subject, complete: false, skipped: true, sentence: message },
    lines: [`${resultSigns.undecided} ${message}`],
  };
}
