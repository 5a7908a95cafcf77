/** Reads a built-in lab's `reviews.json`. See "Writing a code review" in docs/internals/extending.md. */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as v from 'valibot';
import { labsFolder } from '../../common/platform/package-paths.ts';
import { reviewPrefix } from '../../common/protocol/client-ids.ts';
import { type ReviewInfo, reviewInfo } from '../../common/protocol/practice.ts';
import type { Lab } from '../lab.ts';
import { findScene } from '../lookup.ts';
import { excerpt, parseLabFile } from './lesson-file.ts';
import { marksOf } from './read-lesson.ts';

const { requirement, safe, explanation, scene, source } = reviewInfo.entries;
const marks = v.strictObject({ typescript: v.array(excerpt), java: v.array(excerpt) });
const reviewsFile = v.strictObject({
  requirement,
  reviews: v.record(v.string(), v.strictObject({ safe, marks, explanation, scene, source })),
});

/** @throws HumanError if the file is invalid, or refers to a scene, file or line that does not exist. */
export async function readReviews(lab: Lab): Promise<ReviewInfo[] | undefined> {
  const file = join(labsFolder, lab.id, 'reviews.json');
  if (lab.folder !== undefined || !existsSync(file)) return undefined;
  const { requirement, reviews } = parseLabFile(reviewsFile, await readFile(file, 'utf8'), file);
  return Promise.all(
    Object.entries(reviews).map(async ([code, { marks, ...review }]) => {
      const id = reviewPrefix + code;
      if (review.scene) findScene(lab, review.scene);
      const written = { [`${id}.ts`]: marks.typescript, [`${id}.java`]: marks.java };
      return { ...review, id, requirement, marks: await marksOf(lab.id, written) };
    }),
  );
}
