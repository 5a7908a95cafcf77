/** The toolbar and sections that the panel and the shared page have in common. */
import { html, nothing, type TemplateResult } from 'lit';
import { live } from 'lit/directives/live.js';
import type { SessionView } from '../context.ts';
import { clockTime } from '../format.ts';
import { strings } from '../strings.ts';
import { timelineSection } from '../timeline/section.ts';
import { clientsSection } from './clients.ts';
import { commandsSection } from './commands.ts';
import { button } from './elements.ts';
import { locksSection } from './locks.ts';
import { serverNotices } from './servers.ts';
import { transactionsSection } from './transactions.ts';
import { waitsSection } from './waits.ts';
import { warningsSection } from './warnings.ts';

const sections = [
  warningsSection,
  locksSection,
  waitsSection,
  timelineSection,
  commandsSection,
  transactionsSection,
  clientsSection,
];

/** @param placeholder optional content that replaces the sections */
export function sessionBody(view: SessionView, placeholder?: TemplateResult): TemplateResult {
  return html`${toolbar(view)}${serverNotices(view)}${placeholder ?? sections.map((section) => section(view))}`;
}

function toolbar(view: SessionView): TemplateResult {
  const { playback, preferences, localize, post, change, isLive } = view;
  const isRunning = view.status.phase === 'live';
  const time = clockTime(playback.recording.header, playback.at);
  const pause = (): void => change(() => (playback.isPaused ? playback.resume() : playback.pause()));
  const share = (): void =>
    post?.({ type: 'share', ...(playback.isPaused && { inspection: playback.recording.toInspection(playback.end) }) });
  const filter = (event: Event): void => change(() => preferences.filter((event.target as HTMLInputElement).value));
  return html`<div class="toolbar ${isLive ? 'ready' : isRunning ? 'paused' : ''}">
    ${isRunning ? button(view, { action: 'pause', label: isLive ? strings.pause : strings.resume, hint: strings.pauseHint, run: pause }) : nothing}
    <span class="position"><i class="state-dot"></i>${localize(isLive ? strings.live : isRunning ? strings.pausedAt(time) : strings.showing(time))}</span>
    <input type="search" aria-label=${localize(strings.filter)} placeholder=${localize(strings.filter)} .value=${live(preferences.query)} @input=${filter}>
    ${post ? button(view, { action: 'share', label: strings.share, run: share }) : nothing}
  </div>`;
}
