/**
 * Reads a learner's TypeScript or JavaScript module. The encoding is detected automatically, and the file extension is
 * case-insensitive.
 */
import { readFileSync } from 'node:fs';
import type { LoadFnOutput } from 'node:module';
import { fileURLToPath } from 'node:url';
import { decodeSource, guessEncoding } from '../../../common/platform/files/text-encoding.ts';
import type { InstrumentedSources } from '../../../common/protocol/coverage-probes.ts';

export interface ModuleSource {
  readonly source: string;
  readonly format: 'module' | 'commonjs';
  readonly isTypeScript: boolean;
  /** Whether the file has an encoding and extension that Node supports natively. */
  readonly isPlain: boolean;
  /** Whether `source` is a copy of the file with coverage probes. */
  readonly isInstrumented: boolean;
}

export const exportsValues = (source: string): boolean => /^export\s+(?!type|interface)/m.test(source);

/** Returns undefined for built-in modules, installed packages and other file types. */
export function readModule(url: string, instrumented: InstrumentedSources): ModuleSource | undefined {
  const extension = /^file:[^?#]*\.([cm]?[jt]sx?)(?:[?#]|$)/i.exec(url)?.[1];
  if (extension === undefined) return undefined;
  const isTypeScript = /ts/i.test(extension);
  if (!isTypeScript && url.includes('/node_modules/')) return undefined;
  const path = fileURLToPath(url);
  const probed = instrumented[path];
  if (probed?.isStripped)
    return { source: probed.code, format: 'module', isTypeScript: false, isPlain: false, isInstrumented: true };
  const bytes = readFileSync(path);
  const source = decodeSource(bytes);
  const looksCommon = /^module\.exports\b|^exports\.\w/m.test(source) && !/^export\s/m.test(source);
  return {
    source: probed?.code ?? source,
    isInstrumented: probed !== undefined,
    format: /^c/i.test(extension) || (!/^m/i.test(extension) && looksCommon) ? 'commonjs' : 'module',
    isTypeScript,
    isPlain: /^[cm]?[jt]s$/.test(extension) && guessEncoding(bytes) === 'utf-8',
  };
}

/**
 * Adds the coverage probes to a module that Node loaded itself. If Node left the file to its CommonJS loader, the
 * module is not changed, because supplying its source would give it a different `require`.
 * Source: https://nodejs.org/docs/latest-v20.x/api/module.html#loadurl-context-nextload
 */
export function withProbes(loaded: LoadFnOutput, { source, isInstrumented }: ModuleSource): LoadFnOutput {
  return isInstrumented && loaded.source ? { ...loaded, source } : loaded;
}
