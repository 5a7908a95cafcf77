/** Renders a timeline without a browser, and reads its shapes and text back from the SVG markup. */
import type { TemplateResult } from 'lit';
import type { RunModel } from '../../../webview/model/run-model.ts';
import type { Frame } from '../../../webview/state/frame.ts';
import { stringsOf } from '../../../webview/strings/strings.ts';
import { fittingEnd } from '../../../webview/timeline/scale.ts';
import { timeline } from '../../../webview/timeline/timeline.ts';

function markupOf(value: unknown): string {
  if (Array.isArray(value)) return value.map(markupOf).join('');
  if (typeof value === 'string') return value.replaceAll('"', '&quot;').replaceAll('<', '&lt;');
  if (typeof value !== 'object' || value === null) return typeof value === 'number' ? String(value) : '';
  const { strings, values } = value as TemplateResult;
  return strings
    .map((part, i) => part + (part.endsWith('=') ? `"${markupOf(values[i])}"` : markupOf(values[i])))
    .join('');
}

export interface DrawnLane {
  /** The start time of each shape with a CSS class, in nanoseconds. */
  times(style: string): number[];
  /** The end time of the last rectangle with a CSS class. */
  end(style: string): number;
  texts(style: string): string[];
}

export interface DrawnTimeline {
  /** Nanoseconds per pixel. */
  readonly pixel: number;
  /** @param name a process, or a server and a key separated by a space */
  lane(name: string): DrawnLane;
}

/** Draws a finished run with all lanes expanded. */
export function drawTimeline(model: RunModel, width: number, zoom?: Frame['zoom']): DrawnTimeline {
  const axisEnd = fittingEnd(model.end, false);
  const frame = {
    t: stringsOf('en'),
    language: 'en',
    view: {},
    folds: { isOpen: () => true },
    now: model.end,
    at: 0,
    clock: 0,
    model,
    width,
    axisEnd,
    zoom,
  };
  const markup = markupOf(timeline(frame as unknown as Frame, model));
  const [, left = 0, right = 0] = /class="track" d="M([\d.]+) [\d.]+H([\d.]+)/.exec(markup)?.map(Number) ?? [];
  const { from, to } = zoom ?? { from: 0, to: axisEnd };
  const pixel = (to - from) / (right - left);
  const timeAt = (x: number): number => from + (x - left) * pixel;
  const lanes = new Map(markup.split('data-lane="').map((part) => [part.slice(0, part.indexOf('"')), part]));
  const lane = (name: string): DrawnLane => {
    const find = (style: string, rest: string): string[] =>
      Array.from(
        (lanes.get(markupOf(name)) ?? '').matchAll(new RegExp(`class=" ?${style}(?: [^"]*)?"${rest}`, 'g')),
        ([, found = '']) => found,
      );
    const shapes = (style: string): string[] => find(style, ' d="([^"]*)"').join('').split('M').slice(1);
    return {
      times: (style) =>
        shapes(style)
          .map((shape) => timeAt(Number.parseFloat(shape)))
          .sort((a, b) => a - b),
      end: (style) =>
        Math.max(
          ...shapes(style).map((shape) => timeAt(Number.parseFloat(shape) + Number(/h([\d.]+)/.exec(shape)?.[1]))),
        ),
      texts: (style) =>
        find(style, '[^>]*>([^<]*)').map((text) => text.replaceAll('&quot;', '"').replaceAll('&lt;', '<')),
    };
  };
  return { pixel, lane };
}
