/** Prints how to call an npm script and which labs it accepts, then exits with code 2. */
export function exitWithUsage(usage: string, labs: readonly { readonly id: string }[]): never {
  console.error(`Usage: npm run ${usage}\nLabs: ${labs.map(({ id }) => id).join(', ')}`);
  process.exit(2);
}
