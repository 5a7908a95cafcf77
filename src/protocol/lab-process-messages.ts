/** Messages between the editor (or the command line) and the lab process, over Node's IPC channel. */
import * as v from 'valibot';
import { catalogue } from './catalogue.ts';
import { faultKind } from './history.ts';
import { cancelRequest, errorReport, requestId as id, response } from './ipc-responses.ts';
import { result, viewMessage } from './panel-state.ts';
import { publishedCaseNames } from './published-faults.ts';
import { searchExtents, searchSeconds } from './search-result.ts';
import { bilingual } from './text-schema.ts';

export const faultRequest = v.object({ fault: faultKind, target: v.string(), on: v.boolean() });

const choice = {
  scene: v.string(),
  client: v.string(),
  /** The learner's own file, an absolute path: what the client 'mine' runs. */
  mine: v.optional(v.string()),
  /** What `compile` has made of it, or `build` of a library. */
  program: v.optional(v.string()),
};

/** The interpreter selected in the editor, and the trusted folder that may hold a virtual environment. */
const python = v.optional(v.object({ selected: v.optional(v.string()), workspace: v.optional(v.string()) }));

/** What can be asked of the lab process. Each request has one answer; `progress` messages may come before it. */
export const request = v.variant('method', [
  /** Raw settings; answered with an error when one is wrong. Takes effect at the next `open`. */
  v.object({
    id,
    method: v.literal('configure'),
    settings: v.unknown(),
    /** The trusted folder at which relative paths in the settings start. */
    workspace: v.optional(v.string()),
    /** The editor's proxy. Its URL may contain a password, so it must not be displayed or logged. */
    proxy: v.optional(v.object({ url: v.string(), bypass: v.array(v.string()) })),
  }),
  /** Starts the lab's services (those not running yet) and makes it the current lab. `results`: what was run in it before. */
  v.object({ id, method: v.literal('open'), lab: v.string(), results: v.optional(v.array(result)) }),
  /** The workspace's folders, absolute paths: their labs can be opened from now on. The answer is {@link workspaceLabs}; nothing of them is run. */
  v.object({ id, method: v.literal('workspace'), folders: v.array(v.string()) }),
  /** Compiles a learner's file where its language needs that; the answer is the path of what is to be run. */
  v.object({ id, method: v.literal('compile'), mine: v.string(), python }),
  /** Fetches a library and builds its client, the first time; the answer is the same. */
  v.object({ id, method: v.literal('build'), library: v.string(), python }),
  /**
   * Runs a scene to its verdict; the answer is the verdict event. `debug`: the client that waits for a debugger. `aside`: out of
   * sight, beside others that are asked for at the same time.
   */
  v.object({
    id,
    method: v.literal('run'),
    ...choice,
    debug: v.optional(v.string()),
    aside: v.optional(v.boolean()),
  }),
  /** Searches for faults that break a client's code; the answer is a `searchResult`. Without a seed, one is made up. */
  v.object({
    id,
    method: v.literal('search'),
    client: choice.client,
    mine: choice.mine,
    program: choice.program,
    seconds: v.pipe(v.number(), v.minValue(1), v.maxValue(searchSeconds.most)),
    extent: v.optional(v.picklist(searchExtents)),
    seed: v.optional(v.pipe(v.number(), v.integer(), v.minValue(0))),
  }),
  /** Makes one of the trials of the last search a scene of the lab. `place`: its number in the result, from 0. */
  v.object({
    id,
    method: v.literal('take'),
    place: v.pipe(v.number(), v.integer()),
    trial: v.picklist(publishedCaseNames),
  }),
  /** Ends the running scene, or the search; a scene's verdict says so. */
  v.object({ id, method: v.literal('abort') }),
  v.object({ id, method: v.literal('fault'), ...faultRequest.entries }),
  /** Aborts the run, empties the services, forgets the results of the current lab. */
  v.object({ id, method: v.literal('reset') }),
  /** Stops all services. */
  v.object({ id, method: v.literal('close') }),
  v.object({ id, method: v.literal('doctor') }),
  /** A fresh snapshot is sent as a `view` message; the answer is empty. */
  v.object({ id, method: v.literal('snapshot') }),
  /** Returns the connection URL of a running service. It contains the password, so it must not be displayed or logged. */
  v.object({ id, method: v.literal('url'), service: v.string() }),
  /** Returns those of `words` that can be masked in a history file without changing its verdict. They are passwords. */
  v.object({ id, method: v.literal('maskable'), lab: v.string(), file: v.string(), words: v.array(v.string()) }),
  cancelRequest,
]);
export type Request = v.InferOutput<typeof request>;
export type Method = Request['method'];

const place = v.optional(v.pipe(v.number(), v.integer(), v.minValue(1)));

/** A lab of the workspace that cannot be used, and why. */
export const invalidLab = v.object({
  id: v.string(),
  /** Absolute path of its `lab.json`; line and column are in it, where they are known. */
  file: v.string(),
  line: place,
  column: place,
  error: errorReport,
});
export type InvalidLab = v.InferOutput<typeof invalidLab>;

/** The labs of the workspace. */
export const workspaceLabs = v.object({ labs: catalogue, broken: v.array(invalidLab) });
export type WorkspaceLabs = v.InferOutput<typeof workspaceLabs>;

/** A line of the doctor's report. */
export const doctorFinding = v.object({
  /** 'node', 'engine', 'image', 'chosen', 'leftovers', or a kind of server */
  id: v.string(),
  status: v.picklist(['ok', 'missing', 'broken', 'info']),
  text: bilingual,
  /** The command that mends it. */
  mend: v.optional(v.string()),
});
export type DoctorFinding = v.InferOutput<typeof doctorFinding>;

export const labProcessMessage = v.variant('type', [
  ...response.options,
  /** The client that `run` was asked to debug waits for a debugger here, on 127.0.0.1; `id` is the request's. */
  v.object({ type: v.literal('debugger'), id, process: v.string(), port: v.pipe(v.number(), v.integer()) }),
  v.object({ type: v.literal('view'), message: viewMessage }),
]);
export type LabProcessMessage = v.InferOutput<typeof labProcessMessage>;
