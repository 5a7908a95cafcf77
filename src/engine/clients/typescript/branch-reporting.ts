/** Runs code with coverage probes and reports the branches that it executes. */
import { type InstrumentedSources, probeFunction } from '../../../common/protocol/coverage-probes.ts';
import { replaceSources } from './loader.ts';

/**
 * Starts a new run's coverage, or turns coverage off if there are no `sources`. Call this function before importing the
 * code. Each branch is reported as soon as it first executes, because the process can be killed at any time.
 */
export function reportBranches(sources: InstrumentedSources | undefined, report: (index: number) => void): void {
  replaceSources(sources ?? {});
  const reported = new Set<number>();
  const probe = (index: number): void => {
    if (reported.has(index)) return;
    reported.add(index);
    report(index);
  };
  Object.defineProperty(globalThis, probeFunction, { value: sources && probe, configurable: true });
}
