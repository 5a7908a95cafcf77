/**
 * Whether this is the long proof, `npm run prove`: it also plays what a change of engine, checkers, patterns or labs can break
 * and nothing else, as every answer, both runtimes, the planted bugs and many schedules.
 */
export const isFullSuite: boolean = process.env.DISTRIBUTED_LAB_PROVE === '1';

/** A test of the long proof only. `npm test` has another that fails for the same class of bug. */
export function itInFullSuite(title: string, run: () => Promise<void>): void {
  if (isFullSuite) it(title, run);
}
