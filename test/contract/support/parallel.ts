/**
 * Runs the same check against several targets, such as one server per runtime. The checks run in parallel because they
 * spend most of their time waiting.
 */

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
