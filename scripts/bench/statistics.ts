/** Timing, statistics and tables for the benchmarks. */

/** Runs `work` repeatedly, one call at a time, and returns the total milliseconds. */
export async function timed(work: () => Promise<unknown>, times = 1): Promise<number> {
  const began = performance.now();
  for (let i = 0; i < times; i++) await work();
  return performance.now() - began;
}

/** Returns the quantile at `share` (0 to 1), or NaN if there are no values. */
export function quantile(values: readonly number[], share: number): number {
  const sorted = values.toSorted((a, b) => a - b);
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? Number.NaN;
}

export function median(values: readonly number[]): number {
  return quantile(values, 0.5);
}

export function mean<Field extends string>(samples: readonly Record<NoInfer<Field>, number>[], field: Field): number {
  return samples.reduce((sum, sample) => sum + sample[field], 0) / samples.length;
}

/**
 * Returns Jain's fairness index: 1 if all shares are equal, and 1/n if one participant gets everything.
 * Source: R. Jain, D. Chiu, W. Hawe, "A Quantitative Measure of Fairness and Discrimination", DEC TR-301, 1984.
 */
export function fairness(shares: readonly number[]): number {
  const sum = shares.reduce((a, b) => a + b, 0);
  const squares = shares.reduce((a, b) => a + b * b, 0);
  return squares === 0 ? Number.NaN : sum ** 2 / (shares.length * squares);
}

/** Formats a table row, with the first column left-aligned and the rest right-aligned. */
function row(cells: readonly string[], widths: readonly number[]): string {
  return cells.map((cell, i) => (i === 0 ? cell.padEnd(widths[i] ?? 0) : cell.padStart(widths[i] ?? 0))).join('  ');
}

export function printTable(heads: readonly string[], rows: readonly (readonly string[])[]): void {
  const widths = heads.map((head, i) => Math.max(head.length, ...rows.map((cells) => cells[i]?.length ?? 0)));
  for (const cells of [heads, ...rows]) process.stdout.write(`  ${row(cells, widths)}\n`);
}

export function digits(value: number, decimals: number): string {
  return Number.isFinite(value) ? value.toFixed(decimals) : '–';
}
