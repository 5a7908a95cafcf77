/** Prints an npm script's usage message and the valid lab IDs, then exits with code 2. */
export function exitWithUsage(usage: string, labs: readonly { readonly id: string }[]): never {
  console.error(`Usage: npm run ${usage}\nLabs: ${labs.map(({ id }) => id).join(', ')}`);
  process.exit(2);
}
