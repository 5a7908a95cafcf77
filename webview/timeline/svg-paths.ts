/**
 * Helpers that build SVG paths. All coordinates are in pixels. Shapes with the same style are combined into one path,
 * so that a few elements can display thousands of events.
 */

import { type SVGTemplateResult, svg } from 'lit';

/** Rounds a length to one decimal to keep paths short. */
export function px(value: number): number {
  return Math.round(value * 10) / 10;
}

export function vertical(x: number, from: number, to: number): string {
  return `M${px(x)} ${px(from)}V${px(to)}`;
}

export function horizontal(y: number, from: number, to: number): string {
  return `M${px(from)} ${px(y)}H${px(to)}`;
}

export function box(x: number, y: number, width: number, height: number): string {
  return `M${px(x)} ${px(y)}h${px(width)}v${px(height)}h${px(-width)}z`;
}

/**
 * Returns the path for a box with rounded corners. A very narrow box has square corners instead. If `open` is true,
 * only the left corners are rounded.
 */
export function bar(x: number, y: number, width: number, height: number, open: boolean): string {
  const r = 2.5;
  if (width < 2 * r) return box(x, y, width, height);
  const [w, h] = [px(width - (open ? r : 2 * r)), px(height - 2 * r)];
  const right = open ? `v${px(height)}` : `a${r} ${r} 0 0 1 ${r} ${r}v${h}a${r} ${r} 0 0 1 -${r} ${r}`;
  return `M${px(x + r)} ${px(y)}h${w}${right}h-${w}a${r} ${r} 0 0 1 -${r} -${r}v-${h}a${r} ${r} 0 0 1 ${r} -${r}z`;
}

export function cross(x: number, y: number, size: number): string {
  return `M${px(x - size)} ${px(y - size)}l${2 * size} ${2 * size}m0 ${-2 * size}l${-2 * size} ${2 * size}`;
}

export function arrowTip(x: number, y: number): string {
  return `M${px(x)} ${px(y)}l-3.2 -5h6.4z`;
}

/** Width of the segments that paths are split into, in pixels. */
const segmentWidth = 80;

/**
 * Combines shapes into SVG paths. The plot is divided into fixed-width segments, and each segment has one path per
 * style. New events affect only the last segment, so the browser does not have to repaint the other segments.
 */
export class Paths {
  readonly #paths = new Map<string, Map<number, string>>();

  /** @param x the fragment's start position in pixels */
  add(style: string, x: number, piece: string): void {
    let segments = this.#paths.get(style);
    if (!segments) {
      segments = new Map();
      this.#paths.set(style, segments);
    }
    const at = Math.floor(x / segmentWidth);
    segments.set(at, (segments.get(at) ?? '') + piece);
  }

  /**
   * Adds a shape that may span several segments. The shape is split at the segment boundaries, so extending it changes
   * only the last segment.
   */
  addLong(style: string, from: number, to: number, piece: (from: number, to: number) => string): void {
    for (let left = from; left < to; ) {
      const right = Math.min(to, (Math.floor(left / segmentWidth) + 1) * segmentWidth);
      this.add(style, left, piece(left, right));
      left = right;
    }
  }

  styles(): string[] {
    return [...this.#paths.keys()];
  }

  /** Returns a style's paths from left to right. */
  of(style: string): string[] {
    return [...(this.#paths.get(style)?.values() ?? [])];
  }

  /**
   * Renders each path as an SVG element, using the path's style as its CSS class.
   * @param more additional CSS classes
   */
  draw(more = ''): SVGTemplateResult[] {
    return this.styles().flatMap((style) =>
      this.of(style).map((d) => svg`<path class="${more} ${style}" d=${d}></path>`),
    );
  }
}

export function arrowGroup(style: string, lines: readonly string[], tips: readonly string[]): SVGTemplateResult {
  return svg`<g class=${style}>
    ${lines.map((d) => svg`<path d=${d}></path>`)}${tips.map((d) => svg`<path class="tip" d=${d}></path>`)}
  </g>`;
}
