import type { WarningName } from './records.ts';

export interface Lesson {
  readonly lab: string;
  readonly scene: string;
  /** The heading in both guides that explains the warning, if the scene shows only a related failure. */
  readonly heading?: string;
}

const inDoubt = { lab: 'two-phase-commit', scene: 'in-doubt' };
const blocking = { ...inDoubt, heading: 'idle-blocker, deadlock' };
const frozenWriter = { lab: 'lease-pause', scene: 'frozen-writer' };

/** Where each warning is explained. Only user interfaces use this table; the analysis knows nothing about labs. */
export const lessons: Readonly<Record<WarningName, Lesson>> = {
  'lock-without-expiry': { lab: 'redis-lock', scene: 'crash' },
  'expired-while-held': frozenWriter,
  'released-by-non-owner': { lab: 'redis-lock', scene: 'wrong-release' },
  'released-before-commit': { ...frozenWriter, heading: 'released-before-commit' },
  'idle-blocker': blocking,
  'prepared-in-doubt': inDoubt,
  deadlock: blocking,
};
