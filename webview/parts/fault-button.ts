/** Buttons that place a fault or undo it, while a run is under way. */
import { html, nothing, type TemplateResult } from 'lit';
import type { FaultKind } from '../../src/protocol/faults.ts';
import { initials } from '../model/format.ts';
import type { RunModel } from '../model/run-model.ts';
import type { FaultSpan, ServiceLane } from '../model/run-types.ts';
import type { Frame } from '../state/frame.ts';
import { colourClass } from '../timeline/drawing-context.ts';
import { icons } from './icons.ts';

export interface FaultButton {
  /** What it does, in words. */
  readonly name: string;
  readonly icon: TemplateResult;
  readonly fault: FaultKind;
  readonly targets: readonly string[];
  /** Places the fault; otherwise it is undone. */
  readonly on: boolean;
  readonly disabled?: boolean | undefined;
}

export function faultButton(
  frame: Frame,
  { name, icon, fault, targets, on, disabled = false }: FaultButton,
): TemplateResult {
  return html`<vscode-button appearance="icon" title=${frame.live ? name : frame.t.faultsOfRun} aria-label=${name} ?disabled=${disabled || !frame.live}
    @click=${() => place(frame, fault, targets, on)}>${icon}</vscode-button>`;
}

function place({ act }: Frame, fault: FaultKind, targets: readonly string[], on: boolean): void {
  for (const target of targets) act.post({ type: 'fault', fault, target, on });
}

/** Whether a fault of this kind is still on. */
export function isOn(stretches: readonly FaultSpan[] | undefined, kind: string, target?: string): boolean {
  return (
    stretches?.some((s) => s.kind === kind && s.to === undefined && (target === undefined || s.target === target)) ??
    false
  );
}

/** What can be done to a server: cut it off from the others of its group, freeze it, end it, start it again with its data or without. */
export function serverFaults(frame: Frame, { service, down, grouped }: ServiceLane): TemplateResult {
  const { t } = frame;
  const [frozen, killed, cut] = [isOn(down, 'freeze'), isOn(down, 'kill'), isOn(down, 'cut')];
  const targets = [service];
  return html`<span class="faults">
    ${grouped ? faultButton(frame, { name: cut ? t.rejoin(service) : t.cutOff(service), icon: cut ? icons.heal : icons.cut, fault: 'cut', targets, on: !cut }) : nothing}
    ${faultButton(frame, { name: frozen ? t.thaw(service) : t.freeze(service), icon: frozen ? icons.thaw : icons.freeze, fault: 'freeze', targets, on: !frozen, disabled: killed })}
    ${faultButton(frame, { name: killed ? t.startAgain(service) : t.kill(service), icon: killed ? icons.play : icons.kill, fault: 'kill', targets, on: !killed })}
    ${faultButton(frame, { name: t.restart(service), icon: icons.restart, fault: 'restart', targets, on: true })}
    ${faultButton(frame, { name: t.restartEmpty(service), icon: icons.restartEmpty, fault: 'restart-empty', targets, on: true })}
  </span>`;
}

/** The links of all clients to a server, one by one: a click cuts one, another heals it. */
export function linkFaults(frame: Frame, model: RunModel, { service }: ServiceLane): TemplateResult {
  const { t, live } = frame;
  return html`<span class="links">${model.clients.map(({ process, links, exit }) => {
    const target = `${process}>${service}`;
    if (!model.linksOf(process).includes(target)) return nothing;
    const cut = isOn(links, 'cut', target);
    const name = cut ? t.healLink(process, service) : t.cutLink(process, service);
    return html`<button class="link-chip ${colourClass(model, process)} ${cut ? 'is-cut' : ''}" title=${live ? name : t.faultsOfRun}
      aria-label=${name} aria-pressed=${cut} ?disabled=${!live || exit !== undefined} @click=${() => place(frame, 'cut', [target], !cut)}>${initials(process)}</button>`;
  })}</span>`;
}
