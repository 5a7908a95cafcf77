/** Determines whether a learner's file can be reloaded in the same process without carrying over any state. */

import { readUserFile } from '../../common/platform/files/size-limits.ts';
import { decodeSource } from '../../common/platform/files/text-encoding.ts';
import { isModule } from '../../common/workspace/programming-languages.ts';

/** Built-in Node modules that keep no state between uses. */
const stateless = /^(node:)?(assert(\/strict)?|crypto|events|os|perf_hooks|timers(\/promises)?|util)$/;

/** Constructs that can leave state outside the module or create an untracked timer. */
const leakPatterns = [
  /\bglobalThis\b|\bglobal\s*[.[]\s*['"`\w]/,
  /\bprocess\.(?!pid\b|hrtime\b)\w|\bprocess\s*\[/,
  /\b(import|require)\s*\(|\.prototype\b/,
  /\bunref\b|\bref\s*:|\bAbortSignal\s*\.timeout\b/,
];

/**
 * Returns whether the code keeps all of its state inside its own module. This static check is conservative, because a
 * false negative only means that a new process is started. The check prevents accidental state leaks from affecting
 * verdicts. It is not a security boundary, since a process is reused only for the same code.
 */
export function isReloadable(source: string): boolean {
  const code = source.replaceAll(/\bimport\s+type\b[^;'"]*['"][^'"]*['"]/g, '');
  const imported = [...code.matchAll(/\b(?:from|import)\s*['"]([^'"]*)['"]/g)].map(([, name = '']) => name);
  return imported.every((name) => stateless.test(name)) && !leakPatterns.some((pattern) => pattern.test(code));
}

/**
 * Applies {@link isReloadable} to a file. Returns false for unreadable files, and the run itself reports the error. A
 * program in another language restarts for each client, so it leaves no state in its adapter's process.
 */
export async function isReloadableFile(file: string): Promise<boolean> {
  // Windows offers no way to find a program's descendants by their mark, so the adapter must exit.
  if (!isModule(file)) return process.platform !== 'win32';
  return readUserFile(file)
    .then((saved) => isReloadable(decodeSource(saved)))
    .catch(() => false);
}
