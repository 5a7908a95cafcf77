/**
 * Whether the full suite (`npm run prove`) is running. The full suite also tests sample solutions, both runtimes,
 * mutants and many fault schedules. Only a change to the engine, checkers, patterns or labs can break these extra
 * tests.
 */
export const isFullSuite: boolean = process.env.DISTRIBUTED_LAB_PROVE === '1';

/** Defines a test that runs only in the full suite. `npm test` should have another test for the same class of bug. */
export function itInFullSuite(title: string, run: () => Promise<void>): void {
  if (isFullSuite) it(title, run);
}

/** Returns every case in the full suite, and otherwise only the representative ones. The default is the first case. */
export function quickSubset<T>(cases: readonly T[], isRepresentative = (_: T, i: number): boolean => i === 0): T[] {
  return cases.filter((one, i) => isFullSuite || isRepresentative(one, i));
}
