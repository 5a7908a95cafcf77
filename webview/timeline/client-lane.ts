/** A client's lane, which shows its operations and its own view of the lock. */
import { nothing, type SVGTemplateResult, svg } from 'lit';
import { initials } from '../model/format.ts';
import { commandMarks, isMajor } from './command-marks.ts';
import { colourClass, type Picture } from './drawing-context.ts';
import { strips } from './fault-strips.ts';
import { holdBars } from './hold-bars.ts';
import type { ClientRow } from './layout.ts';
import { cross, horizontal, Paths, vertical } from './svg-paths.ts';
import { fitText, textWidth } from './text-width.ts';

/** Ticks less than this many pixels apart are drawn as one. */
const minGap = 3;

export function clientLane(picture: Picture, row: ClientRow): SVGTemplateResult {
  return svg`<g class="lane ${colourClass(picture.model, row.lane.process)}" data-lane=${row.lane.process}>
    ${breakpoints(picture, row)} ${lifeLine(picture, row)} ${waits(picture, row)} ${holdBars(picture, row)}
    ${strips(picture, row)} ${commandMarks(picture, row)} ${deaths(picture, row)} ${end(picture, row)} ${chip(picture, row)}
  </g>`;
}

function chip({ layout, font }: Picture, { lane, bar, barHeight }: ClientRow): SVGTemplateResult {
  const size = layout.beside ? 16 : Math.min(20, barHeight + 2);
  const y = bar + barHeight / 2 - size / 2;
  const short = lane.process.length <= 2;
  const letters = initials(lane.process);
  return svg`<rect class="chip" x="0" y=${y} width=${size} height=${size} rx="4"></rect>
    <text class="chip-text" x=${size / 2} y=${y + size / 2} dy=".36em">${short || /\d$/.test(letters) ? letters : letters.slice(0, 1)}</text>
    ${short ? nothing : name(lane.process)}`;

  function name(process: string): SVGTemplateResult {
    if (!layout.beside) return svg`<text class="dim small" x=${layout.left + 2} y=${bar - 3}>${process}</text>`;
    const x = size + 5;
    return svg`<text x=${x} y=${y + size / 2} dy=".36em">${fitText(process, font, layout.left - x - 4)}</text>`;
  }
}

/** Shades the whole lane while the client is paused at a breakpoint and the other clients keep running. */
function breakpoints({ scale, frame, model }: Picture, { lane, top, bottom }: ClientRow): SVGTemplateResult[] {
  if (lane.process !== model.header.debugged) return [];
  const pauses = lane.frozen.filter(
    ({ kind, from, to }) => kind === 'pause' && scale.shows(from, Math.min(to, frame.now)),
  );
  return pauses.map((pause) => {
    const from = scale.x(pause.from);
    const width = Math.max(2, scale.x(Math.min(pause.to, frame.now)) - from);
    return svg`<rect class="pause-band" x=${from} y=${top + 1} width=${width} height=${bottom - top - 2}></rect>`;
  });
}

/** Draws the client's lifeline, which starts when the client is ready and ends when it exits. */
function lifeLine({ scale, frame, layout }: Picture, { lane, bar, barHeight }: ClientRow): SVGTemplateResult {
  const y = bar + barHeight / 2;
  const line = (left: number, right: number): string => horizontal(y, left, right);
  let from = lane.ready === undefined ? layout.left : scale.x(lane.ready);
  const lives = new Paths();
  for (const { time, back } of lane.deaths) {
    lives.addLong('life', from, scale.x(time), line);
    from = scale.x(back);
  }
  lives.addLong('life', from, scale.x(lane.exit?.time ?? frame.now), line);
  return svg`<path class="lane-ground" d=${line(layout.left, layout.right)}></path>${lives.draw()}`;
}

/** Marks each crash that was followed by a restart. */
function deaths({ scale }: Picture, { lane, bar, barHeight }: ClientRow): SVGTemplateResult[] {
  const y = bar + barHeight / 2;
  return lane.deaths
    .filter(({ time }) => scale.shows(time))
    .map(({ time }) => svg`<path class="killed" d=${cross(scale.x(time), y, 5)}></path>`);
}

/** Draws a dotted line while the client is waiting, with a tick for each command that had no effect. */
function waits({ scale, frame }: Picture, { lane, bar, barHeight }: ClientRow): SVGTemplateResult[] {
  const y = bar + barHeight / 2;
  const paths = new Paths();
  let last = Number.NEGATIVE_INFINITY;
  for (const acquire of lane.acquires) {
    const to = scale.x(acquire.to ?? lane.exit?.time ?? frame.now);
    const from = Math.max(scale.x(acquire.from), last);
    if (to - from < 0.5) continue;
    paths.addLong('wait', from, to, (left, right) => horizontal(y, left, right));
    last = to;
  }
  const half = Math.min(5, barHeight / 2 - 1);
  last = Number.NEGATIVE_INFINITY;
  for (const command of lane.commands) {
    const x = scale.x(command.from);
    if (x - last < minGap || !scale.shows(command.from) || isMajor(command)) continue;
    paths.add('attempts', x, vertical(x, y - half, y + half));
    last = x;
  }
  return paths.draw();
}

/** Marks where the client exited or was killed. */
function end(picture: Picture, { lane, bar, barHeight }: ClientRow): SVGTemplateResult | typeof nothing {
  const { scale, frame, layout, font } = picture;
  if (!lane.exit || !scale.shows(lane.exit.time)) return nothing;
  const x = scale.x(lane.exit.time);
  const y = bar + barHeight / 2;
  if (!lane.exit.killed) return svg`<path class="life-end" d=${vertical(x, y - 4, y + 4)}></path>`;
  const label = frame.t.killedMark;
  const room = layout.right - x - 10 > textWidth(label, font);
  return svg`<path class="killed" d=${cross(x, y, 5)}></path>
    <text class="killed-text ${room ? '' : 'end'}" x=${room ? x + 11 : x - 11} y=${y} dy=".34em">${label}</text>`;
}
