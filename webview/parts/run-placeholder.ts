/** The placeholder shown before a run: an empty diagram and a status message. */
import { html, nothing, type TemplateResult } from 'lit';
import type { LabInfo, SceneInfo } from '../../src/common/protocol/catalogue.ts';
import { RunModel } from '../model/run-model.ts';
import { emptySequence } from '../sequence/diagram.ts';
import type { Frame } from '../state/frame.ts';
import { defaultTab } from '../state/tabs.ts';
import { emptyTimeline } from '../timeline/timeline.ts';

const emptyHeader = { type: 'run', format: 1, run: '', client: '', runtime: '', startedAt: '' } as const;

export function runPlaceholder(frame: Frame, lab: LabInfo, scene: SceneInfo): TemplateResult {
  const services = lab.services.map((service) => ({ ...service, version: '' }));
  const { processes } = scene;
  const model = new RunModel({ ...emptyHeader, lab: lab.id, scene: scene.id, processes, services });
  const { t, view } = frame;
  const awaited = view.phase === 'starting' ? t.startingServices : t.waitingForEvents;
  // Background runs can take a minute, and a spinner would take CPU time away from them.
  const busy = (view.phase === 'starting' || view.phase === 'running') && !view.aside;
  const label = busy ? awaited : view.aside ? t.runningAside : t.notRunYet;
  return html`<div class="idle">
    ${defaultTab(lab) === 'sequence' ? emptySequence(frame, model) : emptyTimeline(frame, model)}
    <p role="status">${busy ? html`<vscode-progress-ring aria-hidden="true"></vscode-progress-ring>` : nothing}<span>${label}</span></p>
  </div>`;
}
