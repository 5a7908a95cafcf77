import type { WarningName } from './records.ts';

export interface Lesson {
  readonly lab: string;
  readonly scene: string;
  /**
   * The heading of the guide section that explains the warning, in both the English and Chinese guides. This field is
   * set when the scene demonstrates a related problem rather than the exact cause of the warning.
   */
  readonly heading?: string;
}

const inDoubt = { lab: 'two-phase-commit', scene: 'in-doubt' };

/**
 * The lab and scene that explain each warning. Only user interfaces use this table, so the analysis code does not
 * depend on labs.
 */
export const lessons: Readonly<Record<WarningName, Lesson>> = {
  'lock-without-expiry': { lab: 'redis-lock', scene: 'crash' },
  'expired-while-held': { lab: 'lease-pause', scene: 'frozen-writer' },
  'released-by-non-owner': { lab: 'redis-lock', scene: 'wrong-release' },
  'released-before-commit': { lab: 'locks-and-transactions', scene: 'unlock-before-commit' },
  'idle-blocker': { ...inDoubt, heading: 'idle-blocker' },
  'prepared-in-doubt': inDoubt,
  deadlock: { lab: 'locks-and-transactions', scene: 'lost-update', heading: 'deadlock' },
};
