/**
 * Validates data from the lab process and the panel. This is a separate module so that activation does not
 * build the message schemas.
 */
import * as v from 'valibot';
import { type HistoryEvent, logLine, runHeader, verdict } from '../../common/protocol/history.ts';
import {
  type LabProcessMessage,
  labProcessMessage,
  type WorkspaceLabs,
  workspaceLabs,
} from '../../common/protocol/lab-process-messages.ts';
import { type FromPanel, fromPanel } from '../../common/protocol/panel-messages.ts';
import { batchMessage, change, snapshotMessage, view } from '../../common/protocol/panel-state.ts';
import { type SearchResult, searchResult } from '../../common/protocol/search-result.ts';
import { editorPaths } from '../editor/editor-paths.ts';

// Skip validation of run events, because the panel validates them. Validating 40,000 events here would block the
// extension host for 100 ms.
const events = v.array(v.custom<HistoryEvent>((event) => typeof event === 'object' && event !== null));
const [standing, run] = change.options;
const forwarded = v.variant('type', [
  v.object({
    ...snapshotMessage.entries,
    view: v.object({ ...view.entries, run: v.nullable(v.object({ header: runHeader, events })) }),
  }),
  v.object({
    ...batchMessage.entries,
    changes: v.array(v.variant('type', [standing, run, v.object({ type: v.literal('events'), events })])),
  }),
]);
const viewNotification = v.object({ type: v.literal('view'), message: forwarded });

/** Parses a {@link LabProcessMessage} and converts its source paths. Returns undefined if the message is invalid. */
export function readAnswer(message: unknown, folders: readonly string[] = []): LabProcessMessage | undefined {
  const isView = typeof message === 'object' && message !== null && 'type' in message && message.type === 'view';
  const parsed = v.safeParse(isView ? viewNotification : labProcessMessage, message);
  return parsed.success ? editorPaths(folders)(parsed.output) : undefined;
}

const runResponse = v.object({ verdict, file: v.string(), duration: v.number(), output: v.array(logLine) });
/** A run's verdict, absolute history path, duration in milliseconds and client output. */
export type RunResponse = v.InferOutput<typeof runResponse>;

/** Parses the response to a `run` request. */
export function readRunResponse(result: unknown): RunResponse {
  return v.parse(runResponse, result);
}

/** Parses the response to a `search` request. */
export function readSearchResult(result: unknown): SearchResult {
  return v.parse(searchResult, result);
}

/** Parses a message from the panel. Returns undefined if the message is invalid. */
export function readFromPanel(message: unknown): FromPanel | undefined {
  const parsed = v.safeParse(fromPanel, message);
  return parsed.success ? parsed.output : undefined;
}

/**
 * Parses the response to a `workspace` request.
 * @throws if the response is invalid.
 */
export function readWorkspaceLabs(result: unknown): WorkspaceLabs {
  return v.parse(workspaceLabs, result);
}
