import type { WarningName } from './records.ts';

export interface Lesson {
  readonly lab: string;
  readonly scene: string;
  /**
   * The heading of the section that explains the warning in the English and Chinese guides. Set when the scene shows a
   * related failure rather than the exact problem.
   */
  readonly heading?: string;
}

const inDoubt = { lab: 'two-phase-commit', scene: 'in-doubt' };
const blocking = { ...inDoubt, heading: 'idle-blocker, deadlock' };
const frozenWriter = { lab: 'lease-pause', scene: 'frozen-writer' };

/**
 * The lab and scene that explain each warning. Only user interfaces use this table, so the analysis code does not
 * depend on labs.
 */
export const lessons: Readonly<Record<WarningName, Lesson>> = {
  'lock-without-expiry': { lab: 'redis-lock', scene: 'crash' },
  'expired-while-held': frozenWriter,
  'released-by-non-owner': { lab: 'redis-lock', scene: 'wrong-release' },
  'released-before-commit': { ...frozenWriter, heading: 'released-before-commit' },
  'idle-blocker': blocking,
  'prepared-in-doubt': inDoubt,
  deadlock: blocking,
};
