/** Buttons that inject or heal faults during a live run. */
import { html, nothing, type TemplateResult } from 'lit';
import { faultTable } from '../../src/common/faults/fault-table.ts';
import { type FaultKind, faultBehavior } from '../../src/common/faults/faults.ts';
import { initials } from '../model/format.ts';
import type { RunModel } from '../model/run-model.ts';
import type { FaultSpan, ServiceLane } from '../model/run-types.ts';
import type { Frame } from '../state/frame.ts';
import { colourClass } from '../timeline/drawing-context.ts';
import { icons } from './icons.ts';

/** The icons of the buttons that inject and heal each fault. */
const buttonIcons: Partial<Record<FaultKind, readonly TemplateResult[]>> = {
  freeze: [icons.freeze, icons.thaw],
  kill: [icons.kill, icons.play],
  cut: [icons.cut, icons.heal],
  restart: [icons.restart],
  'restart-empty': [icons.restartEmpty],
  promote: [icons.promote],
};

interface ButtonOptions {
  /** Whether the button heals the fault instead of injecting it. */
  readonly heals?: boolean;
  readonly disabled?: boolean;
  /** The links that get the fault instead of the process itself. */
  readonly links?: readonly string[];
}

export function faultButton(frame: Frame, fault: FaultKind, who: string, options: ButtonOptions = {}): TemplateResult {
  const { heals = false, disabled = false, links } = options;
  const { buttons, label } = faultBehavior(fault, links ? 'link' : 'server');
  const name = (buttons?.(who)[Number(heals)] ?? label)[frame.language];
  return html`<vscode-button appearance="icon" title=${frame.live ? name : frame.t.faultsOfRun} aria-label=${name} ?disabled=${disabled || !frame.live}
    @click=${() => setFault(frame, fault, links ?? [who], !heals)}>${buttonIcons[fault]?.[Number(heals)]}</vscode-button>`;
}

function setFault({ act }: Frame, fault: FaultKind, targets: readonly string[], on: boolean): void {
  for (const target of targets) act.post({ type: 'fault', fault, target, on });
}

/** Returns whether a fault of this kind is still active. */
export function isOn(spans: readonly FaultSpan[] | undefined, kind: string, target?: string): boolean {
  return !!spans?.some((s) => s.kind === kind && s.to === Infinity && (target === undefined || s.target === target));
}

/** Renders a server's fault buttons: isolate it from its cluster, freeze, kill, and restart with or without data. */
export function serverFaults(frame: Frame, { service, down, grouped }: ServiceLane): TemplateResult {
  const killed = isOn(down, 'kill');
  return html`<span class="faults">
    ${grouped ? faultButton(frame, 'cut', service, { heals: isOn(down, 'cut') }) : nothing}
    ${faultButton(frame, 'freeze', service, { heals: isOn(down, 'freeze'), disabled: killed })}
    ${faultButton(frame, 'kill', service, { heals: killed })}
    ${faultButton(frame, 'restart', service)}
    ${faultButton(frame, 'restart-empty', service)}
  </span>`;
}

/** Renders one toggle button per client. Each button cuts or heals the link from that client to the given server. */
export function linkFaults(frame: Frame, model: RunModel, { service }: ServiceLane): TemplateResult {
  const { t, live } = frame;
  return html`<span class="links">${model.clients.map(({ process, links, exit }) => {
    const target = `${process}>${service}`;
    if (!model.linksOf(process).includes(target)) return nothing;
    const cut = isOn(links, 'cut', target);
    const name = faultTable.cut.link.buttons(process, service)[cut ? 1 : 0][frame.language];
    return html`<button class="link-chip ${colourClass(model, process)} ${cut ? 'is-cut' : ''}" title=${live ? name : t.faultsOfRun}
      aria-label=${name} aria-pressed=${cut} ?disabled=${!live || exit !== undefined} @click=${() => setFault(frame, 'cut', [target], !cut)}>${initials(process)}</button>`;
  })}</span>`;
}
