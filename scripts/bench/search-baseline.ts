/** Builds the two versions that the search benchmarks compare. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from '../setup/project-paths.ts';

export const baseline = 'a46d6ca0';

/** Builds this checkout and a temporary copy of the baseline, then calls `use` with the baseline's folder. */
export function withBaseline(use: (folder: string) => void): void {
  const folder = mkdtempSync(join(tmpdir(), 'distributed-lab-bench-'));
  try {
    execFileSync('git', ['archive', '--output', join(folder, 'source.tar'), baseline], { cwd: root });
    execFileSync('tar', ['-xf', 'source.tar'], { cwd: folder });
    symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
    // This loader imports sucrase, which is not installed. The baseline uses the loader only before Node 22.18.
    writeFileSync(join(folder, 'src', 'clients', 'typescript-hooks.ts'), '');
    for (const cwd of [folder, root]) execFileSync(process.execPath, ['scripts/build.ts', '--production'], { cwd });
    use(folder);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Averages the two middle values of an even-sized sample, because these benchmarks take few measurements. */
export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  return ((sorted[(sorted.length - 1) >> 1] ?? 0) + (sorted[sorted.length >> 1] ?? 0)) / 2;
}
