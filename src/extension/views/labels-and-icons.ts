/** Builds labels and icons as plain data for the tree views, quick picks and status bar. */

import { checkStatus } from '../../common/course/check-status.ts';
import { codeChoices } from '../../common/course/client-choices.ts';
import { reviewIn } from '../../common/course/code-reviews.ts';
import { type ShownResult, staleLabel } from '../../common/course/exercise-results.ts';
import { sceneTitle } from '../../common/course/lesson-steps.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import { mine } from '../../common/protocol/client-ids.ts';
import type { ExerciseProgress } from '../../common/protocol/panel-messages.ts';
import type { LabServerStatus, LabState } from '../../common/protocol/panel-state.ts';
import { joinTexts, type Language, type Part, type Text, text } from '../../common/text/text.ts';
import { shownOutcome } from '../../common/verdicts/scene-evidence.ts';
import type { SceneResult } from '../labs/window-session.ts';

export interface Icon {
  readonly id: string;
  readonly color?: string;
}

const undecided = {
  icon: { id: 'question', color: 'testing.iconQueued' },
  label: text('undecided', '未定'),
  sign: '?',
};
const outcomes: Readonly<Record<SceneResult['outcome'], { icon: Icon; label: Text; sign: string }>> = {
  holds: { icon: { id: 'pass', color: 'testing.iconPassed' }, label: text('passed', '通过'), sign: '✓' },
  violated: { icon: { id: 'error', color: 'testing.iconFailed' }, label: text('failed', '失败'), sign: '✗' },
  unknown: undecided,
  aborted: undecided,
};

/** Returns the icon for an outcome, or an empty circle if the scene has not run. */
export function outcomeIcon(outcome: SceneResult['outcome'] | undefined): Icon {
  return outcome ? outcomes[outcome].icon : { id: 'circle-outline' };
}

function resultIcon(result: ShownResult | undefined): Icon {
  return result?.stale ? { id: 'history' } : outcomeIcon(result && shownOutcome(result));
}

/** Appends "(stale)" to a label if the code has changed since the result. */
function qualified(label: Text, { stale }: ShownResult): Text {
  return stale ? text(`${label.en} (${staleLabel.en})`, `${label['zh-cn']}（${staleLabel['zh-cn']}）`) : label;
}

export interface SceneLine {
  /** The icon for the latest result. */
  readonly icon: Icon;
  /** A short summary of each client's outcome. */
  readonly description: Text;
  /** A version of `description` for screen readers, with words instead of symbols. */
  readonly spoken: Text;
}

/** Returns the content of a scene's row in the tree. */
export function sceneLine(lab: LabInfo, scene: string, results: readonly ShownResult[]): SceneLine {
  const own = results.filter((result) => result.scene === scene);
  const parts = codeChoices(lab).flatMap(({ id, title }) => {
    const result = own.find((candidate) => candidate.client === id);
    return result ? [{ outcome: shownOutcome(result), title: qualified(title, result) }] : [];
  });
  const short = (language: Language): string =>
    parts.map(({ outcome, title }) => `${outcomes[outcome].sign} ${title[language]}`).join(' · ');
  const spoken = (language: Language): string =>
    parts.map(({ outcome, title }) => `${title[language]}: ${outcomes[outcome].label[language]}`).join(', ');
  return {
    icon: resultIcon(own.at(-1)),
    description: text(short('en'), short('zh-cn')),
    spoken: text(spoken('en'), spoken('zh-cn')),
  };
}

export const stateIcons: Readonly<Record<LabServerStatus['state'], Icon>> = {
  stopped: { id: 'circle-outline' },
  starting: { id: 'sync~spin' },
  ready: { id: 'pass', color: 'testing.iconPassed' },
  failed: { id: 'error', color: 'testing.iconFailed' },
};

export const stateLabels: Readonly<Record<LabServerStatus['state'], Text>> = {
  stopped: text('stopped', '已停止'),
  starting: text('starting', '启动中'),
  ready: text('ready', '就绪'),
  failed: text('failed', '失败'),
};

const phaseLabels: Readonly<Record<LabState['phase'], Text>> = {
  closed: text('closed', '未启动'),
  starting: text('starting servers', '正在启动服务器'),
  ready: text('ready', '就绪'),
  running: text('running', '运行中'),
  stopping: text('stopping', '正在停止'),
};

type StatusLine = { icon: string; text: string };

/** Returns the status bar content: the lab, the scene, and the current phase or outcome. */
export function statusLine(
  labState: LabState,
  language: Language,
  progress?: ExerciseProgress,
): StatusLine | undefined {
  const { lab, phase } = labState;
  if (!lab) return undefined;
  const check = checkStatus(lab, progress);
  const checkText = `${lab.title[language]} · ${check.label[language]}`;
  if (check.state === 'checking') return { icon: 'sync~spin', text: checkText };
  if (phase === 'closed') return undefined;
  const named = (icon: string, ...words: Part[]): StatusLine => ({ icon, text: joinTexts(words, ' · ')[language] });
  // The titles of the lab and its scenes would name the pattern.
  if (reviewIn(lab, labState.client))
    return named('git-pull-request', text('Code review', '代码评审'), phaseLabels[phase]);
  if (labState.page === 'challenge')
    return named('debug-step-over', lab.title, text('Step mode', '单步模式'), phaseLabels[phase]);
  if (check.state === 'solved' && phase === 'ready' && labState.client === mine)
    return { icon: 'pass', text: checkText };
  const scene = lab.scenes.find(({ id }) => id === labState.scene);
  const result = labState.results.findLast((r) => r.scene === labState.scene && r.client === labState.client);
  const settled = phase === 'ready' && result;
  const state = settled ? qualified(outcomes[shownOutcome(result)].label, result) : phaseLabels[phase];
  const icon = settled ? resultIcon(result).id : phase === 'ready' ? 'beaker' : 'sync~spin';
  const title = scene && sceneTitle(scene, labState.page === 'question' ? [] : labState.results);
  return named(icon, lab.title, title, state);
}
