import type { WarningName } from './records.ts';

/** The lab that explains each warning. Only user interfaces use this table; the analysis knows nothing about labs. */
export const labForWarning: Readonly<Record<WarningName, string>> = {
  'lock-without-expiry': 'redis-lock',
  'expired-while-held': 'lease-pause',
  'released-by-non-owner': 'redis-lock',
  'released-before-commit': 'lease-pause',
  'idle-blocker': 'two-phase-commit',
  'prepared-in-doubt': 'two-phase-commit',
  deadlock: 'two-phase-commit',
};
