/**
 * Runs learners' TypeScript. Node's own type stripping is used where it suffices, because it is fast and keeps line numbers.
 * Enums, namespaces and parameter properties are compiled instead, with a source map.
 */
import * as module from 'node:module';
import { pathToFileURL } from 'node:url';
import type { MessagePort } from 'node:worker_threads';
import { typeScriptHooks } from '../../../common/platform/package-paths.ts';
import type { InstrumentedSources } from '../../../common/protocol/coverage-probes.ts';
import type * as hooks from './compile-hooks.ts';
import { exportsValues, readModule, withProbes } from './read-module.ts';

let instrumented: InstrumentedSources = {};
/** The channel to the hooks, on Node versions that run them in another thread. */
let hooksPort: MessagePort | undefined;

/** Makes later imports use these sources instead of the files. The loader must already be registered. */
export function replaceSources(sources: InstrumentedSources): void {
  instrumented = sources;
  hooksPort?.postMessage(sources);
}

/** Registers the loader for all later imports in this process. */
export function registerTypeScriptLoader(): void {
  // Node does not strip types by default before 22.18.
  // Source: https://nodejs.org/api/typescript.html#type-stripping
  if (!process.features.typescript) {
    process.setSourceMapsEnabled(true);
    const { port1, port2 } = new MessageChannel();
    hooksPort = port1;
    module.register(pathToFileURL(typeScriptHooks), { data: port2, transferList: [port2] });
    return;
  }
  module.registerHooks({
    load(url, context, nextLoad) {
      const file = readModule(url, instrumented);
      if (!file) return nextLoad(url, context);
      const { source, format, isTypeScript, isPlain } = file;
      if (isTypeScript && needsCompiling(source)) {
        const { compile } = module.createRequire(typeScriptHooks)(typeScriptHooks) as typeof hooks;
        // Enable source maps only when they are needed. Reading the source maps of other modules would slow client
        // startup.
        module.setSourceMapsSupport(true);
        return { format, source: compile(source, url), shortCircuit: true };
      }
      // Node rejects `export` in a package with "type": "commonjs", which `npm init` creates.
      const isMisclassified = context.format === 'commonjs-typescript' && exportsValues(source);
      if (isPlain && !isMisclassified) return withProbes(nextLoad(url, context), file);
      return { format: isTypeScript ? `${format}-typescript` : format, source, shortCircuit: true };
    },
  });
}

/** Whitespace or a comment. */
const gap = /(?:\s|\/\/.*\n|\/\*(?:[^*]|\*(?!\/))*\*\/)/.source;
const identifier = /[\w$\u00c0-\uffdc]+/.source;
/** Matches syntax that type stripping cannot handle. */
const nonErasableSyntax = new RegExp(
  [
    `\\benum\\s+${identifier}${gap}*\\{`,
    `\\b(?:namespace|module)\\s+${identifier}(?:\\.${identifier})*${gap}*\\{`,
    /\bexport\s*=/.source,
    /\b(?:import|export\s+import)\s+(?:type\s+)?[\w$]+\s*=/.source,
    // Matches a parameter property, which is a constructor parameter with a modifier such as `private`.
    `[(,]${gap}*(?:(?:public|private|protected|readonly|override)${gap}+)+${identifier}${gap}*[?:=,)]`,
  ].join('|'),
);

/**
 * Returns whether the source might need more than type stripping. This quick check avoids loading the compiler, which
 * takes longer than the rest of client startup.
 */
export function mayNeedCompiling(source: string): boolean {
  return nonErasableSyntax.test(source);
}

/**
 * Returns whether type stripping rejects the source as unsupported. Syntax errors are left to Node, which reports their
 * location.
 */
function needsCompiling(source: string): boolean {
  if (!mayNeedCompiling(source)) return false;
  try {
    module.stripTypeScriptTypes(source);
    return false;
  } catch (error) {
    return (error as { code?: string }).code === 'ERR_UNSUPPORTED_TYPESCRIPT_SYNTAX';
  }
}
