/** Simulates clock skew in this process. Only the wall clock changes; monotonic clocks and timers are unaffected. */
const RealDate = Date;
let ahead = 0;

/** Returns the skewed time in milliseconds since the Unix epoch. */
const now = (): number => RealDate.now() + ahead;

/**
 * Shifts the time that `Date` reports to all code in this process.
 * @param ms offset from the real time; a negative value sets the clock back
 */
export function setClockSkew(ms: number): void {
  ahead = ms;
  globalThis.Date = new Proxy(RealDate, {
    construct: (date, args, newTarget) =>
      Reflect.construct(date, args.length === 0 ? [now()] : args, newTarget) as object,
    apply: () => new RealDate(now()).toString(),
    get: (date, name) => (name === 'now' ? now : Reflect.get(date, name)),
  });
}
