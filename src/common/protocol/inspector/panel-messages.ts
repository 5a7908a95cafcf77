/** Messages between the Inspector webview and the extension host. No message contains a password. */
import * as v from 'valibot';
import { recordingState } from '../app/recording.ts';
import { sourceLine } from '../history.ts';
import { outline } from '../outline.ts';
import { bilingual } from '../text-schema.ts';
import { sandboxFault } from './controls.ts';
import { warningCauses, warningNames } from './records.ts';
import { eventList, inspection } from './state.ts';

export const inspectorStatus = v.object({
  mode: v.picklist(['sandbox', 'attach']),
  phase: v.picklist(['stopped', 'starting', 'live', 'stopping', 'failed']),
  /** A description of the current startup step. */
  progress: v.optional(bilingual),
  /** The error that caused the session to fail. */
  error: v.optional(v.object({ code: v.string(), text: bilingual, next: v.optional(bilingual) })),
});
export type InspectorStatus = v.InferOutput<typeof inspectorStatus>;

export const toInspectorPanel = v.variant('type', [
  v.object({ type: v.literal('hello'), language: v.picklist(['en', 'zh-cn']) }),
  v.object({ type: v.literal('status'), status: inspectorStatus }),
  /** Replaces all events. Sent when a session begins and in response to `ready`. */
  v.object({ type: v.literal('inspection'), inspection }),
  /**
   * The events recorded since the previous message. `now` is the time since the inspection began. Between messages, the
   * panel keeps time locally.
   */
  v.object({
    type: v.literal('events'),
    now: v.number(),
    /**
     * The events, serialized as a JSON string. VS Code would copy and traverse a structured message several times
     * before delivering it to the webview.
     */
    events: v.pipe(v.string(), v.parseJson(), eventList),
  }),
]);
export type ToInspectorPanel = v.InferInput<typeof toInspectorPanel>;
export type ReceivedMessage = v.InferOutput<typeof toInspectorPanel>;

export const inspectorActions = [
  'start',
  'attach',
  /** Cancels a start that is in progress. */
  'cancel',
  /** Stops the sandbox, or detaches from the servers. */
  'stop',
  'terminal',
  'copy-urls',
  'edit-patterns',
  'show-log',
] as const;
export type InspectorAction = (typeof inspectorActions)[number];

export const fromInspectorPanel = v.variant('type', [
  /**
   * Sent when the page has loaded. The host responds with `hello` and `status`, and also sends `inspection` if an
   * inspection exists.
   */
  v.object({ type: v.literal('ready') }),
  v.object({ type: v.literal('action'), action: v.picklist(inspectorActions) }),
  /**
   * If the panel is paused, this message includes the displayed events. The extension host may no longer have its own
   * copy of those events.
   */
  v.object({ type: v.literal('share'), inspection: v.optional(inspection) }),
  v.object({ type: v.literal('fault'), fault: sandboxFault }),
  /** Opens the prompt for the nodes that a server has discovered. The message itself is not consent. */
  v.object({ type: v.literal('follow'), server: v.string() }),
  v.object({ type: v.literal('goto'), line: sourceLine }),
  /** Moves the editor's marks to an outline, and reveals its code. Without one, they follow the latest. */
  v.object({ type: v.literal('select-outline'), outline: v.optional(outline) }),
  /** Opens the lab that explains a warning. */
  v.object({
    type: v.literal('learn'),
    warning: v.picklist(warningNames),
    cause: v.optional(v.picklist(warningCauses)),
  }),
  /** The panel hides this warning until its count increases. */
  v.object({ type: v.literal('dismiss'), warning: v.string(), count: v.number() }),
  /** `name` is a literal key or path, not a pattern. */
  v.object({ type: v.literal('not-a-lock'), name: v.string() }),
]);
export type FromInspectorPanel = v.InferOutput<typeof fromInspectorPanel>;

/** The same page shows a recording. `address` reaches the service from the user's computer, even in a remote window. */
export const toRecordingPanel = v.object({
  type: v.literal('recording'),
  language: v.keyof(bilingual),
  state: recordingState,
  address: v.string(),
  task: v.optional(bilingual),
});
export type ToRecordingPanel = v.InferOutput<typeof toRecordingPanel>;

export const fromRecordingPanel = v.object({ type: v.picklist(['ready', 'open', 'copy', 'finish', 'cancel']) });
export type RecordingAction = v.InferOutput<typeof fromRecordingPanel>['type'];
