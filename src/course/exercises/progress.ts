/**
 * The learner's progress, as stored in `.distributed-lab/progress.json`:
 *
 *     {
 *       "labs": {
 *         "redis-lock": {
 *           "scenes": { "wrong-release": "2026-11-24T12:00:00.000Z", "crash": "marked by hand" },
 *           "places": "2026-11-24T12:05:00.000Z",
 *           "results": { "redis-lock.ts@3fa9c1d2e4b5": { "wrong-release": "passed", "break": "failed" } },
 *           "hints": 2,
 *           "solutionSeen": true
 *         }
 *       }
 *     }
 *
 * Learners can commit this file and edit it by hand. Unknown fields are preserved.
 */
import * as v from 'valibot';
import { notArray } from '../../common/protocol/lesson-progress.ts';
import { exerciseResult } from '../../common/protocol/panel-messages.ts';

export const byHand = 'marked by hand';

/** Matches a date in any numeric format. The date is stored as written, because only its presence matters. */
const datePattern = /^(?:\d{1,4}[-/.年] ?\d{1,2}[-/.月] ?\d{1,4}|\d{8})/;
const date = v.pipe(v.string(), v.trim(), v.regex(datePattern));
const dateOrMark = v.pipe(
  v.string(),
  v.trim(),
  v.transform((value) => (value.toLowerCase() === byHand ? byHand : value)),
  v.check((value) => value === byHand || datePattern.test(value)),
);
/** Reads "2" as 2 and "true" as true. */
const unquoted = v.pipe(
  v.unknown(),
  v.transform((value): unknown =>
    typeof value === 'string' && /^ *(0|[1-9]\d*|true|false) *$/i.test(value) ? JSON.parse(value.toLowerCase()) : value,
  ),
);
const outcomes = v.pipe(notArray, v.record(v.string(), exerciseResult.entries.outcome));

const labProgress = v.looseObject({
  /** For each scene ID, the time when the learner's code first passed (ISO 8601), or {@link byHand}. */
  scenes: v.optional(v.pipe(notArray, v.record(v.string(), dateOrMark)), {}),
  /** The scenes whose faults the learner's code does not trigger. They are not required to solve the exercise. */
  untested: v.optional(v.array(v.string())),
  /** The time when the learner's code first passed a complete fault search. */
  places: v.optional(date),
  /** The outcome of each scene, by revision of the code. Only these results count toward solving the exercise. */
  results: v.optional(v.pipe(notArray, v.record(v.string(), outcomes))),
  /** Number of hints revealed. */
  hints: v.optional(v.pipe(unquoted, v.number(), v.integer(), v.minValue(0)), 0),
  solutionSeen: v.optional(v.pipe(unquoted, v.boolean()), false),
});
export type LabProgress = v.InferOutput<typeof labProgress>;

export const progressSchema = v.pipe(
  notArray,
  v.looseObject({ labs: v.optional(v.pipe(notArray, v.record(v.string(), v.pipe(notArray, labProgress))), {}) }),
);
export type Progress = v.InferOutput<typeof progressSchema>;

/** The progress of a lab that the learner has not started. */
export const untouched: LabProgress = { scenes: {}, hints: 0, solutionSeen: false };

export function formatProgress(progress: object): string {
  return `${JSON.stringify(progress, null, 2)}\n`;
}

/** Returns the progress with the scene recorded as passed. The time of an earlier pass is preserved. */
export function withPass(lab: LabProgress, scene: string, at: Date): LabProgress {
  const known = lab.scenes[scene];
  if (known !== undefined && known !== byHand) return lab;
  return { ...lab, scenes: { ...lab.scenes, [scene]: at.toISOString() } };
}

/** Returns the progress with the scene recorded as untested. A pass takes precedence over this record. */
export function withUntested(lab: LabProgress, scene: string): LabProgress {
  const { untested = [] } = lab;
  return untested.includes(scene) ? lab : { ...lab, untested: [...untested, scene] };
}

/** Returns the progress with the fault search recorded as passed. The time of an earlier pass is preserved. */
export function withSearchPass(lab: LabProgress, at: Date): LabProgress {
  return lab.places === undefined ? { ...lab, places: at.toISOString() } : lab;
}

/** Toggles a scene's manual "done" mark. Has no effect if the learner's code has already passed the scene. */
export function withMark(lab: LabProgress, scene: string): LabProgress {
  const { [scene]: known, ...others } = lab.scenes;
  if (known === undefined) return { ...lab, scenes: { ...lab.scenes, [scene]: byHand } };
  return known === byHand ? { ...lab, scenes: others } : lab;
}
