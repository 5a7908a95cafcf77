/** The contract between the engine, which inserts coverage probes into code, and the client that runs the code. */

/** The global function that a probe calls with the index of its branch. */
export const probeFunction = '__dlabBranch';

/** Source code with probes, keyed by the real path of the file that it replaces. */
export type InstrumentedSources = Readonly<Record<string, InstrumentedSource>>;

export interface InstrumentedSource {
  readonly code: string;
  /** Whether the code is a TypeScript module without its types. A client then does not need to load the compiler. */
  readonly isStripped: boolean;
}

/** Strips an ES module with probes as this version of Node would. Returns undefined if Node would do anything else. */
export type StripModule = (withProbes: string, original: string) => string | undefined;
