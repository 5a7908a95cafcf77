/** What a learner has done in the lessons and in interview practice. It belongs to the user, not to a workspace. */
import * as v from 'valibot';

/** Valibot's objects and records also accept arrays. */
export const notArray = v.custom<object>((json) => !Array.isArray(json));

const prediction = v.looseObject({
  /** The index of the chosen option. */
  chosen: v.optional(v.number()),
  /** The index of the option that a run confirmed. Absent until a run has answered the question. */
  answer: v.optional(v.number()),
});
export type Prediction = v.InferOutput<typeof prediction>;

const challengeProgress = v.looseObject({
  /** The number of moves in the learner's shortest solution. Absent until they have solved the challenge themselves. */
  best: v.optional(v.number()),
});

export const lessonProgress = v.looseObject({
  /** The ID of the step at which the lesson continues. See `lesson-steps.ts`. */
  step: v.optional(v.string()),
  /** The IDs of the completed steps. */
  done: v.optional(v.array(v.string())),
  /** The latest prediction for each scene. */
  predictions: v.optional(v.record(v.string(), prediction)),
  challenges: v.optional(v.record(v.string(), challengeProgress)),
  /** The latest answer to each code review. */
  reviews: v.optional(v.record(v.string(), v.picklist(['right', 'missed']))),
  /** The learner's mark on the lab's interview card. */
  card: v.optional(v.picklist(['known', 'review'])),
  /** The learner's last answer to the card's question. */
  cardAnswer: v.optional(v.string()),
});
export type LessonProgress = v.InferOutput<typeof lessonProgress>;

export const incidentSteps = ['observe', 'rule', 'cause', 'fix', 'postmortem'] as const;
export type IncidentStep = (typeof incidentSteps)[number];

const incidentProgress = v.looseObject({
  /** The furthest step that is open. */
  step: v.optional(v.picklist(incidentSteps)),
  /** Whether a fix has ever passed. It outlasts a restart. */
  solved: v.optional(v.boolean()),
  /** The number of hints revealed, by step. */
  hints: v.optional(v.record(v.string(), v.number())),
  /** The absolute path of a history in which the original code failed, and that code's language. */
  failure: v.optional(v.looseObject({ history: v.string(), language: v.string() })),
});
export type IncidentProgress = v.InferOutput<typeof incidentProgress>;

export const learning = v.looseObject({
  /** The lab that Continue opens. */
  lastLab: v.optional(v.string()),
  /** Whether the learner follows the core path, which determines the next lab. */
  corePath: v.optional(v.boolean()),
  /** Whether the learner has recorded a service and got its report. */
  hasRecorded: v.optional(v.boolean()),
  /** By incident ID for `solved`, and by `<id>#<language>` for the rest. See `progressIn`. */
  incidents: v.optional(v.pipe(notArray, v.record(v.string(), v.pipe(notArray, incidentProgress)))),
  /** By lab ID. Each additional interview card has its own entry; see `cardKey`. */
  labs: v.optional(v.pipe(notArray, v.record(v.string(), v.pipe(notArray, lessonProgress))), {}),
});
export type Learning = v.InferOutput<typeof learning>;
