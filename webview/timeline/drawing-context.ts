/** The context shared by all parts of the timeline while a frame is drawn. */

import { isDatabase } from '../../src/common/servers/server-kinds.ts';
import type { RunModel } from '../model/run-model.ts';
import type { ServiceLane } from '../model/run-types.ts';
import type { Frame } from '../state/frame.ts';
import type { Layout } from './layout.ts';
import type { Scale } from './scale.ts';

export interface Picture {
  readonly frame: Frame;
  readonly model: RunModel;
  readonly layout: Layout;
  readonly scale: Scale;
  /** The scale of the scrubber, which covers the whole run at any zoom level. */
  readonly overview: Scale;
  /** The blamed operation and its commands. */
  readonly blamedIds: ReadonlySet<number>;
  /** CSS font values for measuring text. */
  readonly font: string;
  readonly bold: string;
  readonly mono: string;
}

/** Number of colors that clients cycle through. */
export const colours = 6;

/** Returns the CSS class for a client's color, or a neutral class if the client is unknown. */
export function colourClass(model: RunModel, process: string | null | undefined): string {
  const lane = process ? model.client(process) : undefined;
  return lane ? `c${lane.ordinal % colours}` : 'c-none';
}

/** Returns the operation that the verdict blames, and any commands that it issued. */
export function blamedOps(model: RunModel): Set<number> {
  const blamed = model.verdict?.guilty;
  if (blamed === undefined) return new Set();
  const commands = model.childrenOf(blamed).filter(({ process }) => process === model.operations.get(blamed)?.process);
  return new Set([blamed, ...commands.map(({ op }) => op)]);
}

/** Returns whether a server's rows are colored by status instead of by writer. */
export function showsStatus({ header }: RunModel, { kind }: ServiceLane): boolean {
  return header.parts !== undefined && isDatabase(kind);
}
