import { resolve } from 'node:path';
import { checkInvariants } from '../../break-my-service/run/record/checker.ts';
import { checkStored } from '../../common/history/damaged-history.ts';
import { readHistory } from '../../common/history/read.ts';
import { userPath } from '../../common/platform/files/user-path.ts';
import { appLabId } from '../../common/protocol/app/evidence.ts';
import type { HistoryEvent, Verdict } from '../../common/protocol/history.ts';
import { challengeOfScene } from '../../common/protocol/step/moves.ts';
import { fallbackNotices } from '../../common/servers/server-kinds.ts';
import { HumanError } from '../../common/text/errors.ts';
import { citingMoves } from '../../common/text/run-times.ts';
import { text } from '../../common/text/text.ts';
import { headlineOf } from '../../common/verdicts/headline.ts';
import { notReproduced } from '../../common/verdicts/scene-evidence.ts';
import { storedScene } from '../../course/check-stored-run.ts';
import { isExpected, type Lab, type Scene } from '../../course/lab.ts';
import { withSummary } from '../../course/summarize-run.ts';
import { type CheckResult, inconclusive } from '../../engine/checkers/core/check-result.ts';
import { checkInterruptedRun } from '../../engine/checkers/core/interrupted-run.ts';
import type { Arguments } from '../arguments/command-definitions.ts';
import { language } from '../arguments/language-and-usage-error.ts';
import { allLabs, labNamed } from '../find-labs.ts';
import { reviewMarks } from '../output/app-result.ts';
import { collectResults, type Result } from '../output/collect-results.ts';
import { indented } from '../output/output.ts';
import { incompleteJson, sceneMarks } from '../output/scene-result.ts';
import { explanationLines, verdictJson } from '../output/verdict.ts';

const unfinishedSchedule = inconclusive(
  'broken-off',
  text(
    'The schedule is unfinished, so it has no verdict. Continue it with dlab step.',
    '调度尚未走完，因此没有结论。可用 dlab step 继续。',
  ),
);

/** `dlab check <file>` */
export function check({ values, positionals: [file = ''] }: Arguments<'check'>): Promise<number> {
  return collectResults('check', values.junit, async (report) => report(await checkFile(userPath(file, 'dlab check'))));
}

async function findLab(id: string): Promise<Lab> {
  const lab = labNamed(await allLabs(), id);
  if (lab) return lab;
  throw new HumanError(
    'unknown-lab',
    text(`This history belongs to the lab '${id}', which was not found.`, `这份历史属于实验 '${id}'，但找不到该实验。`),
    text(
      'If it is a workspace lab, run this command inside its workspace.',
      '如果它是工作区实验，请在对应的工作区中运行此命令。',
    ),
  );
}

export async function checkFile(file: string): Promise<Result> {
  const { history, truncated } = await readHistory(file);
  const { lab: id, scene: sceneId, client } = history.header;
  const lab = id === appLabId ? undefined : await findLab(id);
  const scene = lab && storedScene(lab, sceneId);
  const recorded = history.events.findLast((event) => event.type === 'verdict');
  const isStepped = challengeOfScene(sceneId) !== undefined && !lab?.scenes.some((one) => one === scene);
  // A stepped run can end while a lock is held, and the verdict's own timestamp would lengthen that period.
  const events = isStepped ? history.events.filter((event) => event !== recorded) : history.events;
  const result = citingMoves(recorded?.moves, () => {
    if (isStepped && !recorded) return unfinishedSchedule;
    return checkStored(file, () => checkScene(lab, scene ?? { check: checkInvariants }, events, recorded));
  });
  const expected = scene ? isExpected(scene, history.header, result.outcome) : result.outcome === 'holds';
  const same = result.outcome === recorded?.outcome ? recorded : undefined;
  const incomplete = same?.incomplete;
  const { sign, status, note } = reviewMarks(same) ?? sceneMarks({ ...same, outcome: result.outcome, expected });
  const name = `${sceneId} · ${client}`;
  const message = headlineOf(result)[language];
  const truncation = text(
    'The file ends in the middle of a line. Only the events before that line were checked.',
    '文件在一行中间截断；以上结论只依据截断之前的内容。',
  );
  return {
    suite: id,
    name,
    status,
    message,
    json: {
      lab: id,
      scene: sceneId,
      client,
      ...verdictJson(result),
      ...incompleteJson({ incomplete }),
      expected,
      proposed: same?.finding?.proposed,
      truncated,
      history: resolve(file),
    },
    lines: [
      `${sign} ${id} · ${name}`,
      ...indented(message, ...explanationLines(result), note, truncated ? truncation[language] : undefined),
      ...indented(...fallbackNotices(history.header.services).map((notice) => notice[language])),
    ],
  };
}

/** Rechecks a history. An unfinished or size-limited history is missing events, so it keeps its recorded verdict. So does a failure that replays did not confirm. */
function checkScene(
  lab: Lab | undefined,
  scene: Pick<Scene, 'check'>,
  events: readonly HistoryEvent[],
  recorded: Verdict | undefined,
): CheckResult | Verdict {
  if (recorded?.name === notReproduced) return recorded;
  if (recorded?.outcome === 'aborted' || recorded?.omittedEvents || recorded?.incomplete?.reason === 'cut-short')
    return recorded;
  const checked = recorded ? scene.check(events) : checkInterruptedRun(scene.check(events));
  // As in the panel, a history that was stored without a summary gets none.
  const { summary, ...explained } = withSummary(lab?.summarize, events, { ...checked, summary: undefined });
  const result = { ...explained, summary: recorded?.summary && summary };
  // A diagnosis and some lines depend on source files and other runs, so they cannot be derived again from the history.
  if (recorded && recorded.name === result.name && (recorded.diagnosis || (recorded.line && !result.line)))
    return { ...recorded, cause: undefined, ...result, line: recorded.line };
  return result;
}
