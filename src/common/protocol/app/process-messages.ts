/** Messages between the extension host and the process that runs Break My Service. */
import * as v from 'valibot';
import { errorReport, requestId as id, response } from '../ipc-responses.ts';
import { editorProxy } from '../lab-process-messages.ts';
import { bilingual } from '../text-schema.ts';
import { appCase, appTest } from './cases.ts';
import { recordingResult, recordingState } from './recording.ts';
import { appReplayResult, appSearchResult } from './results.ts';

const appJob = v.variant('kind', [
  v.object({ kind: v.literal('search'), scenario: v.string(), showsUnconfirmed: v.optional(v.boolean()) }),
  v.object({ kind: v.literal('test'), test: appTest }),
  v.object({ kind: v.literal('case'), case: appCase }),
]);
export type AppJob = v.InferOutput<typeof appJob>;

export const jobResult = v.variant('kind', [
  v.object({ kind: v.literal('search'), result: appSearchResult }),
  v.object({ kind: v.literal('replay'), result: appReplayResult }),
  /** The service file now has the recorded scenarios. The searches of all its scenarios follow. */
  v.object({ kind: v.literal('recording'), result: recordingResult }),
  /** `scenario` is absent if the error has ended the session. */
  v.object({ kind: v.literal('error'), error: errorReport, scenario: v.optional(v.string()) }),
]);
export type JobResult = v.InferOutput<typeof jobResult>;

/** Starts a service, runs the jobs in order and stops the service. */
const runRequest = v.object({
  id,
  method: v.literal('run'),
  root: v.string(),
  file: v.string(),
  settings: v.unknown(),
  proxy: editorProxy,
  /** With 'record', the session records until the host sends `end-recording`, and then searches every scenario. */
  jobs: v.union([v.array(appJob), v.literal('record')]),
  language: v.optional(v.keyof(bilingual)),
});
export type AppRunRequest = v.InferOutput<typeof runRequest>;

/** The session waits until the host sends an `answer`. */
const appQuestion = v.object({ type: v.literal('question'), question: bilingual, detail: bilingual });
export type AppQuestion = v.InferOutput<typeof appQuestion>;

export const appRequest = v.variant('method', [
  runRequest,
  v.object({ id, method: v.literal('answer'), confirmed: v.boolean() }),
  v.object({ id, method: v.literal('end-recording') }),
]);
export type AppProcessRequest = v.InferOutput<typeof appRequest>;

/** `job` is a {@link jobResult}. It is validated separately, so that an invalid result fails its job instead of being lost. */
const jobFinished = v.object({ type: v.literal('job'), job: v.unknown() });
export type JobFinished = v.InferOutput<typeof jobFinished>;

/** Sent when a recording takes requests, and after each of them. */
const recordingChanged = v.object({ type: v.literal('recording'), state: recordingState });
export type RecordingChanged = v.InferOutput<typeof recordingChanged>;

export const appProcessMessage = v.variant('type', [...response.options, jobFinished, appQuestion, recordingChanged]);
