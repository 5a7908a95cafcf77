/** Whether a learner's file can be loaded a second time in its process as if that were new. */

import { readUserFile } from '../../platform/files/size-limits.ts';
import { decodeSource } from '../../platform/files/text-encoding.ts';
import { isModule } from '../../platform/programming-languages.ts';

/** Modules of Node that remember nothing of who has used them. */
const stateless = /^(node:)?(assert(\/strict)?|crypto|events|os|perf_hooks|timers(\/promises)?|util)$/;

/** Ways to leave something in a process that no module holds, or a timer that is not seen. */
const reaching = [
  /\bglobalThis\b|\bglobal\s*[.[]\s*['"`\w]/,
  /\bprocess\.(?!pid\b|hrtime\b)\w|\bprocess\s*\[/,
  /\b(import|require)\s*\(|\.prototype\b/,
  /\bunref\b|\bref\s*:|\bAbortSignal\s*\.timeout\b/,
];

/**
 * Whether all that a source keeps goes with its module. It is read, not run: a doubt costs the start of a process. This guards
 * no more than the verdict, and only against mishaps: whatever the code does, it meets nobody but itself there.
 */
export function isReloadable(source: string): boolean {
  const code = source.replaceAll(/\bimport\s+type\b[^;'"]*['"][^'"]*['"]/g, '');
  const imported = [...code.matchAll(/\b(?:from|import)\s*['"]([^'"]*)['"]/g)].map(([, name = '']) => name);
  return imported.every((name) => stateless.test(name)) && !reaching.some((way) => way.test(code));
}

/** The same of a file; a program is not, nor is what cannot be read: its run says why. */
export async function isReloadableFile(file: string): Promise<boolean> {
  if (!isModule(file)) return false;
  return readUserFile(file)
    .then((saved) => isReloadable(decodeSource(saved)))
    .catch(() => false);
}
