/** Buttons that inject or heal faults during a live run. */
import { html, nothing, type TemplateResult } from 'lit';
import type { FaultKind } from '../../src/common/protocol/faults.ts';
import { initials } from '../model/format.ts';
import type { RunModel } from '../model/run-model.ts';
import type { FaultSpan, ServiceLane } from '../model/run-types.ts';
import type { Frame } from '../state/frame.ts';
import { colourClass } from '../timeline/drawing-context.ts';
import { icons } from './icons.ts';

export interface FaultButton {
  /** The button's tooltip and accessible name. */
  readonly name: string;
  readonly icon: TemplateResult;
  readonly fault: FaultKind;
  readonly targets: readonly string[];
  /** True to inject the fault, false to heal it. */
  readonly on: boolean;
  readonly disabled?: boolean | undefined;
}

export function faultButton(
  frame: Frame,
  { name, icon, fault, targets, on, disabled = false }: FaultButton,
): TemplateResult {
  return html`<vscode-button appearance="icon" title=${frame.live ? name : frame.t.faultsOfRun} aria-label=${name} ?disabled=${disabled || !frame.live}
    @click=${() => setFault(frame, fault, targets, on)}>${icon}</vscode-button>`;
}

function setFault({ act }: Frame, fault: FaultKind, targets: readonly string[], on: boolean): void {
  for (const target of targets) act.post({ type: 'fault', fault, target, on });
}

/** Returns whether a fault of this kind is still active. */
export function isOn(spans: readonly FaultSpan[] | undefined, kind: string, target?: string): boolean {
  return (
    spans?.some((s) => s.kind === kind && !Number.isFinite(s.to) && (target === undefined || s.target === target)) ??
    false
  );
}

/** Renders a server's fault buttons: isolate it from its cluster, freeze, kill, and restart with or without data. */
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

/** Renders one toggle button per client. Each button cuts or heals the link from that client to the given server. */
export function linkFaults(frame: Frame, model: RunModel, { service }: ServiceLane): TemplateResult {
  const { t, live } = frame;
  return html`<span class="links">${model.clients.map(({ process, links, exit }) => {
    const target = `${process}>${service}`;
    if (!model.linksOf(process).includes(target)) return nothing;
    const cut = isOn(links, 'cut', target);
    const name = cut ? t.healLink(process, service) : t.cutLink(process, service);
    return html`<button class="link-chip ${colourClass(model, process)} ${cut ? 'is-cut' : ''}" title=${live ? name : t.faultsOfRun}
      aria-label=${name} aria-pressed=${cut} ?disabled=${!live || exit !== undefined} @click=${() => setFault(frame, 'cut', [target], !cut)}>${initials(process)}</button>`;
  })}</span>`;
}
