/** The branches of the code under test that one run executed. */
import { isModule } from '../../common/workspace/programming-languages.ts';
import { sourceRootOf } from '../processes/client-config.ts';
import type { ProcessLayout } from '../processes/process-spec.ts';
import { type Branch, type InstrumentedProgram, instrumentProgram } from './instrumented-program.ts';

/** The first time that a process executed a branch. A restarted process reports its branches again. */
export interface BranchHit {
  readonly branch: Branch;
  /** If several clients share a process, this is the name of the first one. */
  readonly process: string;
  /** When the report arrived, in nanoseconds since the run began, or 0 if the run had not begun. */
  readonly time: number;
}

export class RunCoverage {
  readonly program: InstrumentedProgram;
  readonly #branches = new Set<string>();
  readonly #hits: BranchHit[] = [];

  constructor(program: InstrumentedProgram) {
    this.program = program;
  }

  /** Returns undefined if there is nothing to measure, as with built-in clients and programs in other languages. */
  static async prepare(plan: ProcessLayout): Promise<RunCoverage | undefined> {
    const measured = plan.processes.filter(({ fixture, trusted, file }) => !fixture && !trusted && isModule(file));
    if (measured.length === 0) return undefined;
    const program = await instrumentProgram([...new Set(measured.map(({ file }) => file))], sourceRootOf(plan));
    return program.branches.length > 0 ? new RunCoverage(program) : undefined;
  }

  /** The IDs of the branches that any process executed. */
  get branches(): ReadonlySet<string> {
    return this.#branches;
  }

  /** In order of arrival, which is the order of execution within each process. */
  get hits(): readonly BranchHit[] {
    return this.#hits;
  }

  /** Returns a branch's kind and source line. */
  branch(id: string): Branch | undefined {
    return this.program.branches.find((branch) => branch.id === id);
  }

  /** Records a probe's report. An unknown index is ignored. */
  record(index: number, process: string, time: number): void {
    const branch = this.program.branches[index];
    if (!branch) return;
    this.#branches.add(branch.id);
    this.#hits.push({ branch, process, time });
  }
}
