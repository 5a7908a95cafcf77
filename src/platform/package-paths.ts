/** Where files are: as written (src/, run by Node itself) or as packaged (dist/, bundled). */
import { join } from 'node:path';
import { outsideNodeModules } from './files/copy-from-node-modules.ts';

const bundled = !import.meta.filename.endsWith('.ts');
/** dist/ or src/ */
const here = bundled ? import.meta.dirname : join(import.meta.dirname, '..');
const built = join(here, '..', 'dist');
/**
 * Sources run clients as written, unless they are told to run what was built of them: that is what people get, and a process
 * starts with two thirds of the work.
 */
const clients = bundled ? here : process.env.DISTRIBUTED_LAB_CLIENTS === 'built' ? built : undefined;

/** Folder of the labs, a folder each. */
export const labsFolder: string = /* @__PURE__ */ join(/* @__PURE__ */ outsideNodeModules(here), 'labs');
/** Sample answers and recordings of the built-in labs, one folder per lab. They are not packaged. */
export const labFixturesFolder: string = join(here, bundled ? '.' : '..', 'test', 'fixtures', 'labs');
/** Folder of the clients of libraries, a folder each. */
export const librariesFolder: string = join(here, 'libraries');
/** What comes with an exercise as the package `distributed-lab`; made by the build. */
export const typesFolder: string = join(bundled ? here : built, 'types');
/** The script and the sheet of a page that shows a run; made by the build. */
export const pageFolder: string = join(bundled ? here : built, 'webview');
/** What a client process runs. */
export const clientEntry: string = clients ? join(clients, 'client.cjs') : join(here, 'clients', 'main.ts');
/** The worker thread beside code that is not ours. */
export const watchdogEntry: string = bundled ? join(here, 'client-watchdog.mjs') : join(here, 'clients', 'watchdog.ts');
/** The TypeScript compiler for clients. */
export const typeScriptHooks: string = bundled
  ? join(here, 'client-typescript.mjs')
  : join(here, 'clients', 'typescript', 'compile-hooks.ts');
/** What the lab process runs. */
export const labProcessEntry: string = bundled ? join(here, 'lab-process.mjs') : join(here, 'lab-process', 'main.ts');
/** The driver hooks for users' Node programs: a bundle when packaged, otherwise its entry point. */
export const nodePreloadEntry: string = bundled
  ? join(here, 'node-preload.cjs')
  : join(here, 'driver-hooks', 'node', 'preload.ts');
