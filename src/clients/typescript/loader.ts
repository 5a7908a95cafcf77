/**
 * Runs learners' TypeScript. Node's own type stripping is used where it suffices, because it is fast and keeps line numbers.
 * Enums, namespaces and parameter properties are compiled instead, with a source map.
 */
import * as module from 'node:module';
import { pathToFileURL } from 'node:url';
import { typeScriptHooks } from '../../platform/package-paths.ts';
import type * as hooks from './compile-hooks.ts';
import { readModule } from './read-module.ts';

/** Applies to the files that this process imports from now on. */
export function registerTypeScriptLoader(): void {
  // Node strips no types before 22.18. Source: https://nodejs.org/api/typescript.html#type-stripping
  if (!process.features.typescript) {
    process.setSourceMapsEnabled(true);
    module.register(pathToFileURL(typeScriptHooks));
    return;
  }
  module.registerHooks({
    load(url, context, nextLoad) {
      const file = readModule(url);
      if (!file) return nextLoad(url, context);
      const { source, format, isTypeScript, isPlain } = file;
      if (isTypeScript && needsCompiling(source)) {
        const { compile } = module.createRequire(typeScriptHooks)(typeScriptHooks) as typeof hooks;
        // Enabled late, because reading the source maps of other modules slows a client's start.
        module.setSourceMapsSupport(true);
        return { format, source: compile(source, url), shortCircuit: true };
      }
      if (isPlain) return nextLoad(url, context);
      return { format: isTypeScript ? `${format}-typescript` : format, source, shortCircuit: true };
    },
  });
}

/** A space or a comment. */
const gap = /(?:\s|\/\/.*\n|\/\*(?:[^*]|\*(?!\/))*\*\/)/.source;
const identifier = /[\w$\u00c0-\uffdc]+/.source;
/** What syntax that is more than types looks like. */
const looks = new RegExp(
  [
    `\\benum\\s+${identifier}${gap}*\\{`,
    `\\b(?:namespace|module)\\s+${identifier}(?:\\.${identifier})*${gap}*\\{`,
    /\bexport\s*=/.source,
    /\b(?:import|export\s+import)\s+(?:type\s+)?[\w$]+\s*=/.source,
    // A parameter with a modifier.
    `[(,]${gap}*(?:(?:public|private|protected|readonly|override)${gap}+)+${identifier}${gap}*[?:=,)]`,
  ].join('|'),
);

/**
 * Whether a source may have syntax that is more than types. Only then is the compiler asked, which takes longer to load than
 * all else that a client needs.
 */
export function mayNeedCompiling(source: string): boolean {
  return looks.test(source);
}

/** Whether stripping refuses it. What cannot be parsed at all is left to Node, whose message names the place. */
function needsCompiling(source: string): boolean {
  if (!mayNeedCompiling(source)) return false;
  try {
    module.stripTypeScriptTypes(source);
    return false;
  } catch (error) {
    return (error as { code?: string }).code === 'ERR_UNSUPPORTED_TYPESCRIPT_SYNTAX';
  }
}
