/** The ID of the client that runs the learner's code. */
export const mine = 'mine';

/** The ID of the client that runs the exercise's solution. */
export const solutionClient = 'solution';

/** The start of the ID of each client that runs the code of a review. */
export const reviewPrefix = 'review-';

const fixPrefix = 'fix-';

/** Returns the ID of the client that runs the result of a scene's patch. */
export const fixClient = (scene: string): string => fixPrefix + scene;

export const isFixClient = (client: string): boolean => client.startsWith(fixPrefix);
