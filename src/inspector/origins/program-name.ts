/**
 * Derives a program's name from its command line. Arguments can contain secrets, so ambiguous cases use the
 * executable's name.
 */

/** An argument that starts with this gives the name itself. */
export const nameOption = '--dlab-name=';

const baseName = (path: string): string => path.split(/[\\/]/).findLast(Boolean) ?? '';

interface Launcher {
  readonly executable: RegExp;
  /** Options whose value is the next argument. */
  readonly withValue: RegExp;
  /** Options that are known to take no value. Any unrecognized option might take the next argument as its value. */
  readonly alone: RegExp;
  /** Options that run code from the command line or standard input instead of from a file. */
  readonly inline?: RegExp;
  readonly file: RegExp;
  /** Shortens a program name, such as a fully qualified class name. File names are not shortened. */
  readonly shorten?: (name: string) => string;
}

const launchers: readonly Launcher[] = [
  {
    executable: /^(node|nodejs|bun|deno)$/,
    withValue: /^(-r|-C|--(require|import|(experimental-)?loader|conditions|env-file|watch-path|title))$/,
    alone: /^(run|--|--(inspect.*|no-.*|enable-.*|watch|.*=.*))$/s,
    inline: /^(-|eval|-e|-p|-pe|--(eval|print)(=.*)?)$/s,
    file: /\.[cm]?[jt]sx?$/,
  },
  {
    executable: /^(python|pypy)[\d.]*w?$/i,
    withValue: /^-[WX]$/,
    alone: /^-([bBdEiIOPqsSuv]*m?|[WX].+)$/,
    inline: /^(-$|-[bBdEiIOPqsSuv]*(c|m.))/,
    file: /\.py[cwz]?$/,
  },
  {
    executable: /^javaw?$/,
    withValue: /^(-cp|-classpath|-p|--(?!module$|enable-preview$|show-version$)[a-z-]+)$/,
    alone: /^-/,
    file: /\.(jar|war|java)$/,
    shorten: (name) => name.slice(name.lastIndexOf('.') + 1),
  },
];

function launchedProgram(launcher: Launcher, args: readonly string[], exact: boolean): string | undefined {
  let certain = exact;
  for (let i = 0; i < args.length; i++) {
    const argument = args[i] ?? '';
    if (launcher.inline?.test(argument)) return undefined;
    if (launcher.withValue.test(argument)) i++;
    else if (launcher.alone.test(argument)) continue;
    // An unknown option may take a value, and a Java argument file (@file) may contain the main class name.
    else if (/^[-@]/.test(argument)) certain = false;
    else {
      const name = baseName(argument);
      if (launcher.file.test(name)) return name;
      const isClass = launcher.shorten && /^([a-z]\w*\.)+[A-Z]\w*$/.test(name);
      return certain || isClass ? (launcher.shorten?.(name) ?? name) : undefined;
    }
  }
  return undefined;
}

/**
 * Returns a display name for the program that `argv` runs.
 * @param exact False if `argv` was obtained by splitting at spaces, which can break one argument into several.
 */
export function programName(argv: readonly string[], exact = true): string {
  const [first = '', ...args] = argv;
  // If a process has changed its title, argv[0] contains the arguments as well as the executable.
  const path = args.some(Boolean) || /\.exe$/i.test(first) ? first : (first.split(/:?\s/, 1)[0] ?? '');
  const executable = baseName(path).replace(/\.exe$/i, '');
  const launcher = launchers.find((candidate) => candidate.executable.test(executable));
  const given = args.find((one) => one.startsWith(nameOption))?.slice(nameOption.length);
  const name = given || (launcher && launchedProgram(launcher, args, exact)) || executable;
  return [...name.replace(/[^\p{L}\p{N}_.+-]+/gu, '_')].slice(0, 48).join('') || 'client';
}
