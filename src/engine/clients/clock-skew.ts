/** Simulates clock skew in this process. Only the wall clock changes; monotonic clocks and timers are unaffected. */
const RealDate = Date;
let ahead = 0;

/** Returns the time skipped so far, in milliseconds. `reader` is the function that was called to read the clock. */
type SkippedTime = (reader: (...args: never[]) => unknown) => number;
let skipped: SkippedTime = () => 0;

const read: SkippedTime = (reader) => RealDate.now() + ahead + skipped(reader);
const now = (): number => read(now);
const apply = (): string => new RealDate(read(apply)).toString();
const construct: NonNullable<ProxyHandler<DateConstructor>['construct']> = (date, args, newTarget) =>
  Reflect.construct(date, args.length === 0 ? [read(construct)] : args, newTarget) as object;

const ShiftedDate = new Proxy(RealDate, {
  construct,
  apply,
  get: (date, name) => (name === 'now' ? now : Reflect.get(date, name)),
});

/**
 * Shifts the time that `Date` reports to all code in this process.
 * @param ms offset from the real time; a negative value sets the clock back
 */
export function setClockSkew(ms: number): void {
  ahead = ms;
  globalThis.Date = ShiftedDate;
}

/** Makes `Date` include skipped time, in addition to any skew. */
export function addSkippedTimeToDate(source: SkippedTime): void {
  skipped = source;
  globalThis.Date = ShiftedDate;
}
