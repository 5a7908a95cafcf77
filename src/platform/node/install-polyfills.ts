/** The build puts this before all else into processes of ours: there Node 20 has what it lacks where newer ones have it. */
import { groupBy, withResolvers } from './polyfills.ts';

/** Adds what is not there. */
function complete<T extends object>(target: T, lacking: Partial<T>): void {
  for (const [name, value] of Object.entries(lacking)) {
    if (!(name in target)) Object.defineProperty(target, name, { value, writable: true, configurable: true });
  }
}

complete(Promise, { withResolvers });
complete(Map, { groupBy });
// Of all threads: so a delay may pass for work of its own, and is then not told.
complete(process, { threadCpuUsage: () => process.cpuUsage() });
complete(process.getBuiltinModule('node:module'), { flushCompileCache: () => {}, getCompileCacheDir: () => undefined });
