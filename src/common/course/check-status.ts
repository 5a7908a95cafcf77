/** The one-line status of an exercise, for the panel, the status bar and notifications. */
import type { LabInfo } from '../protocol/catalogue.ts';
import type { ExerciseCheck, ExerciseProgress } from '../protocol/panel-messages.ts';
import { searchSceneId } from '../protocol/search-scenes.ts';
import { counted, joinTexts, type Text, text } from '../text/text.ts';
import { resultLabels } from '../verdicts/three-results.ts';
import { currentOutcome, exerciseScenes, isSolved } from './exercise-results.ts';

export interface CheckStatus {
  readonly state: 'checking' | 'solved' | 'failed' | 'incomplete' | 'unchecked';
  readonly label: Text;
}

export const searchLongerLabel = text('Search longer', '继续搜索');

export function checkStatus(lab: LabInfo, progress: ExerciseProgress | undefined): CheckStatus {
  const { check, results = {} } = progress ?? {};
  if (check && !check.ended) return { state: 'checking', label: activity(check) };
  if (isSolved(lab, progress)) return { state: 'solved', label: text('Solved', '已完成') };
  const failure = failureLabel(lab, progress);
  if (failure) return { state: 'failed', label: failure };
  if (check) return { state: 'incomplete', label: joinTexts([resultLabels.undecided, incompleteLabel(check)], ' · ') };
  const saved = Object.values(results);
  if (saved.some(({ stale }) => !stale))
    return { state: 'unchecked', label: text('Not fully checked yet', '尚未完整检查') };
  const label =
    saved.length > 0
      ? text('Changed since the last check', '上次检查后代码已修改')
      : text('Not checked yet', '尚未检查');
  return { state: 'unchecked', label };
}

function activity({ phase, count }: ExerciseCheck): Text {
  const { en, 'zh-cn': zh } = {
    preparing: text('Preparing your code', '正在准备你的代码'),
    replay: text('Replaying the last failure', '正在重放上次的失败'),
    scenes: text('Checking scenes', '正在检查场景'),
    search: text('Searching for faults', '正在搜索故障'),
    longer: text('Searching longer', '正在继续搜索'),
  }[phase];
  const unit = phase === 'longer' ? text(' s', ' 秒') : text('', '');
  return count
    ? text(`${en}: ${count.done} of ${count.total}${unit.en}`, `${zh}：${count.done}/${count.total}${unit['zh-cn']}`)
    : text(`${en}…`, `${zh}…`);
}

function failureLabel(lab: LabInfo, progress: ExerciseProgress | undefined): Text | undefined {
  if (progress?.check?.problems) return text('Your code does not compile', '你的代码无法编译');
  const scenes = exerciseScenes(lab);
  const failed = scenes.filter(({ id }) => currentOutcome(progress, id) === 'failed').length;
  if (failed > 0) {
    return text(
      `${failed} of ${counted(scenes.length, 'scene')} failed`,
      `${scenes.length} 个场景中有 ${failed} 个失败`,
    );
  }
  if (currentOutcome(progress, searchSceneId) !== 'failed') return undefined;
  return text('The fault search found a failure', '故障搜索发现了问题');
}

function incompleteLabel({ ended, phase, count }: ExerciseCheck): Text {
  if (ended === 'error') return text('The check could not finish', '检查未能完成');
  if (ended === 'finished') return text('Not fully checked yet', '尚未完整检查');
  if (!count || phase === 'longer') return text('Stopped', '已停止');
  const [en, zh] = phase === 'search' ? (['case', '个用例'] as const) : (['scene', '个场景'] as const);
  return text(
    `Stopped after ${count.done} of ${counted(count.total, en)}`,
    `已停止，完成了 ${count.done}/${count.total} ${zh}`,
  );
}
