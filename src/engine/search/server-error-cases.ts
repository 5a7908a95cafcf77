/** The fault cases in which a server responds with an error. */
import { serverErrorCodes, serverErrors } from '../../common/servers/server-errors.ts';
import type { FaultCase } from './fault-case-plan.ts';
import { hasEffect } from './injection-points.ts';

/**
 * Every command gets the first non-fatal error that it can produce, and every command with a lasting effect also gets a
 * fatal error. The other errors are tested only where coverage shows an error handler.
 */
export function serverErrorCases(links: readonly string[]): FaultCase[] {
  return serverErrorCodes.map((code) => ({
    id: `reject:${code}`,
    targets: links,
    until: { tries: 1, most: 1000 },
    appliesAt: ({ errors, effect }) => effect !== 'none' && errors?.includes(code) === true,
    guidedAt: (point) =>
      serverErrors[code].fatal ? !hasEffect(point) : code !== point.errors?.find((one) => !serverErrors[one].fatal),
  }));
}
