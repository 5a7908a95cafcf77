/** Tells the lab process when the code under test starts and finishes loading, so that no other delay is blamed on it. */
import { writeSync } from 'node:fs';
import { controlLine, descriptors } from '../../common/protocol/client-control-channel.ts';

const signal = 'distributed-lab.evaluating';
/** Writes synchronously, because the code that runs next may never return to the event loop. */
const report = (line: string): unknown => writeSync(descriptors.control, `${line}\n`);
let imports = 0;

/**
 * Imports a module. Node reads and compiles all modules of an import before it evaluates any of them, so a module that
 * is imported first runs after the compiler and just before the code under test.
 */
export async function importOwnCode(importFile: (url: string) => Promise<unknown>, url: string): Promise<unknown> {
  Reflect.set(globalThis, Symbol.for(signal), () => report(controlLine.evaluating));
  const moduleOf = (code: string): string => `data:text/javascript,${encodeURIComponent(code)}`;
  const first = moduleOf(`globalThis[Symbol.for('${signal}')](${imports++})`);
  const both = `import ${JSON.stringify(first)}; export * as code from ${JSON.stringify(url)};`;
  const { code } = (await importFile(moduleOf(both))) as { readonly code: unknown };
  report(controlLine.evaluated);
  return code;
}
