/**
 * Rewrites the two short forms of `dlab init --curl <command>`. Without a value, the command comes from stdin. An
 * unquoted command takes the remaining arguments, because a command that has its own quotes is hard to quote again.
 */
export function withCurlValue(args: readonly string[]): string[] {
  const at = args.indexOf('--curl');
  if (at < 0 || !args.slice(0, at).includes('init') || args.slice(0, at).includes('--')) return [...args];
  const [head, rest] = [args.slice(0, at + 1), args.slice(at + 1)];
  const [first = '--'] = rest;
  if (/^-\S+$/.test(first)) return [...head, '-', ...rest];
  if (!/^curl(?:\.exe)?$/i.test(first)) return [...args];
  // curl's own --json needs a value.
  const own = rest.at(-1) === '--json' ? rest.splice(-1) : [];
  const quoted = rest.slice(1).map((word) => `$'${word.replace(/['\\]/g, '\\$&').replaceAll('\r', '\\r')}'`);
  return [...head, ['curl', ...quoted].join(' '), ...own];
}
