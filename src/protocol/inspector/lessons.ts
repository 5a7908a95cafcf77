import { type Text, text } from '../text.ts';
import type { WarningName } from './records.ts';

export interface Lesson {
  readonly lab: string;
  readonly scene: string;
  /** The heading in the lab's guide that explains the warning, if the scene shows only a related failure. */
  readonly heading?: Text;
}

const inDoubt = { lab: 'two-phase-commit', scene: 'in-doubt' };
const blocking = { ...inDoubt, heading: text('Idle transactions and deadlocks', '空闲事务与死锁') };
const frozenWriter = { lab: 'lease-pause', scene: 'frozen-writer' };

/** Where each warning is explained. Only user interfaces use this table; the analysis knows nothing about labs. */
export const lessons: Readonly<Record<WarningName, Lesson>> = {
  'lock-without-expiry': { lab: 'redis-lock', scene: 'crash' },
  'expired-while-held': frozenWriter,
  'released-by-non-owner': { lab: 'redis-lock', scene: 'wrong-release' },
  'released-before-commit': { ...frozenWriter, heading: text('Unlocking too early', '过早释放锁') },
  'idle-blocker': blocking,
  'prepared-in-doubt': inDoubt,
  deadlock: blocking,
};
