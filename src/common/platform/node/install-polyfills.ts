/** Installs the APIs that Node 20 lacks. The build makes this the first module in Distributed Lab's own processes. */
import { groupBy, withResolvers } from './polyfills.ts';

/** Adds the properties that the target does not already have. */
function addMissing<T extends object>(target: T, polyfills: Partial<T>): void {
  for (const [name, value] of Object.entries(polyfills)) {
    if (!(name in target)) Object.defineProperty(target, name, { value, writable: true, configurable: true });
  }
}

addMissing(Promise, { withResolvers });
addMissing(Map, { groupBy });
// This fallback includes the CPU time of all threads. CPU time is subtracted from the measured event loop lag, so lag
// may be underreported.
addMissing(process, { threadCpuUsage: () => process.cpuUsage() });
addMissing(process.getBuiltinModule('node:module'), {
  flushCompileCache: () => {},
  getCompileCacheDir: () => undefined,
});
