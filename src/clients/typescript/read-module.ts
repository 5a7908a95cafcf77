/**
 * Reads a learner's TypeScript or JavaScript module. The encoding is detected automatically, and the file extension is
 * case-insensitive.
 */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { decodeSource, guessEncoding } from '../../platform/files/text-encoding.ts';

export interface ModuleSource {
  readonly source: string;
  readonly format: 'module' | 'commonjs';
  readonly isTypeScript: boolean;
  /** Whether the file has an encoding and extension that Node supports natively. */
  readonly isPlain: boolean;
}

/** Returns undefined for built-in modules, installed packages and other file types. */
export function readModule(url: string): ModuleSource | undefined {
  const extension = /^file:[^?#]*\.([cm]?[jt]sx?)(?:[?#]|$)/i.exec(url)?.[1];
  if (extension === undefined) return undefined;
  const isTypeScript = /ts/i.test(extension);
  if (!isTypeScript && url.includes('/node_modules/')) return undefined;
  const bytes = readFileSync(fileURLToPath(url));
  const source = decodeSource(bytes);
  const looksCommon = /^module\.exports\b|^exports\.\w/m.test(source) && !/^export\s/m.test(source);
  return {
    source,
    format: /^c/i.test(extension) || (!/^m/i.test(extension) && looksCommon) ? 'commonjs' : 'module',
    isTypeScript,
    isPlain: /^[cm]?[jt]s$/.test(extension) && guessEncoding(bytes) === 'utf-8',
  };
}
