/** Splits arguments at the first `--`. `command` is undefined when there is no `--`. */
export function splitAtSeparator(args: readonly string[]): { own: string[]; command: string[] | undefined } {
  const at = args.indexOf('--');
  return at < 0 ? { own: [...args], command: undefined } : { own: args.slice(0, at), command: args.slice(at + 1) };
}
