/** What a recording of the user's service shows while it runs, and what it leaves for the report. */
import * as v from 'valibot';
import { bilingual } from '../text-schema.ts';

const seenRequest = v.object({
  /** The request's number in the recording, counted from 1. */
  number: v.number(),
  endpoint: v.string(),
  user: v.optional(v.string()),
  /** Absent if the service did not respond. */
  status: v.optional(v.number()),
  /** Also set if only the body reports a failure. */
  isRefused: v.boolean(),
  /** Such as 'UPDATE orders'. */
  writes: v.array(v.string()),
});
export type SeenRequest = v.InferOutput<typeof seenRequest>;

export const recordingState = v.object({
  url: v.string(),
  /** The latest requests, oldest first. */
  requests: v.array(seenRequest),
  writeEndpoints: v.number(),
  users: v.number(),
});
export type RecordingState = v.InferOutput<typeof recordingState>;

export const recordingResult = v.object({
  /** The names of the scenarios that were added to the service file. */
  added: v.array(v.string()),
  /** The endpoints for which no scenario could be generated. */
  untested: v.array(v.object({ endpoint: v.string(), reason: bilingual })),
  notes: v.array(bilingual),
});
export type RecordingResult = v.InferOutput<typeof recordingResult>;
