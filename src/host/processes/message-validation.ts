/** Checks what comes from outside: the lab process, the panel, the package. Apart, so that activation does not load valibot. */
import * as v from 'valibot';
import type { LabInfo } from '../../protocol/catalogue.ts';
import { catalogue } from '../../protocol/catalogue.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { logLine, runHeader, verdict } from '../../protocol/history.ts';
import type { LabProcessMessage, WorkspaceLabs } from '../../protocol/lab-process-messages.ts';
import { labProcessMessage, workspaceLabs } from '../../protocol/lab-process-messages.ts';
import type { FromPanel } from '../../protocol/panel-messages.ts';
import { fromPanel } from '../../protocol/panel-messages.ts';
import { batchMessage, change, snapshotMessage, view } from '../../protocol/panel-state.ts';
import type { SearchResult } from '../../protocol/search-result.ts';
import { searchResult } from '../../protocol/search-result.ts';

// A run's events are only passed on here: the panel checks each. Checking 40,000 a second time would block the host for 100 ms.
const events = v.array(v.custom<HistoryEvent>((event) => typeof event === 'object' && event !== null));
const [standing, run] = change.options;
const passedOn = v.variant('type', [
  v.object({
    ...snapshotMessage.entries,
    view: v.object({ ...view.entries, run: v.nullable(v.object({ header: runHeader, events })) }),
  }),
  v.object({
    ...batchMessage.entries,
    changes: v.array(v.variant('type', [standing, run, v.object({ type: v.literal('events'), events })])),
  }),
]);
const viewAnswer = v.object({ type: v.literal('view'), message: passedOn });

/** The message as an {@link LabProcessMessage}, or nothing when it is not in the protocol. */
export function readAnswer(message: unknown): LabProcessMessage | undefined {
  const isView = typeof message === 'object' && message !== null && 'type' in message && message.type === 'view';
  const parsed = v.safeParse(isView ? viewAnswer : labProcessMessage, message);
  return parsed.success ? parsed.output : undefined;
}

const runResponse = v.object({ verdict, file: v.string(), duration: v.number(), output: v.array(logLine) });
/** What came of a run: its verdict, its history's absolute path, how long it took, ms, and what its clients have written. */
export type RunResponse = v.InferOutput<typeof runResponse>;

/** What came of a run, from the answer to `run`. */
export function readRunResponse(result: unknown): RunResponse {
  return v.parse(runResponse, result);
}

/** What came of a search for faults that break the code, from the answer to `search`. */
export function readSearchResult(result: unknown): SearchResult {
  return v.parse(searchResult, result);
}

/** A message of the panel, or nothing when it is not in the protocol. */
export function readFromPanel(message: unknown): FromPanel | undefined {
  const parsed = v.safeParse(fromPanel, message);
  return parsed.success ? parsed.output : undefined;
}

/** The labs, from the content of the catalogue's file. @throws when it is not a catalogue */
export function readLabs(json: string): readonly LabInfo[] {
  return v.parse(catalogue, JSON.parse(json));
}

/** The labs of the workspace, from the answer to `workspace`. @throws when it is none */
export function readWorkspaceLabs(result: unknown): WorkspaceLabs {
  return v.parse(workspaceLabs, result);
}
