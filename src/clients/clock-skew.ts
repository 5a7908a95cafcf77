/** The clock of this process, which can be wrong as that of any machine; what measures how long something takes goes on as before. */
const Right = Date;
let ahead = 0;

/** What this process takes for the time, ms since 1970. */
const now = (): number => Right.now() + ahead;

/** Has all code that asks for the time hear another. @param ms how far ahead of the right one; less than 0: behind */
export function setClockSkew(ms: number): void {
  ahead = ms;
  globalThis.Date = new Proxy(Right, {
    construct: (date, given, made) => Reflect.construct(date, given.length === 0 ? [now()] : given, made) as object,
    apply: () => new Right(now()).toString(),
    get: (date, name) => (name === 'now' ? now : Reflect.get(date, name)),
  });
}
