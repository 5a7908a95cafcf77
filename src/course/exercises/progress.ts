/**
 * What the learner has done, as it stands in `distributed-lab/progress.json`:
 *
 *     {
 *       "labs": {
 *         "redis-lock": {
 *           "scenes": { "wrong-release": "2026-11-24T12:00:00.000Z", "crash": "marked by hand" },
 *           "places": "2026-11-24T12:05:00.000Z",
 *           "hints": 2,
 *           "solutionSeen": true
 *         }
 *       }
 *     }
 *
 * The file is the learner's: it can be committed and changed by hand, and what is not ours in it is kept.
 */
import * as v from 'valibot';

export const byHand = 'marked by hand';

/** Only the presence of a date matters, so any numeric spelling is accepted and kept as written. */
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
const notArray = v.custom<object>((json) => !Array.isArray(json));

const labProgress = v.looseObject({
  /** By the scene's id: when it first passed with the learner's code (ISO 8601), or that it was marked. */
  scenes: v.optional(v.pipe(notArray, v.record(v.string(), dateOrMark)), {}),
  /** When the code first held at every place between two commands. */
  places: v.optional(date),
  /** How many hints were asked for. */
  hints: v.optional(v.pipe(unquoted, v.number(), v.integer(), v.minValue(0)), 0),
  solutionSeen: v.optional(v.pipe(unquoted, v.boolean()), false),
});
export type LabProgress = v.InferOutput<typeof labProgress>;

export const progressSchema = v.pipe(
  notArray,
  v.looseObject({ labs: v.optional(v.pipe(notArray, v.record(v.string(), v.pipe(notArray, labProgress))), {}) }),
);
export type Progress = v.InferOutput<typeof progressSchema>;

/** Of a lab that nothing was done in. */
export const untouched: LabProgress = { scenes: {}, hints: 0, solutionSeen: false };

export function formatProgress(progress: Progress): string {
  return `${JSON.stringify(progress, null, 2)}\n`;
}

/** With the scene passed at a time; the first time stays. */
export function withPass(lab: LabProgress, scene: string, at: Date): LabProgress {
  const known = lab.scenes[scene];
  if (known !== undefined && known !== byHand) return lab;
  return { ...lab, scenes: { ...lab.scenes, [scene]: at.toISOString() } };
}

/** With the code having held at every place at a time; the first time stays. */
export function withSearchPass(lab: LabProgress, at: Date): LabProgress {
  return lab.places === undefined ? { ...lab, places: at.toISOString() } : lab;
}

/** With the scene marked as done by hand, or, where it is, without the mark. A scene that passed stays as it is. */
export function withMark(lab: LabProgress, scene: string): LabProgress {
  const { [scene]: known, ...others } = lab.scenes;
  if (known === undefined) return { ...lab, scenes: { ...lab.scenes, [scene]: byHand } };
  return known === byHand ? { ...lab, scenes: others } : lab;
}
