/** Builds labels and icons as plain data for the tree views, quick picks and status bar. */

import type { LabInfo } from '../../common/protocol/catalogue.ts';
import { codeChoices } from '../../common/protocol/client-choices.ts';
import { type ShownResult, staleLabel } from '../../common/protocol/exercise-results.ts';
import type { LabServerStatus, LabState } from '../../common/protocol/panel-state.ts';
import { shownOutcome } from '../../common/protocol/scene-evidence.ts';
import type { Language, Text } from '../../common/protocol/text.ts';
import { text } from '../../common/protocol/text.ts';
import type { SceneResult } from '../labs/window-session.ts';

/**
 * Returns the description shown beside a lab's title. The description lists the lab's servers and indicates whether the
 * lab comes from the workspace.
 */
export function labDescription({ services, folder }: LabInfo): Text {
  const ids = services.map(({ id }) => id).join(', ');
  return folder === undefined ? text(ids, ids) : text(`${ids} · workspace`, `${ids} · 工作区`);
}

export interface Icon {
  readonly id: string;
  readonly color?: string;
}

const outcomes: Readonly<Record<SceneResult['outcome'], { icon: Icon; label: Text; sign: string }>> = {
  holds: { icon: { id: 'pass', color: 'testing.iconPassed' }, label: text('passed', '守住了'), sign: '✓' },
  violated: { icon: { id: 'error', color: 'testing.iconFailed' }, label: text('failed', '没守住'), sign: '✗' },
  unknown: {
    icon: { id: 'question', color: 'testing.iconQueued' },
    label: text('inconclusive', '无法证明'),
    sign: '?',
  },
  aborted: {
    icon: { id: 'circle-slash', color: 'testing.iconSkipped' },
    label: text('aborted', '未判定'),
    sign: '–',
  },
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

/**
 * Returns a lab's icon and description for the course list. The description shows the lab's servers and the user's
 * progress. If no scene has run yet, it shows the estimated duration instead of the progress.
 */
export function courseLine(
  lab: LabInfo,
  results: readonly SceneResult[],
): { readonly icon: Icon; readonly description: Text } {
  const scenes = lab.scenes.filter(({ beyond }) => !beyond);
  const seen = scenes.filter(({ id }) => results.some(({ scene }) => scene === id)).length;
  const about = labDescription(lab);
  const also = (en: string, zhCn: string): Text => text(`${about.en} · ${en}`, `${about['zh-cn']} · ${zhCn}`);
  if (seen > 0) {
    return {
      icon: seen === scenes.length ? outcomeIcon('holds') : { id: 'circle-filled' },
      description: also(`${seen}/${scenes.length} scenes run`, `已运行 ${seen}/${scenes.length} 个场景`),
    };
  }
  const { minutes } = lab;
  return {
    icon: outcomeIcon(undefined),
    description: minutes === undefined ? about : also(`${minutes} min`, `约 ${minutes} 分钟`),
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
  starting: text('starting services', '正在启动服务'),
  ready: text('ready', '就绪'),
  running: text('running', '运行中'),
  stopping: text('stopping', '正在停止'),
};

/** Returns the status bar content: the lab, the scene, and the current phase or outcome. */
export function statusLine(labState: LabState, language: Language): { icon: string; text: string } | undefined {
  const { lab, phase } = labState;
  if (!lab || phase === 'closed') return undefined;
  const scene = lab.scenes.find(({ id }) => id === labState.scene);
  const result = labState.results.findLast((r) => r.scene === labState.scene && r.client === labState.client);
  const settled = phase === 'ready' && result;
  const state = settled ? qualified(outcomes[shownOutcome(result)].label, result) : phaseLabels[phase];
  const icon = settled ? resultIcon(result).id : phase === 'ready' ? 'beaker' : 'sync~spin';
  const words = [lab.title, scene?.title, state].filter((part) => part !== undefined).map((part) => part[language]);
  return { icon, text: words.join(' · ') };
}
