/** Messages for time skips, which make a run behave as if time had passed. */
import * as v from 'valibot';

/** The target of a `time-skip` fault, which affects the whole system. */
export const wholeSystem = '*';

/**
 * How code depends on time. 'clock': it reads a clock that skips advance. 'stored-clock': it stored an expression that
 * reads the clock, such as a column default. 'fixed-clock': it uses a clock that skips cannot advance.
 */
const timeUses = ['clock', 'stored-clock', 'fixed-clock'] as const;
export type TimeUse = (typeof timeUses)[number];

/** In step mode: no timer fires, only those that are due now fire, or all fire as usual. */
export type TimerMode = 'held' | 'due' | 'running';

export type TimeRequest =
  /** Responds with `timers` once the code has reacted to all earlier messages. It does not wait for commands. */
  | { readonly type: 'probe'; readonly id: number }
  /** Like `skip-to`, but can also take back the time that passed between two moves in step mode. */
  | { readonly type: 'set-clock'; readonly skipped: number; readonly timers: TimerMode }
  /**
   * Waits up to `maxWait` ms for commands in flight, then responds with `timers`. With `hold`, no timer fires from then
   * until the next `skip-to`.
   */
  | { readonly type: 'settle'; readonly id: number; readonly maxWait: number; readonly hold: boolean }
  /** Sets the total time skipped in this run, in milliseconds, and fires the timers that are due. */
  | { readonly type: 'skip-to'; readonly skipped: number };

const milliseconds = v.pipe(v.number(), v.finite(), v.minValue(0));

export const timeReports = [
  /** The time left on the first and last pending timers, if there are any. */
  v.object({ type: v.literal('timers'), id: v.number(), left: v.array(milliseconds) }),
  /** Sent on first use, so that the information survives a crash. */
  v.object({ type: v.literal('time-use'), use: v.picklist(timeUses), service: v.optional(v.string()) }),
] as const;
export type TimeReport = v.InferOutput<(typeof timeReports)[number]>;
