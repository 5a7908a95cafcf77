/** What the parts of the timeline share while one frame is drawn. */

import type { RunModel } from '../model/run-model.ts';
import type { Frame } from '../state/frame.ts';
import type { Layout } from './layout.ts';
import type { Scale } from './scale.ts';

export interface Picture {
  readonly frame: Frame;
  readonly model: RunModel;
  readonly layout: Layout;
  readonly scale: Scale;
  /** The operation to blame, and the command of it that did the harm. */
  readonly guilty: ReadonlySet<number>;
  /** Fonts as CSS writes them, for measuring. */
  readonly font: string;
  readonly bold: string;
  readonly mono: string;
}

/** Number of colours that clients take in turn. */
export const colours = 6;

/** The CSS class that gives a drawing its client's colour; neutral where nobody is known to own it. */
export function colourClass(model: RunModel, process: string | null | undefined): string {
  const lane = process ? model.client(process) : undefined;
  return lane ? `c${lane.ordinal % colours}` : 'c-none';
}

/** The verdict's guilty operation and, where that is no command itself, the commands that it issued and that changed something. */
export function blamedOps(model: RunModel): Set<number> {
  const guilty = model.verdict?.guilty;
  if (guilty === undefined) return new Set();
  const commands = model.client(model.operations.get(guilty)?.process ?? '')?.commands ?? [];
  return new Set([guilty, ...commands.filter(({ parent }) => parent === guilty).map(({ op }) => op)]);
}
