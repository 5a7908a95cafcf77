/** Pieces of SVG paths, in px. Things of one kind are drawn as one path: a picture of many thousand events stays a few elements. */

import { type SVGTemplateResult, svg } from 'lit';

/** A length as paths have it: to a tenth, in few digits. */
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

/** A box with its left, right or all corners rounded, where it is wide enough for that. */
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

/** Width of the stretches that paths are cut into, px. */
const stretch = 80;

/**
 * One path in each of several styles and for each stretch of the plot: while a run grows, only the last stretch changes,
 * and only that part of the picture is painted again.
 */
export class Paths {
  readonly #paths = new Map<string, Map<number, string>>();

  /** @param x where the piece begins, px */
  add(style: string, x: number, piece: string): void {
    let stretches = this.#paths.get(style);
    if (!stretches) {
      stretches = new Map();
      this.#paths.set(style, stretches);
    }
    const at = Math.floor(x / stretch);
    stretches.set(at, (stretches.get(at) ?? '') + piece);
  }

  /** Adds what reaches from one x to another, cut where stretches meet: of what grows, only the end changes. */
  addLong(style: string, from: number, to: number, piece: (from: number, to: number) => string): void {
    for (let left = from; left < to; ) {
      const right = Math.min(to, (Math.floor(left / stretch) + 1) * stretch);
      this.add(style, left, piece(left, right));
      left = right;
    }
  }

  styles(): string[] {
    return [...this.#paths.keys()];
  }

  /** The paths of a style, left to right. */
  of(style: string): string[] {
    return [...(this.#paths.get(style)?.values() ?? [])];
  }

  /** All paths, each as an element with its style as its class, and perhaps another. */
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
