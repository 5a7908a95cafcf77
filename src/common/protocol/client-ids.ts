/** The ID of the client that runs the learner's code. */
export const mine = 'mine';

/** The ID of the client that runs the exercise's solution. Lessons use it to show a fix. */
export const solutionClient = 'solution';

/** The start of the ID of each client that runs the code of a review. */
export const reviewPrefix = 'review-';
