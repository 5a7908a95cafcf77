/**
 * Draws the Redlock masters as a ring. The diagram shows each master's vote at the playhead time, the quorum size, and
 * how long the majority lasts.
 */
import { html, nothing, type SVGTemplateResult, svg, type TemplateResult } from 'lit';
import { formatDuration } from '../../src/common/text/duration.ts';
import type { RunModel } from '../model/run-model.ts';
import type { Card } from '../parts/card.ts';
import type { Frame } from '../state/frame.ts';
import { colourClass } from '../timeline/drawing-context.ts';
import { type Candidate, type Master, mastersAt, type VoteState } from './models/redlock-votes.ts';

/** Dial size in pixels. */
const size = 208;
const centre = size / 2;
/** Geometry of the masters' ring and the inner validity ring. Radii are measured to the middle of the stroke. */
const ring = { radius: 84, width: 26, gap: 5 } as const;
const inner = { radius: 57, width: 4 } as const;
/** Size of one vote's slot in a candidate's bar. */
const slot = { width: 22, height: 12, gap: 3 } as const;

export function mastersView(frame: Frame, model: RunModel): Card[] {
  const moment = mastersAt(model, frame.at);
  if (!moment) return [];
  const labels = frame.t.masters;
  // During a live run, numbers update less often than the dial.
  const written = mastersAt(model, frame.clock) ?? moment;
  const body = (): TemplateResult => html`<div class="ballot">${dial(frame, model, moment, written)}
      <div class="candidates">
        <ul>${moment.candidates.map((one, i) => candidate(frame, model, moment, one, written.candidates[i] ?? one))}</ul>
        <ul class="ailing">${moment.masters.flatMap((master) => faultNotes(frame, master))}</ul>
      </div>
    </div>`;
  return [
    { id: 'masters', isAsked: true, title: labels.title(moment.masters.length), now: resultOf(frame, moment), body },
  ];
}

/** Describes which client, if any, has a majority. */
function resultOf({ t }: Frame, { masters, candidates }: VoteState): string {
  const winner = candidates.find(({ validity }) => validity);
  if (!winner) return t.masters.noMajorityOf(masters.length);
  return t.masters.majority(winner.process, winner.votes, masters.length);
}

function dial(frame: Frame, model: RunModel, moment: VoteState, written: VoteState): TemplateResult {
  const labels = frame.t.masters;
  const { masters, candidates } = moment;
  const winner = candidates.find(({ validity }) => validity);
  const left = written.candidates.find(({ process }) => process === winner?.process)?.validity?.left ?? 0;
  return html`<svg class="dial" width=${size} height=${size} viewBox="0 0 ${size} ${size}" role="img" aria-label=${resultOf(frame, moment)}>
    <defs><pattern id="hatch-master" width="5" height="5" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">
      <rect width="1.6" height="5"></rect></pattern></defs>
    ${masters.map((master, i) => segment(model, master, i, masters.length))}
    <circle class="validity-ground" cx=${centre} cy=${centre} r=${inner.radius}></circle>
    ${winner ? validity(model, winner) : nothing}
    ${
      winner
        ? svg`<g class=${colourClass(model, winner.process)}>
            <text class="winner" x=${centre} y=${centre - 17} dy=".35em">${winner.process}</text>
            <text class="tally" x=${centre} y=${centre + 9}>${labels.tally(winner.votes, masters.length)}</text>
            <text class="left" x=${centre} y=${centre + 27}>${Number.isFinite(left) ? formatDuration(Math.max(0, left)) : ''}</text></g>`
        : svg`<text class="nobody" x=${centre} y=${centre - 4}>${labels.nobody}</text>
            <text class="left" x=${centre} y=${centre + 14}>${labels.quorum(moment.quorum, masters.length)}</text>`
    }
  </svg>`;
}

/**
 * Draws the ring segment for one master. The segment's color identifies the client that has the master's vote. The
 * colored area shrinks as the lease approaches expiration.
 */
function segment(
  model: RunModel,
  { ballot, down, forgot, service, unreachable }: Master,
  i: number,
  of: number,
): SVGTemplateResult {
  const turn = 360 / of;
  const gap = (ring.gap / ring.radius) * (180 / Math.PI);
  const [from, to] = [i * turn - turn / 2 + gap / 2, i * turn + turn / 2 - gap / 2];
  const share = ballot?.lease ? Math.min(1, ballot.lease.left / ballot.lease.length) : 1;
  const [x, y] = at(i * turn, ring.radius);
  const number = /\d+$/.exec(service)?.[0] ?? service;
  const state = down ? 'is-down' : unreachable.length > 0 ? 'is-unheard' : '';
  const fills = share > 0.5;
  return svg`<g class="master ${colourClass(model, ballot?.owner)} ${state} ${ballot ? 'has-voted' : ''}">
    <path class="seat" d=${arc(ring.radius, from, to)} stroke-width=${ring.width}></path>
    ${ballot ? svg`<path class="vote" d=${arc(ring.radius, from, from + (to - from) * share)} stroke-width=${ring.width}></path>` : nothing}
    ${down ? svg`<path class="outage" d=${arc(ring.radius, from, to)} stroke-width=${ring.width}></path>` : nothing}
    ${forgot && !down ? svg`<path class="forgot" d=${arc(ring.radius + ring.width / 2 + 3, from, to)}></path>` : nothing}
    ${unreachable.length > 0 ? svg`<path class="unheard" d=${arc(ring.radius + ring.width / 2 + 3, from, to)}></path>` : nothing}
    ${down ? sign(down.kind, x, y) : svg`<text class="number ${fills && ballot ? 'on' : ''}" x=${x} y=${y} dy=".35em">${number}</text>`}
  </g>`;
}

/** Draws the icon that replaces an unavailable master's number: a cross if it is down, a snowflake if it is frozen. */
function sign(kind: string, x: number, y: number): SVGTemplateResult {
  const d = kind === 'freeze' ? 'M0 -6V6M-5.2 -3L5.2 3M-5.2 3L5.2 -3' : 'M-4.5 -4.5L4.5 4.5M4.5 -4.5L-4.5 4.5';
  return svg`<g transform="translate(${x} ${y})"><circle class="sign-ground" r="9"></circle><path class="down-sign" d=${d}></path></g>`;
}

function validity(model: RunModel, { process, validity: valid }: Candidate): SVGTemplateResult {
  const share = valid && Number.isFinite(valid.length) ? Math.min(0.9999, valid.left / valid.length) : 0.9999;
  return svg`<path class="validity ${colourClass(model, process)}" d=${arc(inner.radius, 0, 360 * share)}></path>`;
}

function candidate(
  frame: Frame,
  model: RunModel,
  { masters, quorum }: VoteState,
  { process, votes, belief, validity: valid }: Candidate,
  written: Candidate,
): TemplateResult {
  const labels = frame.t.masters;
  const width = masters.length * (slot.width + slot.gap) - slot.gap;
  const line = quorum * (slot.width + slot.gap) - slot.gap / 2;
  const unfounded = (belief === 'holds' || belief === 'believes') && !valid;
  const left = written.validity?.left;
  const note = unfounded
    ? labels.believesWith(votes, masters.length)
    : valid
      ? left !== undefined && Number.isFinite(left)
        ? labels.validFor(formatDuration(Math.max(0, left)))
        : ''
      : votes > 0
        ? labels.tally(votes, masters.length)
        : frame.t.beliefs[belief];
  return html`<li class="candidate ${colourClass(model, process)}">
    <b class="chip-html">${process.slice(0, 2)}</b>
    <svg class="votes" width=${width} height=${slot.height + 8} role="img" aria-label=${labels.votesFor(process, votes, masters.length)}>
      ${masters.map((_, i) => svg`<rect class=${i < votes ? 'cast' : 'open'} x=${i * (slot.width + slot.gap)} y="4" width=${slot.width} height=${slot.height} rx="2"></rect>`)}
      <path class="quorum" d="M${line} 0V${slot.height + 8}"></path>
    </svg>
    <span class="note-text ${unfounded ? 'bad-words' : 'dim'}">${note}</span>
  </li>`;
}

/** Renders a list item that describes the faults affecting a master. */
function faultNotes(frame: Frame, { service, down, forgot, unreachable }: Master): TemplateResult[] {
  const { t } = frame;
  const labels = [
    ...(down && down.kind !== 'pause' ? [t.serverFaults[down.kind]] : forgot ? [t.masters.forgot] : []),
    ...unreachable.map(({ process, kind }) => t.speaksOf(process, t.linkFaults[kind])),
  ];
  return labels.length > 0
    ? [html`<li><span class="mono">${service}</span> <span class="warn">${labels.join(' · ')}</span></li>`]
    : [];
}

/** Returns a point on the dial. Degrees are measured clockwise from the top. */
function at(degrees: number, radius: number): readonly [x: number, y: number] {
  const angle = ((degrees - 90) * Math.PI) / 180;
  return [centre + radius * Math.cos(angle), centre + radius * Math.sin(angle)];
}

function arc(radius: number, from: number, to: number): string {
  const [[x1, y1], [x2, y2]] = [at(from, radius), at(to, radius)];
  const large = to - from > 180 ? 1 : 0;
  return `M${x1.toFixed(2)} ${y1.toFixed(2)}A${radius} ${radius} 0 ${large} 1 ${x2.toFixed(2)} ${y2.toFixed(2)}`;
}
