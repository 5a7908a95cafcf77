/** The sentence at the top of the page, with links to its source line, details and lab. */
import { html, nothing, type TemplateResult } from 'lit';
import { type Headline, headline } from '../../../src/common/inspector/headline.ts';
import type { SessionView } from '../context.ts';
import { clockTime } from '../format.ts';
import type { Playback } from '../model/playback.ts';
import type { Preferences } from '../preferences.ts';
import { strings } from '../strings.ts';
import { button, type Content, sourceLink, tag } from './elements.ts';
import { selectTab } from './section.ts';
import { learnButton, revealWarning } from './warnings.ts';

const tones: Readonly<Record<Headline['kind'], string>> = {
  ongoing: 'severe',
  unreachable: 'severe',
  blocked: 'caution',
  fault: 'caution',
  warning: 'caution',
  orphaned: 'caution',
  past: 'neutral',
  incomplete: 'neutral',
  clear: 'calm',
};

/** Returns the headline at the playhead. A dismissed warning is skipped unless it is ongoing. */
export function headlineAt({ recording, at }: Playback, preferences: Preferences, isLive: boolean): Headline {
  const moment = recording.at(at);
  const options = {
    trees: moment.trees,
    seenRuns: recording.runs.filter(({ since }) => since <= at),
    skipsBriefWaits: isLive,
  };
  const first = headline({ ...moment, time: at }, options);
  if (!first.warning || !preferences.isDismissed(first.warning)) return first;
  const warnings = moment.warnings.filter((warning) => warning.ongoing || !preferences.isDismissed(warning));
  const next = headline({ ...moment, warnings, time: at }, options);
  return next.kind === 'clear' && first.kind !== 'past' ? { ...next, kind: 'past', text: strings.allDismissed } : next;
}

export function headlineNotice(view: SessionView): TemplateResult {
  const { localize, playback, isLive, announced } = view;
  const { kind, text, line, warning } = view.headline;
  const time = isLive ? nothing : tag(view, strings.at(clockTime(playback.recording.header, playback.at)));
  return html`<div class="notice headline ${tones[kind]}" data-headline=${kind}>
      <p>${time} <span class="sentence">${localize(text)}</span>
        ${sourceLink(view, line)} ${detailsLink(view)} ${warning ? learnButton(view, warning) : nothing}</p>
    </div>
    <p class="spoken" aria-live="polite" aria-atomic="true">${isLive && announced ? localize(announced) : nothing}</p>`;
}

function detailsLink(view: SessionView): Content {
  const { kind, warning } = view.headline;
  const link = (run: () => void): Content =>
    button(view, { action: 'explain', label: strings.explain, isLink: true, run });
  if (warning) return link(() => revealWarning(view, warning));
  if (kind === 'blocked') return link(() => selectTab(view, 'overview', '[data-section=waits] .fold'));
  return kind === 'incomplete' || kind === 'unreachable' ? link(() => selectTab(view, 'servers')) : nothing;
}
