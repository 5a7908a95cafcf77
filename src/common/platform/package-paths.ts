/** Paths to the package's files, whether it runs from source (src/) or from bundles (dist/). */
import { join } from 'node:path';
import { outsideNodeModules } from './files/copy-from-node-modules.ts';

const bundled = !import.meta.filename.endsWith('.ts');
/** The root folder of the running code, either dist/ or src/. */
const here = bundled ? import.meta.dirname : join(import.meta.dirname, '..', '..');
const built = join(here, '..', 'dist');
/**
 * When Distributed Lab runs from source, its clients also run from source by default. Set DISTRIBUTED_LAB_CLIENTS to
 * 'built' to use the bundled client that ships to users. Bundling reduces the client's startup overhead by a third.
 */
const clients = bundled ? here : process.env.DISTRIBUTED_LAB_CLIENTS === 'built' ? built : undefined;

/** The built-in labs, one subfolder per lab. */
export const labsFolder: string = /* @__PURE__ */ join(/* @__PURE__ */ outsideNodeModules(here), 'labs');
/** The catalog of the built-in labs that the build generates. Undefined when running from source. */
export const catalogueFile: string | undefined = bundled ? join(here, 'catalogue.json') : undefined;
/** Sample solutions and recordings for the built-in labs, one subfolder per lab. They are not packaged. */
export const labFixturesFolder: string = join(here, bundled ? '.' : '..', 'test', 'fixtures', 'labs');
/** The incidents and their base projects. */
export const incidentsFolder: string = join(here, bundled ? '.' : '..', 'incidents');
/** The library clients, one subfolder per library. */
export const librariesFolder: string = join(here, 'libraries');
/** The Java and Python sources that compile and host exercises, one subfolder per language. */
export const hostsFolder: string = join(here, bundled ? '.' : 'engine/toolchains', 'hosts');
/** Generated type declarations, which are installed next to exercises as the `distributed-lab` package. */
export const typesFolder: string = join(bundled ? here : built, 'types');
/** The built script and stylesheet for a page that displays a run. */
export const pageFolder: string = join(bundled ? here : built, 'webview');
/** Entry point of a client process. */
export const clientEntry: string = clients ? join(clients, 'client.cjs') : join(here, 'engine', 'clients', 'main.ts');
/** A folder whose parent contains all of Distributed Lab's code that runs in a client process. */
export const internalFolder: string = clients ?? join(here, 'engine');
/** Entry point of the worker thread that monitors user code. */
export const watchdogEntry: string = bundled
  ? join(here, 'client-watchdog.mjs')
  : join(here, 'engine', 'clients', 'watchdog.ts');
/** The TypeScript compiler for clients. */
export const typeScriptHooks: string = bundled
  ? join(here, 'client-typescript.mjs')
  : join(here, 'engine', 'clients', 'typescript', 'compile-hooks.ts');
/** Entry point of the lab process. */
export const labProcessEntry: string = bundled
  ? join(here, 'lab-process.mjs')
  : join(here, 'course', 'process', 'main.ts');
/**
 * The script that installs driver hooks in users' Node programs. The packaged build uses a bundle instead of the source
 * file.
 */
export const nodePreloadEntry: string = bundled
  ? join(here, 'node-preload.cjs')
  : join(here, 'servers', 'driver-hooks', 'node', 'preload.ts');
/** The sources of the Java and Python driver hooks, one subfolder per language. */
export const driverHooksFolder: string = join(here, bundled ? '.' : 'servers', 'driver-hooks');
