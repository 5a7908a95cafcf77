/** Exports an inspection as a single HTML file that opens offline. */
import { join } from 'node:path';
import { inspectionElement } from '../../common/history/html-embedding.ts';
import type { HistoryEvent } from '../../common/protocol/history.ts';
import type { SharedInspection } from '../../common/protocol/inspector/shared-page.ts';
import type { Inspection } from '../../common/protocol/inspector/state.ts';
import { processRedactor } from '../../common/redaction/process-secrets.ts';
import { type Language, text } from '../../common/text/text.ts';
import { offlinePage } from './offline-page.ts';
import { inspectionRedactor } from './redact-inspection.ts';
import { ValueFilter } from './value-filter.ts';
import { yieldingMap } from './yielding-map.ts';

export interface InspectionSharing {
  readonly inspection: Inspection;
  /** Whether to keep arguments, responses, tokens and SQL literals in the file. */
  readonly includeValues: boolean;
  /** Absolute workspace folders. Their paths and the home folder's path are always removed. */
  readonly folders: readonly string[];
}

/** Returns the page's HTML. `dist` is the build output folder. `language` affects only the title. */
export async function inspectionPage(
  options: InspectionSharing & { readonly dist: string; readonly language: Language },
): Promise<string> {
  const { dist, language } = options;
  return offlinePage({
    assets: join(dist, 'webview'),
    bundle: 'inspector-shared',
    language,
    title: `${text('Locks and transactions', '锁与事务')[language]} · Distributed Lab`,
    fallback: text('Enable JavaScript to view this timeline.', '请启用 JavaScript 以查看这条时间线。'),
    data: inspectionElement(await sharedInspection(options)),
  });
}

/** Returns the data to embed in the page. */
export async function sharedInspection({
  inspection,
  includeValues,
  folders,
}: InspectionSharing): Promise<SharedInspection> {
  const values = new ValueFilter();
  const redacted = inspectionRedactor(folders, processRedactor());
  const events: HistoryEvent[] = [];
  if (!includeValues) await yieldingMap(inspection.events, (event) => values.learn(event));
  await yieldingMap(inspection.events, (event) => {
    const kept = includeValues ? event : values.filter(event);
    if (kept) events.push(redacted(kept));
  });
  return { inspection: { ...inspection, events }, includesValues: includeValues };
}
