/** Computes the columns of a sequence diagram and the position of each label. The sizes match sequence.css. */

import type { SourceLine } from '../../src/common/protocol/history.ts';
import type { Language } from '../../src/common/text/text.ts';
import { type LabelBox, placeLabels } from './label-placement.ts';
import { withColon } from './model/phrases.ts';
import type { Participant, SequenceRow } from './model/sequence-types.ts';
import { statusLabels, strings } from './strings.ts';

export interface LayoutOptions {
  readonly width: number;
  readonly language: Language;
  /** The participants that get a column even before they take part. */
  readonly pinned?: readonly string[] | undefined;
  /** If set, each call and command is labeled with its source line. */
  readonly nameLine?: ((line: SourceLine) => string) | undefined;
  /** Returns the width of a label's text in pixels. */
  readonly measure: (text: string, isBold: boolean) => number;
}

export interface Label extends LabelBox {
  readonly kind: 'label' | 'change' | 'source';
  readonly text: string;
  /** The response, which follows the text. */
  readonly reply: string;
}

export interface RowLayout {
  readonly row: SequenceRow;
  readonly lines: readonly (readonly Label[])[];
}

export interface Heading extends LabelBox {
  readonly participant: Participant;
  readonly isCompact: boolean;
}

export interface DiagramLayout {
  /** The horizontal position of each participant's lifeline. */
  readonly columns: ReadonlyMap<string, number>;
  readonly headings: readonly (readonly Heading[])[];
  readonly rows: readonly RowLayout[];
  readonly height: number;
}

/** The width of the row numbers. */
const gutter = 22;
const labelPadding = 10;
/** The relative font size of source lines, and of headings that would otherwise need a second line. */
const compactScale = 10 / 12;
export const heights = { line: 17, arrow: 6, rowPadding: 3, heading: 21 } as const;

/** Lays out the rows. Participants that take no part in them get no column. */
export function layoutOf(
  all: readonly Participant[],
  rows: readonly SequenceRow[],
  options: LayoutOptions,
): DiagramLayout {
  const { width } = options;
  const used = new Set(rows.flatMap(({ from, to, changes }) => [from, ...to, ...changes.map(({ at }) => at)]));
  const participants = rows.length === 0 ? all : all.filter(({ id }) => used.has(id) || options.pinned?.includes(id));
  const separate = placeColumns(participants, [], options);
  const hasPeers = ({ id, peerGroup }: Participant): boolean =>
    peerGroup !== undefined && participants.some((other) => other.id !== id && other.peerGroup === peerGroup);
  const sharing = separate.headings.length > 1 ? participants.filter(hasPeers) : [];
  const { columns, headings } = sharing.length > 0 ? placeColumns(participants, sharing, options) : separate;
  const laidOut = rows.map((row) => {
    // A shared column does not tell which process took part, so the label names it.
    const subject = sharing.find(({ id }) => id === row.from || row.to.includes(id));
    const named = subject ? { ...row, label: withColon(subject.id, row.label) } : row;
    return { row, lines: placeLabels(labelsOf(named, columns, options), gutter, width) };
  });
  const height = laidOut.reduce((sum, row) => sum + heightOf(row, width), headings.length * heights.heading);
  return { columns, headings, rows: laidOut, height };
}

/** @param sharing the participants that use the column of their peer group, which comes first */
function placeColumns(
  participants: readonly Participant[],
  sharing: readonly Participant[],
  { width, measure }: LayoutOptions,
): Pick<DiagramLayout, 'columns' | 'headings'> {
  const groups = Map.groupBy(
    new Set([...sharing, ...participants]),
    (one) => (sharing.includes(one) && one.peerGroup) || one.id,
  );
  const spacing = (width - gutter) / groups.size;
  const centerOf = (i: number): number => Math.round(gutter + (i + 0.5) * spacing);
  const columns = new Map(
    [...groups.values()].flatMap((members, i) => members.map(({ id }) => [id, centerOf(i)] as const)),
  );
  const placeHeadings = (isCompact: boolean): Heading[][] => {
    const boxes = [...groups].map(([id, members], i): Heading => {
      const [x, size] = [centerOf(i), Math.ceil((measure(id, false) + labelPadding) * (isCompact ? compactScale : 1))];
      const participant = { isServer: false, stores: [], ...members[0], id };
      return { participant, isCompact, width: size, left: x - size / 2, anchor: [x + size / 5, x - size / 5] };
    });
    return placeLabels(boxes, 0, width);
  };
  const regular = placeHeadings(false);
  const compact = regular.length > 1 ? placeHeadings(true) : regular;
  return { columns, headings: compact.length === 1 ? compact : regular };
}

function labelsOf(
  row: SequenceRow,
  columns: ReadonlyMap<string, number>,
  { language, measure, nameLine, width: right }: LayoutOptions,
): Label[] {
  const { kind, label, from, to, count, status, role } = row;
  const name = kind === 'missing' ? strings.neverSent(label) : kind === 'fault' ? strings.fault(label) : label;
  const text = `${name[language]}${count > 1 ? ` ×${count}` : ''}`;
  const outcome = row.reply ?? (kind === 'message' ? statusLabels[status] : undefined);
  const reply = outcome ? ` → ${outcome[language]}` : '';
  const width = Math.ceil(measure(text + reply, role !== undefined)) + labelPadding;
  const ends = [from, ...to].map((id) => columns.get(id) ?? 0);
  const [start, end] = [Math.min(...ends), Math.max(...ends)];
  const left = width < end - start ? start + 2 : (start + end - width) / 2;
  const anchor = to.length === 0 ? ([start - 8, end + 8] as const) : ([start + 24, end - 24] as const);
  const changes = row.changes.map(({ at, text }): Label => {
    const [x, size] = [columns.get(at) ?? 0, Math.ceil(measure(text[language], false)) + labelPadding];
    const left = at === from && to.length > 0 ? x - size / 2 : x + 3;
    return {
      kind: 'change',
      text: text[language],
      reply: '',
      width: size,
      left,
      anchor: row.isHttp ? anchor : [x - 8, x + 8],
    };
  });
  const labels: Label[] = [{ kind: 'label', text, reply, width, left, anchor }, ...changes];
  if (!nameLine || !row.line || kind === 'response' || kind === 'missing' || to.length === 0) return labels;
  const source = nameLine(row.line);
  const size = Math.ceil((measure(source, false) + labelPadding) * compactScale);
  return [
    ...labels,
    { kind: 'source', text: source, reply: '', width: size, left: right - size, anchor: [right - 1, right] },
  ];
}

function heightOf({ row, lines }: RowLayout, width: number): number {
  const count = lines.reduce((sum, [first]) => sum + Math.ceil((first?.width ?? 1) / (width - gutter)), 0);
  return count * heights.line + (row.to.length > 0 ? heights.arrow : 0) + heights.rowPadding;
}
