/** Messages that the editor or CLI exchanges with the lab process over Node's IPC channel. */

import * as v from 'valibot';
import { publishedCaseNames } from '../faults/published-faults.ts';
import { catalogue } from './catalogue.ts';
import { projectLanguages } from './exercise-languages.ts';
import { faultKind } from './history.ts';
import { cancelRequest, errorReport, requestId as id, response } from './ipc-responses.ts';
import { result, viewMessage } from './panel-state.ts';
import { searchExtents, searchSeconds } from './search-result.ts';
import { foundFailure } from './step/found-failure.ts';
import { moveList } from './step/step-state.ts';
import { bilingual } from './text-schema.ts';

export const faultRequest = v.object({ fault: faultKind, target: v.string(), on: v.boolean() });

const choice = {
  scene: v.string(),
  client: v.string(),
  /** The absolute path of the learner's file, which the 'mine' client runs. */
  mine: v.optional(v.string()),
  /** The program returned by `compile` for the learner's file, or by `build` for a library or a port. */
  program: v.optional(v.string()),
  revision: result.entries.revision,
};

/**
 * `selected` is the Python interpreter selected in the editor. `workspace` is a trusted folder to search for a virtual
 * environment.
 */
const python = v.optional(v.object({ selected: v.optional(v.string()), workspace: v.optional(v.string()) }));

/** The editor's proxy. Its URL may contain a password, so it must not be displayed or logged. */
export const editorProxy = v.optional(v.object({ url: v.string(), bypass: v.array(v.string()) }));

/**
 * Requests to the lab process. Each request receives exactly one response, possibly preceded by `progress` messages.
 */
export const request = v.variant('method', [
  /** Validates raw settings and applies them at the next `open`. Fails if a setting is invalid. */
  v.object({
    id,
    method: v.literal('configure'),
    settings: v.unknown(),
    /** The trusted folder against which relative paths in the settings are resolved. */
    workspace: v.optional(v.string()),
    proxy: editorProxy,
  }),
  /**
   * Switches to a lab and starts any required servers that are not already running. `results` contains the lab's
   * earlier results.
   */
  v.object({ id, method: v.literal('open'), lab: v.string(), results: v.optional(v.array(result)) }),
  /**
   * Loads the labs in these workspace folders (absolute paths) without running their code. Returns
   * {@link workspaceLabs}.
   */
  v.object({ id, method: v.literal('workspace'), folders: v.array(v.string()) }),
  /** Compiles the learner's file if its language requires that. Returns the path of the program to run. */
  v.object({ id, method: v.literal('compile'), mine: v.string(), python }),
  /** Downloads a library and builds its client on first use. Returns the path of the program to run. */
  v.object({ id, method: v.literal('build'), library: v.string(), python }),
  /** Builds a port of a built-in lab's client on first use. Returns the path of the program to run. */
  v.object({
    id,
    method: v.literal('build'),
    lab: v.string(),
    client: v.string(),
    language: v.picklist(projectLanguages),
    python,
  }),
  /**
   * Runs a scene and returns its verdict event. If `debug` is set, the client with that name waits for a debugger to
   * attach. If `aside` is set, the scene runs in the background, in parallel with other background scenes.
   */
  v.object({
    id,
    method: v.literal('run'),
    ...choice,
    debug: v.optional(v.string()),
    aside: v.optional(v.boolean()),
  }),
  /**
   * Goes to the position after `moves` in step mode, and returns its `stepState`. With `adapt`, the moves come from other
   * code: extra commands are run, and impossible moves are skipped.
   */
  v.object({
    id,
    method: v.literal('step'),
    ...v.omit(v.object(choice), ['scene']).entries,
    challenge: v.string(),
    moves: moveList,
    adapt: v.optional(v.boolean()),
    /** Defines the challenge `found`. */
    found: v.optional(foundFailure),
    /** The history file of a failure that the fault search found. It replaces `found` and `moves`. */
    failure: v.optional(v.string()),
  }),
  /** Runs a fault search on a client's code and returns a `searchResult`. The seed is random by default. */
  v.object({
    id,
    method: v.literal('search'),
    client: choice.client,
    mine: choice.mine,
    program: choice.program,
    revision: choice.revision,
    seconds: v.pipe(v.number(), v.minValue(1), v.maxValue(searchSeconds.max)),
    extent: v.optional(v.picklist(searchExtents)),
    seed: v.optional(v.pipe(v.number(), v.integer(), v.minValue(0))),
  }),
  /**
   * Turns a fault case from the last search into a scene. `place` is the injection point's zero-based index in the
   * result.
   */
  v.object({
    id,
    method: v.literal('take'),
    place: v.pipe(v.number(), v.integer()),
    trial: v.picklist(publishedCaseNames),
  }),
  /** Aborts the running scene or search. An aborted scene's verdict records the cancellation. */
  v.object({ id, method: v.literal('abort') }),
  v.object({ id, method: v.literal('fault'), ...faultRequest.entries }),
  /** Aborts the run, deletes the servers' data and clears the current lab's results. */
  v.object({ id, method: v.literal('reset') }),
  /** Stops all servers. */
  v.object({ id, method: v.literal('close') }),
  v.object({ id, method: v.literal('doctor') }),
  /** Requests a fresh snapshot. The snapshot arrives in a separate `view` message rather than in the response. */
  v.object({ id, method: v.literal('snapshot') }),
  /** Returns the connection URL of a running service. It contains the password, so it must not be displayed or logged. */
  v.object({ id, method: v.literal('url'), service: v.string() }),
  /**
   * Checks which passwords in `words` are safe to mask in a history file. A password is returned only if masking it
   * leaves the verdict unchanged.
   */
  v.object({ id, method: v.literal('maskable'), lab: v.string(), file: v.string(), words: v.array(v.string()) }),
  cancelRequest,
]);
export type Request = v.InferOutput<typeof request>;
export type Method = Request['method'];

const position = v.optional(v.pipe(v.number(), v.integer(), v.minValue(1)));

/** A workspace lab that could not be loaded, with the reason. */
export const invalidLab = v.object({
  id: v.string(),
  /** The absolute path of the lab's `lab.json`. `line` and `column` locate the error, if known. */
  file: v.string(),
  line: position,
  column: position,
  error: errorReport,
});
export type InvalidLab = v.InferOutput<typeof invalidLab>;

export const workspaceLabs = v.object({ labs: catalogue, broken: v.array(invalidLab) });
export type WorkspaceLabs = v.InferOutput<typeof workspaceLabs>;

/** One line of the doctor report. */
export const doctorFinding = v.object({
  /** 'node', 'engine', 'image', 'chosen', 'leftovers' or a server kind. */
  id: v.string(),
  status: v.picklist(['ok', 'missing', 'broken', 'info']),
  text: bilingual,
  /** A command that fixes the problem. */
  fix: v.optional(v.string()),
});
export type DoctorFinding = v.InferOutput<typeof doctorFinding>;

export const labProcessMessage = v.variant('type', [
  ...response.options,
  /** The debugged client is waiting for a debugger at this port on 127.0.0.1. `id` identifies the `run` request. */
  v.object({ type: v.literal('debugger'), id, process: v.string(), port: v.pipe(v.number(), v.integer()) }),
  v.object({ type: v.literal('view'), message: viewMessage }),
]);
export type LabProcessMessage = v.InferOutput<typeof labProcessMessage>;
