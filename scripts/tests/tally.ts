/** What became of the tests: how many passed, and which did not and why. */
export interface Tally {
  readonly passed: number;
  readonly failures: readonly Failure[];
}

export interface Failure {
  readonly title: string;
  /** What went wrong; can be many lines. */
  readonly why: string;
}

export const none: Tally = { passed: 0, failures: [] };
export const onePassed: Tally = { passed: 1, failures: [] };

export const isEmpty = ({ passed, failures }: Tally): boolean => passed + failures.length === 0;

export function oneFailed(title: string, why: string): Tally {
  return { passed: 0, failures: [{ title, why }] };
}

export function add(a: Tally, b: Tally): Tally {
  return { passed: a.passed + b.passed, failures: [...a.failures, ...b.failures] };
}

/** A line that the reporter writes: a test that passed (no `why`) or did not, or the end of the run. */
export type ResultLine = { readonly title: string; readonly why?: string } | { readonly end: true };

/** What the reporter wrote: which tests passed and which did not, and whether the run came to its end. */
export function readResults(lines: string): { readonly tally: Tally; readonly ended: boolean } {
  let tally = none;
  let ended = false;
  for (const line of lines.split('\n')) {
    if (!line) continue;
    const entry = JSON.parse(line) as ResultLine;
    if ('end' in entry) ended = true;
    else tally = add(tally, entry.why === undefined ? onePassed : oneFailed(entry.title, entry.why));
  }
  return { tally, ended };
}

/** The last line of every test run. */
export function totalsLine({ passed, failures }: Tally): string {
  return `${passed} passed, ${failures.length} failed`;
}

/** What stands above a part of the output. */
export function heading(name: string): string {
  return `\n━━ ${name} ${'━'.repeat(Math.max(0, 76 - name.length))}\n\n`;
}

/** Every failure once more, for the end of a long output: whoever reads only that sees what to do. Empty without one. */
export function failureSummary({ failures }: Tally): string {
  if (failures.length === 0) return '';
  const shown = failures.map(({ title, why }) => `  ✘ ${title}\n${why.replace(/^/gm, '      ')}\n`);
  return `${heading('failed')}${shown.join('\n')}`;
}

/** When a stage was at work, ms after the start. */
export interface Time {
  readonly name: string;
  readonly from: number;
  readonly to: number;
}

/** A line for each stage, in the order in which they began: '  0:05 –  2:10   125 s  labs'. */
export function timingSummary(times: readonly Time[]): string {
  const clock = (ms: number): string => {
    const seconds = Math.round(ms / 1000);
    return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`.padStart(6);
  };
  const lines = [...times]
    .sort((a, b) => a.from - b.from)
    .map(({ name, from, to }) => {
      const took = `${Math.round((to - from) / 1000)} s`.padStart(7);
      return `${clock(from)} –${clock(to)}${took}  ${name}\n`;
    });
  return `${heading('time')}${lines.join('')}`;
}
