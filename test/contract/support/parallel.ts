/** Runs the same check on several subjects in parallel, such as one server per runtime. These checks mostly wait. */

/**
 * Runs `check` on every subject and waits for all of them to finish.
 * @throws Error with the name and error of the first subject in the list that failed.
 */
export async function each<Subject extends { readonly name: string }>(
  all: readonly Subject[],
  check: (subject: Subject) => Promise<unknown>,
): Promise<void> {
  const results = await Promise.allSettled(all.map(check));
  for (const [i, result] of results.entries()) {
    if (result.status === 'rejected') throw new Error(`${all[i]?.name}: ${result.reason}`, { cause: result.reason });
  }
}
