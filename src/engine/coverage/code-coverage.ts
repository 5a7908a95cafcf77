/** Combines the coverage of all the runs in a search. */
import { isDeepStrictEqual } from 'node:util';
import type { CoverageReport } from '../../common/protocol/code-coverage.ts';
import type { SearchResult } from '../../common/protocol/search-result.ts';
import type { Branch, InstrumentedProgram } from './instrumented-program.ts';
import type { RunCoverage } from './run-coverage.ts';

export class CodeCoverage {
  readonly #executed = new Set<string>();
  #program: InstrumentedProgram | undefined;
  #codeChanged = false;

  record({ coverage }: { readonly coverage?: RunCoverage | undefined }): void {
    if (!coverage) return;
    this.#program ??= coverage.program;
    this.#codeChanged ||= !isDeepStrictEqual(this.#program.sources, coverage.program.sources);
    for (const id of coverage.branches) this.#executed.add(id);
  }

  /** Has no `coverage` field if nothing was measured, or if the code was edited during the search. */
  get result(): Pick<SearchResult, 'coverage'> {
    if (!this.#program || this.#codeChanged || this.#executed.size === 0) return {};
    const ran = ({ id }: Branch): boolean => this.#executed.has(id);
    const coverage: CoverageReport = {
      lines: { executed: 0, total: 0 },
      branches: { executed: this.#executed.size, total: 0 },
      files: [],
    };
    for (const [file, branches] of Map.groupBy(this.#program.branches, (branch) => branch.file)) {
      // Loading a module executes its first statement, so a file without any hits was never loaded with its probes.
      if (!branches.some(ran)) continue;
      const executed = linesOf(branches.filter(ran));
      const missed = [...linesOf(branches.filter((branch) => !ran(branch)))].sort((a, b) => a - b);
      const unexecuted = missed.filter((line) => !executed.has(line));
      coverage.files.push({ file, unexecuted, partial: missed.filter((line) => executed.has(line)) });
      coverage.lines.executed += executed.size;
      coverage.lines.total += executed.size + unexecuted.length;
      coverage.branches.total += branches.length;
    }
    return { coverage };
  }
}

function linesOf(branches: readonly Branch[]): Set<number> {
  return new Set(branches.flatMap(({ lines }) => [...lines]));
}
