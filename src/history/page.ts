/** A history inside of an HTML page: how a run is given away, and how it is read again. */
import type { History } from '../protocol/history.ts';
import { type SharedInspection, sharedInspectionId } from '../protocol/inspector/shared.ts';
import { sharedIds } from '../protocol/shared-run.ts';

const begin = `<script type="application/jsonl" id="${sharedIds.history}">\n`;
const inspectionBegin = `<script type="application/json" id="${sharedInspectionId}">`;
const end = '</script>';

/** The history as an element, line by line as in its own file. */
export function historyElement({ header, events }: History): string {
  const recorded = events.toSorted((a, b) => a.index - b.index);
  return `${begin}${[header, ...recorded].map((line) => `${jsonInPage(line)}\n`).join('')}${end}`;
}

/** JSON that stays text whatever it says: no character of it means anything to HTML, or ends a line. */
export function jsonInPage(value: unknown): string {
  return JSON.stringify(value).replace(
    /[<>&\u2028\u2029]/g,
    (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

/** The lines of the history in a page; undefined: it has none. */
export function historyIn(page: string): string | undefined {
  const from = page.indexOf(begin);
  if (from === -1) return undefined;
  return page.slice(from + begin.length, page.indexOf(end, from));
}

export function inspectionElement(shared: SharedInspection): string {
  return `${inspectionBegin}${jsonInPage(shared)}${end}`;
}

export function isInspectionPage(page: string): boolean {
  return page.includes(inspectionBegin);
}
