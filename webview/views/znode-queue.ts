/** A lock's queue at the playhead, with its znodes in order, their watchers and any expiring sessions. */
import { html, nothing, type SVGTemplateResult, svg, type TemplateResult } from 'lit';
import { formatDuration } from '../../src/common/text/duration.ts';
import type { RunModel } from '../model/run-model.ts';
import { clientAt } from '../model/state-at-time.ts';
import type { Card } from '../parts/card.ts';
import type { Frame } from '../state/frame.ts';
import { colourClass } from '../timeline/drawing-context.ts';
import { arrowTip } from '../timeline/svg-paths.ts';
import {
  type Node,
  type QueueState,
  queuesAt,
  type SessionState,
  sessionsAt,
  type Watch,
} from './models/znode-queue.ts';

/** Sizes of a slot and the box inside it, in pixels. */
const slot = { width: 46, height: 62 } as const;
const box = { width: 26, height: 22 } as const;
/** Horizontal space around the diagram in pixels. */
const padding = 40;

/** An item in the diagram: a znode, or a client that is watching without a znode of its own. */
interface Item {
  readonly process: string | null;
  readonly node: Node | undefined;
  readonly x: number;
  readonly y: number;
}

export function queueView(frame: Frame, model: RunModel): Card[] {
  return queuesAt(model, frame.at).map((queue) => card(frame, model, queue));
}

function card(frame: Frame, model: RunModel, queue: QueueState): Card {
  const labels = frame.t.queue;
  const { nodes, watches, woken } = queue;
  const owner = nodes[0]?.owner ?? frame.t.ownerUnknown;
  const lane = model.client(owner);
  const isHolder = lane && clientAt(model, lane, frame.at).hold;
  const notes = [
    isHolder ? labels.holder(owner) : nodes[0] ? labels.first(owner) : labels.empty,
    ...(watches.length > 0 ? [labels.watches(watches.length)] : []),
    ...(woken.size > 0 ? [labels.woke(woken.size)] : []),
  ];
  const now = notes.join(' · ');
  const body = (): TemplateResult => html`${picture(frame, model, queue)}
    <p class="dim queue-notes">${now}</p>
    ${sessions(frame, model, sessionsAt(model, queue.service, frame.at))}`;
  return { id: 'queue', isAsked: true, title: labels.title(queue.key), now, body };
}

function picture(frame: Frame, model: RunModel, queue: QueueState): TemplateResult {
  const width = frame.width - padding;
  const perRow = Math.max(3, Math.floor(width / slot.width));
  const items = layoutItems(queue, perRow);
  // Reserve enough height for all clients, so that the content below does not move as the queue changes.
  const rows = Math.max(1, Math.ceil(model.clients.length / perRow), Math.ceil(items.length / perRow));
  const height = rows * slot.height;
  const label = frame.t.queue.picture(queue.nodes.length, queue.watches.length);
  return html`<svg class="queue-picture" width=${width} height=${height} role="img" aria-label=${label}>
    ${queue.watches.map((watch) => arrow(model, queue, watch, items))}
    ${items.map((one) => figure(model, queue, one))}
  </svg>`;
}

/** Positions the znodes in queue order. Waiters that have no znode are placed at the end. */
function layoutItems({ nodes, watches, woken }: QueueState, perRow: number): Item[] {
  const owners = new Set(nodes.map(({ owner }) => owner));
  const others = [...new Set([...watches.map(({ process }) => process), ...woken])].filter((one) => !owners.has(one));
  const all: Pick<Item, 'process' | 'node'>[] = [
    ...nodes.map((node) => ({ process: node.owner, node })),
    ...others.sort().map((process) => ({ process, node: undefined })),
  ];
  return all.map((one, i) => ({
    ...one,
    x: (i % perRow) * slot.width + box.width / 2 + 2,
    y: Math.floor(i / perRow) * slot.height + 32,
  }));
}

function figure(model: RunModel, { nodes, woken }: QueueState, one: Item): SVGTemplateResult {
  const { process, node, x, y } = one;
  const first = node !== undefined && node === nodes[0];
  const isWoken = process !== null && woken.has(process);
  const style = `${colourClass(model, process)} ${first ? 'is-first' : ''} ${isWoken ? 'is-woken' : ''}`;
  const [left, top] = [x - box.width / 2, y - box.height / 2];
  const shape = node
    ? svg`<rect class="znode" x=${left} y=${top} width=${box.width} height=${box.height} rx="4"></rect>`
    : svg`<circle class="watcher" cx=${x} cy=${y} r=${box.height / 2}></circle>`;
  const number = node ? /\d{10}$/.exec(node.path)?.[0] : undefined;
  return svg`<g class=${style}>${shape}
    <text class="znode-owner" x=${x} y=${y} dy=".35em">${process ?? '?'}</text>
    ${number === undefined ? nothing : svg`<text class="znode-name" x=${x} y=${y + 23}>#${Number(number)}</text>`}
  </g>`;
}

/**
 * Draws an arrow from a client to the znode that it is watching. If the client owns several znodes, the arrow starts at
 * its last znode.
 */
function arrow(
  model: RunModel,
  { key }: QueueState,
  { process, path }: Watch,
  items: readonly Item[],
): SVGTemplateResult | typeof nothing {
  const from = items.findLast((one) => one.process === process);
  const isWhole = path === key && items[0]?.node?.path !== key;
  const to = isWhole ? items[0] : items.find(({ node }) => node?.path === path);
  if (!from || !to || from === to) return nothing;
  const style = `watch ${colourClass(model, process)} ${isWhole ? 'is-whole' : ''}`;
  const beside = from.y === to.y && Math.abs(from.x - to.x) <= slot.width;
  if (beside) {
    const [a, b] = [from.x - box.width / 2 - 2, to.x + box.width / 2 + 3];
    return svg`<g class=${style}><path d="M${a} ${from.y}H${b + 3}"></path><path class="tip" d="M${b} ${from.y}l6 -3.5v7Z"></path></g>`;
  }
  // Curve the arrow so that it passes above any znodes between its endpoints.
  const [y1, y2] = [from.y - box.height / 2 - 1, to.y - box.height / 2 - 2];
  const over = Math.min(y1, y2) - (from.y === to.y ? 14 : 10);
  return svg`<g class=${style}><path d="M${from.x} ${y1}C${from.x} ${over} ${to.x + 18} ${over} ${to.x} ${y2 - 4}"></path>
    <path class="tip" d=${arrowTip(to.x, y2)}></path></g>`;
}

function sessions(frame: Frame, model: RunModel, all: readonly SessionState[]): TemplateResult | typeof nothing {
  if (all.length === 0) return nothing;
  return html`<ul class="sessions">${all.map((one) => session(frame, model, one))}</ul>`;
}

function session(frame: Frame, model: RunModel, { process, silent, ended }: SessionState): TemplateResult {
  const labels = frame.t.queue;
  const left = silent && !ended ? silent.since + silent.timeout - frame.at : 0;
  const share = silent ? Math.max(0, left / silent.timeout) : 0;
  const shown = silent ? Math.max(0, silent.since + silent.timeout - frame.clock) : 0;
  const state = ended ? labels.ended : shown > 0 ? labels.silent(formatDuration(shown)) : labels.ending;
  return html`<li class="session ${colourClass(model, process)}">
    <b class="chip-html">${process}</b><span class="dim">${labels.session(process)}</span>
    <svg class="lease" height="4" aria-hidden="true"><rect class="lease-ground" width="100%" height="4" rx="2"></rect>
      <rect class="lease-left" width="${share * 100}%" height="4" rx="2"></rect></svg>
    <span class=${ended ? 'ended' : 'dim'}>${state}</span>
  </li>`;
}
