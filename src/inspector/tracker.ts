/** A tracker derives the locks and transactions of one server from its traffic and its samples. */
import type { KeyPatterns } from '../protocol/inspector/controls.ts';
import type { LockRecord, WarningRecord } from '../protocol/inspector/records.ts';
import type { ChangeCause } from '../protocol/inspector/state.ts';
import type { Sample, SampleScope } from '../servers/core/sample-types.ts';
import type { TrafficSink } from './traffic.ts';

/** The server was read at some point between these times. Traffic after `from` may be newer than the sample. */
export interface SampleTime {
  readonly from: number;
  readonly to: number;
}

/** Repeated findings with the same name, server and source line (or else subject) are counted in one warning. */
export type Finding = Omit<WarningRecord, 'id' | 'count'>;

export interface TrackerContext {
  readonly server: string;
  /** In attach mode there is no traffic, only samples. */
  readonly mode: 'sandbox' | 'attach';
  now(): number;
  /** The user's current patterns; a new object after each change. */
  patterns(): KeyPatterns;
  /** Publishes a lock, which must not be mutated afterwards. An unchanged record is ignored. */
  putLock(lock: LockRecord, cause: ChangeCause, time: number): void;
  removeLock(id: string, cause: ChangeCause, time: number): void;
  warn(finding: Finding): void;
}

export interface Tracker extends Partial<Omit<TrafficSink, 'isLockKey'>> {
  readonly scope?: SampleScope;
  isLockKey?(key: string): boolean;
  sample(sample: Sample, time: SampleTime): void;
  /** Called about every 100 ms, and when the patterns change. */
  tick(now: number): void;
  /** Called before each batch of events is sent, for trackers that coalesce changes. */
  flush?(): void;
  /** Called before the user forces this lock to expire. */
  expiring?(lock: LockRecord): void;
  /** Called before the user restarts the server. */
  restarting?(): void;
}

/** Traffic may be incomplete for this many nanoseconds after a reported gap, because gaps are repeated only once a second. */
export const gapDuration = 1.2e9;
