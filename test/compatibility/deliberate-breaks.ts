/**
 * The changes that break code written for earlier releases on purpose, as `breakingChanges` reports them. Each needs a
 * step in docs/upgrading.md.
 */

/** Without a required account, one customer could get another's response. */
const requiredAccount = [
  ["'./patterns'.idempotencyKey", 'IdempotencyKeys'],
  ["'./patterns/index'.idempotencyKey", 'IdempotencyKeys'],
  ["'./patterns/idempotency-key-redis'", 'RedisIdempotencyKeys'],
  ["'./patterns/idempotency-key'", 'IdempotencyKeys'],
].flatMap(([module, keys]) => [
  `${module}.AnswerOptions.account: undefined became null`,
  `${module}.AnswerOptions.account: string became number`,
  `${module}.${keys}.answer(2): undefined is not in both versions of AnswerOptions | undefined`,
]);

/** The breaks for each release. A release that is not listed must have none. */
export const deliberateBreaks: Readonly<Record<string, readonly string[]>> = {
  a46d6ca0: requiredAccount,
  '4915139c': requiredAccount,
  '87634ea6': requiredAccount,
};
