/** Places labels on lines without overlap. A label that does not fit moves to another line and is never truncated. */

/** All measurements are in pixels. */
export interface LabelBox {
  readonly width: number;
  /** The preferred position of the left edge. */
  readonly left: number;
  /** The label must touch this interval, so that the reader can tell which lifeline or arrow it belongs to. */
  readonly anchor: readonly [from: number, to: number];
}

const gap = 6;

/** Returns the lines from top to bottom, each with its labels from left to right. The first label is on the first line. */
export function placeLabels<Box extends LabelBox>(boxes: readonly Box[], start: number, end: number): Box[][] {
  const lines: Box[][] = [];
  for (const box of boxes) {
    const line = lines.find((others) => fits(arrange([...others, box], start, end), end));
    if (line) line.push(box);
    else lines.push([box]);
  }
  return lines.map((line) => arrange(line, start, end));
}

function arrange<Box extends LabelBox>(boxes: readonly Box[], start: number, end: number): Box[] {
  const middle = ({ anchor }: Box): number => anchor[0] + anchor[1];
  const placed = boxes.toSorted((a, b) => middle(a) - middle(b)).map((box) => ({ box, left: box.left }));
  let edge = end;
  for (const one of placed.toReversed()) {
    one.left = Math.min(one.left, edge - one.box.width);
    edge = one.left - gap;
  }
  edge = start;
  for (const one of placed) {
    one.left = Math.max(one.left, edge);
    edge = one.left + one.box.width + gap;
  }
  return placed.map(({ box, left }) => ({ ...box, left }));
}

function fits(line: readonly LabelBox[], end: number): boolean {
  return line.every(({ left, width, anchor }) => left + width <= end && left <= anchor[1] && left + width >= anchor[0]);
}
