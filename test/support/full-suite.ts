/**
 * Whether the full suite (`npm run prove`) is running. It adds tests that only a change to the engine, checkers,
 * patterns or labs can break, such as sample solutions, both runtimes, mutants and many fault schedules.
 */
export const isFullSuite: boolean = process.env.DISTRIBUTED_LAB_PROVE === '1';

/** Defines a test that runs only in the full suite. `npm test` should have another test for the same class of bug. */
export function itInFullSuite(title: string, run: () => Promise<void>): void {
  if (isFullSuite) it(title, run);
}
