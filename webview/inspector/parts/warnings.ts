/** Renders the warnings and their evidence. The list does not depend on the playhead position. */
import { html, nothing, type TemplateResult } from 'lit';
import { repeat } from 'lit/directives/repeat.js';
import { labels, runTitle, warningTitle } from '../../../src/common/inspector/labels.ts';
import { type RunWarnings, warningsByRun } from '../../../src/common/inspector/warning-runs.ts';
import type { Evidence, WarningRecord } from '../../../src/common/protocol/inspector/records.ts';
import { icons } from '../../parts/icons.ts';
import type { SessionView } from '../context.ts';
import { clockTime } from '../format.ts';
import { maximumRows } from '../preferences.ts';
import { strings } from '../strings.ts';
import { button, type Content, callStack, detailsButton, inferredTag, staleTag, tag } from './elements.ts';
import { list, overflow, section, selectTab } from './section.ts';

function shownRuns({ playback: { recording }, preferences }: SessionView): RunWarnings[] {
  return warningsByRun(recording.latest, recording.runs)
    .map((group) => ({
      ...group,
      warnings: group.warnings.filter((one) => preferences.matches(one) && !preferences.isDismissed(one)),
    }))
    .filter(({ warnings }) => warnings.length > 0);
}

/** Counts the listed warnings, except those of earlier runs. */
export function warningCount(view: SessionView): number {
  return shownRuns(view).flatMap(({ isEarlier, warnings }) => (isEarlier ? [] : warnings)).length;
}

export function warningsSection(view: SessionView): TemplateResult {
  const { preferences, playback } = view;
  const runs = shownRuns(view);
  const hidden = playback.recording.latest.warnings.filter((one) => preferences.isDismissed(one)).length;
  const restore = (): void => view.change(() => preferences.dismissed.clear());
  const shown = runs.slice(0, preferences.limitOf('runs', preferences.tab === 'overview' ? 3 : undefined));
  return section(view, {
    id: 'warnings',
    title: labels.warnings,
    count: warningCount(view),
    empty: runs.length > 0 ? strings.noCurrentWarnings : strings.noWarnings,
    tools:
      hidden > 0
        ? button(view, { action: 'restore', label: strings.showDismissed(hidden), isLink: true, run: restore })
        : nothing,
    body: () =>
      html`${repeat(shown, runId, (group) => runGroup(view, group, runs.length === 1))}${overflow(view, 'runs', shown.length, runs.length)}`,
  });
}

const runId = ({ run }: Pick<WarningRecord, 'run'>): string => `run ${run?.number}`;

function runGroup(view: SessionView, group: RunWarnings, isAlone: boolean): TemplateResult {
  const { localize, preferences, playback } = view;
  const { run, isOver, isEarlier, warnings } = group;
  const id = runId(group);
  const title = run ? runTitle(run) : strings.otherWarnings;
  const facts = [
    run && clockTime(playback.recording.header, run.since, false),
    isOver && localize(labels.ended),
    isEarlier && localize(strings.warningCount(warnings.length)),
  ];
  const rows = (): Content =>
    list(view, id, warnings, ({ item, gone }) => (gone ? nothing : warningRow(view, item)), {
      limit: preferences.tab === 'overview' ? 3 : maximumRows,
    });
  return html`<div data-run=${run?.number ?? nothing}>
    ${!run && isAlone ? nothing : html`<h3 class="note">${isEarlier ? detailsButton(view, id, title, 'run') : localize(title)} ${facts.map((fact) => (fact ? ` · ${fact}` : ''))}</h3>`}
    ${isEarlier && !preferences.expanded.has(id) ? nothing : rows()}
  </div>`;
}

/** Opens a warning's evidence on the Warnings tab, even if the warning was dismissed or filtered out. */
export function revealWarning(view: SessionView, warning: WarningRecord): void {
  const { preferences } = view;
  if (!preferences.matches(warning)) preferences.filter('');
  preferences.dismissed.delete(warning.id);
  preferences.expanded.add(warning.id);
  if (shownRuns(view).some((group) => group.isEarlier && runId(group) === runId(warning)))
    preferences.expanded.add(runId(warning));
  selectTab(view, 'warnings', `[data-row="${CSS.escape(warning.id)}"] [data-action=details]`);
}

export function learnButton(view: SessionView, { name, cause }: WarningRecord): Content {
  const run = (): void => view.post?.({ type: 'learn', warning: name, ...(cause && { cause }) });
  return view.post ? button(view, { action: 'learn', label: strings.learn, isLink: true, run }) : nothing;
}

function stateTag(view: SessionView, { ongoing, server }: WarningRecord): Content {
  if (ongoing === undefined) return nothing;
  return ongoing ? html`${tag(view, labels.ongoing, 'bad-words')} ${staleTag(view, server)}` : tag(view, labels.ended);
}

function warningRow(view: SessionView, warning: WarningRecord): TemplateResult {
  const { localize, post, playback, preferences, change } = view;
  const { id, name, count, time } = warning;
  const isDiscarded = time < playback.recording.from;
  const dismiss = (): void => {
    change(() => preferences.dismissed.set(id, count));
    post?.({ type: 'dismiss', warning: id, count });
  };
  return html`<li class="notice warning ${warning.ongoing === false ? 'neutral' : 'caution'}" data-row=${id} data-warning=${name}>
    <div class="warning-head">${icons.warning}
      <p><b>${localize(warningTitle(warning))}</b> ${stateTag(view, warning)} ${count > 1 ? tag(view, strings.times(count)) : nothing} ${inferredTag(view, warning.inferred)}
        <span class="note quantity">${clockTime(playback.recording.header, time, false)}</span></p>
      ${button(view, { action: 'dismiss', label: strings.dismiss, icon: icons.cross, run: dismiss })}
    </div>
    <p>${localize(warning.message)}</p>
    ${warning.advice ? html`<p class="note advice">${localize(warning.advice)}</p>` : nothing}
    <p class="link-row">${callStack(view, warning)} ${detailsButton(view, id, strings.evidence)}
      ${button(view, { action: 'show', label: strings.showOnTimeline, isLink: true, disabled: isDiscarded, hint: isDiscarded ? strings.discardedHint : undefined, run: () => showOnTimeline(view, warning) })}
      ${learnButton(view, warning)}</p>
    ${preferences.expanded.has(id) ? html`<ol class="steps evidence">${warning.evidence.map((fact) => evidenceRow(view, fact))}</ol>` : nothing}
  </li>`;
}

function evidenceRow(view: SessionView, { time, text, detail, ...site }: Evidence): TemplateResult {
  return html`<li><span class="clock">${clockTime(view.playback.recording.header, time)}</span>
    <span>${view.localize(text)} ${detail ? html`<code>${detail}</code>` : nothing} ${callStack(view, site)}</span></li>`;
}

function showOnTimeline(view: SessionView, warning: WarningRecord): void {
  view.playback.showWarning(warning);
  selectTab(view, 'timeline', '.scrubber');
}
