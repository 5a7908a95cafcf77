/**
 * Compiles TypeScript with Amaro, the compiler that Node itself uses. Node 20 does not include it, and Node 26 offers only its
 * type stripping. This module is large, so it is bundled separately and loaded on demand.
 */
import type { InitializeHook, LoadHook } from 'node:module';
import { fileURLToPath } from 'node:url';
import { type MessagePort, receiveMessageOnPort } from 'node:worker_threads';
import { transformSync } from 'amaro';
import type { InstrumentedSources, StripModule } from '../../../common/protocol/coverage-probes.ts';
import { exportsValues, readModule, withProbes } from './read-module.ts';

/**
 * Returns JavaScript with an inline source map.
 * @throws SyntaxError if the source cannot be parsed. As in Node, its stack trace starts with the location.
 */
export function compile(source: string, url: string): string {
  try {
    const { code, map = '' } = transformSync(source, {
      mode: 'transform',
      sourceMap: true,
      filename: url,
      transform: { verbatimModuleSyntax: false, nativeClassProperties: true, noEmptyExport: true },
    });
    return `${code}\n//# sourceMappingURL=data:application/json;base64,${Buffer.from(map).toString('base64')}`;
  } catch (thrown) {
    const { message, startLine, snippet } = thrown as { message: string; startLine?: number; snippet?: string };
    if (startLine === undefined) throw thrown;
    const error = new SyntaxError(message);
    error.stack = `${fileURLToPath(url)}:${startLine}\n${snippet}\nSyntaxError: ${message}`;
    throw error;
  }
}

/** The engine loads this module too, to strip the code under test once for a whole search. */
export const stripModule: StripModule = (source, original) => {
  if (!process.features.typescript || !exportsValues(original)) return undefined;
  try {
    return transformSync(source, { mode: 'strip-only' }).code;
  } catch {
    return undefined;
  }
};

let port: MessagePort;
let instrumented: InstrumentedSources = {};

/** Receives the port on which the main thread sends instrumented sources. */
export const initialize: InitializeHook<MessagePort> = (data) => {
  port = data;
};

/** The hook for Node versions that do not run TypeScript. */
export const load: LoadHook = async (url, context, nextLoad) => {
  // Read the port synchronously, because a 'message' event could fire after the import that needs the sources.
  for (let next = receiveMessageOnPort(port); next; next = receiveMessageOnPort(port)) instrumented = next.message;
  const file = readModule(url, instrumented);
  if (!file) return nextLoad(url, context);
  if (file.isPlain && !file.isTypeScript) return withProbes(await nextLoad(url, context), file);
  return {
    format: file.format,
    source: file.isTypeScript ? compile(file.source, url) : file.source,
    shortCircuit: true,
  };
};
