/** The slider that moves the playhead of a lab run. */
import { nothing, type SVGTemplateResult, svg } from 'lit';
import { eventText } from '../descriptions/event-text.ts';
import { formatTime } from '../model/format.ts';
import { eventAt } from '../state/playback.ts';
import type { Picture } from './drawing-context.ts';
import { track, transportKey } from './scrubber-track.ts';

export function scrubber({ frame, model, overview: scale, scale: visible, layout }: Picture): SVGTemplateResult {
  const { t, act, at } = frame;
  const y = layout.track;
  const x = scale.x(at);
  const interval = model.verdict?.interval;
  const event = frame.live ? undefined : eventAt(model, at);
  const spoken = event ? `${formatTime(at)}, ${eventText(model, t, event)}` : formatTime(frame.clock);
  const keys = (e: KeyboardEvent): void => {
    if (e.key === 'Enter' && event && 'line' in event && event.line) act.post({ type: 'goto', line: event.line });
    else if (!transportKey(e, act, model.end)) return;
    e.preventDefault();
  };
  return svg`<g class="scrubber ${frame.live ? 'live' : ''}" role="slider" tabindex=${frame.live ? -1 : 0} aria-label=${t.playhead}
      aria-disabled=${frame.live} aria-valuemin="0" aria-valuemax=${Math.round((frame.live ? frame.clock : model.end) / 1e6)}
      aria-valuenow=${Math.round(frame.clock / 1e6)} aria-valuetext=${spoken} @keydown=${frame.live ? nothing : keys}
      @mouseenter=${() => act.hover(undefined)}>
    ${frame.zoom ? svg`<rect class="zoom-window" x=${scale.x(visible.start) - 1} y=${y - 7} width=${scale.x(visible.end) - scale.x(visible.start) + 2} height="14" rx="2"></rect>` : nothing}
    ${track(scale, y, x)}
    ${interval ? svg`<path class="bad" d="M${scale.x(interval.from)} ${y}H${Math.max(scale.x(interval.to), scale.x(interval.from) + 3)}"></path>` : nothing}
    ${model.faults.slice(0, 200).map((f) => svg`<path class="fault" d="M${scale.x(f.from)} ${y - 7}l3 -4h-6z"></path>`)}
    ${frame.live ? nothing : svg`<circle class="knob" cx=${x} cy=${y} r="6"></circle>`}
  </g>`;
}
