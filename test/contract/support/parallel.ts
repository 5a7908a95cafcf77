/** The same proven of several at once, as of servers on each runtime: most of it is waiting. */

/**
 * Resolves when it is done with each of them.
 * @throws what went wrong first, with the name of the one it went wrong with
 */
export async function each<One extends { readonly name: string }>(
  all: readonly One[],
  prove: (one: One) => Promise<unknown>,
): Promise<void> {
  const ends = await Promise.allSettled(all.map(prove));
  for (const [i, end] of ends.entries()) {
    if (end.status === 'rejected') throw new Error(`${all[i]?.name}: ${end.reason}`, { cause: end.reason });
  }
}
