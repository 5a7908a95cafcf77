/** Service calls at the playhead, drawn as a graph or, if the columns do not fit, as a list. */
import { html, nothing, type SVGTemplateResult, svg, type TemplateResult } from 'lit';
import { formatDuration } from '../../src/protocol/duration.ts';
import { replyState, taskText, truncate } from '../model/format.ts';
import type { RunModel } from '../model/run-model.ts';
import type { Card } from '../parts/card.ts';
import type { Frame } from '../state/frame.ts';
import { stopLabel } from '../strings/strings.ts';
import { colourClass } from '../timeline/drawing-context.ts';
import { fitText, pageFonts } from '../timeline/text-width.ts';
import { type MessagesState, messagesAt } from './models/messages.ts';
import { type PreparedState, preparedAt } from './models/prepared-transactions.ts';
import { type Arrow, type ArrowState, type Flow, type FlowNode, flowAt } from './models/service-graph.ts';
import { type BranchesState, branchesAt, isOpen } from './models/transaction-branches.ts';
import { type Box, type GraphLayout, layoutArrows, layoutNodes } from './service-graph-layout.ts';

/** The card's horizontal padding and borders in pixels. */
const padding = 26;

export function flowView(frame: Frame, model: RunModel): Card[] {
  const flow = flowAt(model, frame.at);
  if (!flow) return [];
  const meanings = frame.view.lab?.meanings;
  const scene: Scene = {
    frame,
    model,
    flow,
    doubt: preparedAt(model, frame.at),
    branches: branchesAt(model, meanings, frame.at),
    messages: messagesAt(model, frame.at, meanings),
  };
  const layout = layoutNodes(flow, frame.width - padding);
  return [
    {
      id: 'flow',
      title: frame.t.flow.title,
      now: lastSent(scene),
      body: () => html`${layout ? graph(scene, layout) : list(scene)} ${legend(scene)} ${notes(scene)}`,
    },
  ];
}

/** Describes the most recent command on any link, and its outcome. */
function lastSent({ frame, flow }: Scene): string {
  const [last] = flow.arrows.toSorted((a, b) => (b.command?.from ?? -1) - (a.command?.from ?? -1));
  if (!last?.command) return frame.t.flow.states.none;
  return frame.t.speaksOf(`${last.from} → ${last.to}`, truncate(outcome(frame, last.command, last.state).words, most));
}

interface Scene {
  readonly frame: Frame;
  readonly model: RunModel;
  readonly flow: Flow;
  readonly doubt: PreparedState | undefined;
  readonly branches: BranchesState | undefined;
  readonly messages: MessagesState | undefined;
}

function graph(scene: Scene, { width, height, boxes }: GraphLayout): TemplateResult {
  const { frame, flow, model } = scene;
  const servers = flow.columns.flat().filter(({ isServer }) => isServer).length;
  const label = frame.t.flow.picture(flow.columns.flat().length - servers, servers);
  return html`<svg class="flow-picture" width=${width} height=${height} role="img" aria-label=${label}>
    ${layoutArrows(flow, boxes).map(({ arrow, path, tip, middle: [x, y] }) => {
      const cut = arrow.faults.some(({ kind }) => kind !== 'delay');
      return svg`<g class="flow-arrow is-${arrow.state} ${cut ? 'is-cut' : ''} ${colourClass(model, arrow.from)}" data-link="${arrow.from}>${arrow.to}">
        <path d=${path}></path><path class="tip" d=${tip}></path>${cut ? sign('⚡', x, y) : arrow.state === 'unknown' ? sign('?', x, y) : arrow.state === 'refused' ? sign('✕', x, y) : nothing}</g>`;
    })}
    ${flow.columns.flat().map((node) => figure(scene, node, boxes.get(node.name)))}
  </svg>`;
}

function sign(text: string, x: number, y: number): SVGTemplateResult {
  return svg`<circle class="sign-ground" cx=${x} cy=${y} r="8"></circle><text class="flow-sign" x=${x} y=${y} dy=".35em">${text}</text>`;
}

function figure(scene: Scene, node: FlowNode, box: Box | undefined): SVGTemplateResult | typeof nothing {
  if (!box) return nothing;
  const { x, y, width, height } = box;
  const { font, bold } = pageFonts();
  const { words, style } = about(scene, node);
  const colour = node.isServer ? 'c-none' : colourClass(scene.model, node.name);
  return svg`<g class="flow-node ${node.isServer ? 'is-server' : ''} is-${node.state} ${colour}" data-node=${node.name}>
    <rect class="flow-box" x=${x} y=${y} width=${width} height=${height} rx=${node.isServer ? 14 : 4}></rect>
    ${node.isServer ? nothing : svg`<rect class="flow-colour" x=${x} y=${y} width="4" height=${height} rx="2"></rect>`}
    <text class="flow-name" x=${x + 12} y=${y + 17}>${fitText(node.name, bold, width - 18)}</text>
    <text class="flow-words ${style}" x=${x + 12} y=${y + 33}>${fitText(words, font, width - 18)}</text>
  </g>`;
}

interface Status {
  readonly words: string;
  readonly style: '' | 'warn' | 'bad';
}

/** Returns a short status for a process or server. Faults take priority over its current activity. */
function about(scene: Scene, node: FlowNode): Status {
  const { frame, doubt } = scene;
  const { t } = frame;
  const { name, state, operation, operationState, fault } = node;
  if (state === 'killed') return { words: t.beliefs.killed, style: 'bad' };
  if (state === 'done') return { words: t.beliefs.done, style: '' };
  if (state === 'stopped') return { words: t.flow.stopped, style: 'warn' };
  if (state === 'frozen') return { words: fault?.kind === 'pause' ? t.paused : t.frozen, style: 'warn' };
  if (state === 'down') {
    return { words: fault && fault.kind !== 'pause' ? t.serverFaults[fault.kind] : '', style: 'bad' };
  }
  const prepared = node.isServer
    ? doubt?.prepared.filter(({ service, inDoubt }) => inDoubt && service === name)
    : undefined;
  if (prepared?.length) {
    const oldest = Math.min(...prepared.map(({ since }) => since));
    return {
      words: t.flow.inDoubt(prepared.length, formatDuration(Math.max(0, frame.clock - oldest))),
      style: 'warn',
    };
  }
  const waiting = doubt?.waiting.find(({ process }) => process === name);
  if (waiting) return { words: t.flow.waitsFor(waiting.target), style: 'warn' };
  // For a server, prefer to describe its stored data. Describe the last command instead if that command received no
  // response.
  const kept = node.isServer && operationState !== 'unknown' ? keptAt(scene, name) : undefined;
  if (kept) return kept;
  if (!operation) return { words: node.isServer ? '' : t.beliefs.idle, style: '' };
  return outcome(frame, operation, operationState);
}

/**
 * Describes a server's pending half messages, outbox rows or notifications. If nothing is pending, describes the
 * server's latest transaction branch.
 */
function keptAt({ frame, branches, messages }: Scene, server: string): Status | undefined {
  const { t } = frame;
  const halves =
    messages?.halves.filter(({ service }) => service === server).flatMap(({ undecided }) => undecided) ?? [];
  if (halves.length > 0) return { words: t.flow.halves(halves.length), style: 'warn' };
  const unsent = messages?.outboxes.filter(({ service }) => service === server).flatMap((one) => one.unsent) ?? [];
  if (unsent.length > 0) return { words: t.messages.unsent(unsent.length), style: 'warn' };
  const notices = messages?.notices.filter(({ service }) => service === server).flatMap((one) => one.unanswered) ?? [];
  if (notices.length > 0) return { words: t.messages.unanswered(notices.length), style: 'warn' };
  const own = branches?.transactions.flatMap(({ name, branches: of }) => {
    const branch = of.get(server);
    return branch ? [{ name, branch }] : [];
  });
  const last = own?.toSorted((a, b) => a.branch.since - b.branch.since).at(-1);
  if (!last) return undefined;
  const state = t.branches.states[last.branch.state];
  const words = t.speaksOf(last.name, last.branch.times > 1 ? `${state} × ${last.branch.times}` : state);
  return { words, style: last.branch.times > 1 ? 'bad' : isOpen(last.branch) ? 'warn' : '' };
}

/** Describes a command or operation and its outcome, such as 'charge → done'. */
function outcome({ t }: Frame, operation: NonNullable<Arrow['command']>, state: ArrowState): Status {
  const task = taskText(operation);
  if (state === 'way') return { words: `${task} …`, style: '' };
  if (state === 'refused') return { words: t.speaksOf(task, t.flow.states.refused), style: 'bad' };
  if (state === 'unknown') return { words: t.speaksOf(task, t.noReply), style: 'warn' };
  const result = replyState(operation);
  return { words: result === undefined ? `${task} ✓` : `${task} → ${result}`, style: '' };
}

/** Renders the graph as a list for narrow panels, with each process followed by its outgoing links. */
function list(scene: Scene): TemplateResult {
  const { flow, frame, model } = scene;
  const nodes = flow.columns.flat();
  const line = (node: FlowNode): TemplateResult => {
    const { words, style } = about(scene, node);
    return html`<span class="flow-line"><b>${node.name}</b><span class="flow-words ${style}">${truncate(words, most)}</span></span>`;
  };
  const link = (arrow: Arrow): TemplateResult => {
    const status = arrow.command ? outcome(frame, arrow.command, arrow.state) : { words: '', style: '' };
    return html`<li class="flow-link is-${arrow.state}" data-link="${arrow.from}>${arrow.to}"><span>→ ${arrow.to}</span><span class="flow-words ${status.style}">${truncate(status.words, most)}</span></li>`;
  };
  return html`<ul class="flow-list">${nodes.map((node) => {
    const links = flow.arrows.filter(({ from }) => from === node.name);
    return html`<li class="flow-entry is-${node.state} ${node.isServer ? 'c-none' : colourClass(model, node.name)}" data-node=${node.name}>${line(node)}${links.length > 0 ? html`<ul>${links.map(link)}</ul>` : nothing}</li>`;
  })}</ul>`;
}

/** Maximum number of characters shown for a command in the list. */
const most = 48;

const shown: readonly ArrowState[] = ['way', 'answered', 'refused', 'unknown', 'none'];

/** Renders a legend for the arrow states that appear in the graph. */
function legend({ frame, flow }: Scene): TemplateResult {
  const states = shown.filter((state) => flow.arrows.some((arrow) => arrow.state === state));
  return html`<ul class="flow-legend">${states.map(
    (state) =>
      html`<li><svg class="flow-arrow c-none is-${state}" width="22" height="8" aria-hidden="true"><path d="M0 4H22"></path></svg>${frame.t.flow.states[state]}</li>`,
  )}</ul>`;
}

/** Lists crash points and link faults, whose descriptions are too long for the graph. */
function notes({ frame, flow }: Scene): TemplateResult | typeof nothing {
  const { t } = frame;
  const lines = [
    ...flow.columns
      .flat()
      .flatMap(({ name, fault, state }) =>
        fault?.at && state === 'stopped' ? [t.speaksOf(name, stopLabel(t, fault.at))] : [],
      ),
    ...flow.arrows.flatMap(({ from, to, faults }) =>
      faults.flatMap(({ kind }) => (kind === 'pause' ? [] : [t.speaksOf(`${from} → ${to}`, t.linkFaults[kind])])),
    ),
  ];
  return lines.length === 0
    ? nothing
    : html`<ul class="flow-notes">${lines.map((words) => html`<li>${words}</li>`)}</ul>`;
}
