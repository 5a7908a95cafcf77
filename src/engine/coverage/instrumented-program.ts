/** Instruments the code under test and its local imports. The result is reused until one of the files changes. */
import { realpathSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { readUserFileSync } from '../../common/platform/files/size-limits.ts';
import { decodeSource } from '../../common/platform/files/text-encoding.ts';
import { clientSourceFile } from '../../common/platform/node/stack-trace.ts';
import { typeScriptHooks } from '../../common/platform/package-paths.ts';
import type { InstrumentedSource, InstrumentedSources, StripModule } from '../../common/protocol/coverage-probes.ts';
import type { SourceLine } from '../../common/protocol/history.ts';
import { isModule } from '../../common/workspace/programming-languages.ts';
import type { Probe } from './instrument.ts';

/** A branch and its source line. `file` has the same form as in a history. */
export interface Branch extends Probe, Readonly<SourceLine> {
  /** The same in every run and process, as long as the code does not change. */
  readonly id: string;
}

export interface InstrumentedProgram {
  readonly sources: InstrumentedSources;
  /** All branches, by the index that their probes report. */
  readonly branches: readonly Branch[];
}

/**
 * Files that would exceed these totals run without probes. Each branch costs one message per run and process, which
 * must stay far below the rate at which a client is killed for flooding.
 */
export const coverageLimits = { branches: 2000, bytes: 256 * 1024 } as const;

let cached: { key: string; originals: ReadonlyMap<string, Buffer>; program: InstrumentedProgram } | undefined;

/** Skips any file that cannot be read or parsed. The client reports the problem when it loads the file. */
export async function instrumentProgram(entries: readonly string[], sourceRoot: string): Promise<InstrumentedProgram> {
  // The parser is large, and only searches need it.
  const { instrument } = await import('./instrument.ts');
  const key = JSON.stringify([entries, sourceRoot]);
  if (cached?.key === key && [...cached.originals].every(([path, bytes]) => read(path).equals(bytes)))
    return cached.program;

  const { stripModule }: { stripModule: StripModule } = await import(pathToFileURL(typeScriptHooks).href);
  const originals = new Map<string, Buffer>();
  const sources: Record<string, InstrumentedSource> = {};
  const branches: Branch[] = [];
  const paths = new Set(entries);
  let size = 0;
  for (const path of paths) {
    const bytes = read(path);
    originals.set(path, bytes);
    try {
      // Node resolves symbolic links before it loads a module.
      const real = realpathSync(path);
      const file = clientSourceFile(real, sourceRoot);
      if (!file || real in sources || bytes.length === 0 || size + bytes.length > coverageLimits.bytes) continue;
      const source = decodeSource(bytes);
      const { code, probes, imports } = instrument(source, /tsx?$/i.test(real), branches.length);
      if (branches.length + probes.length > coverageLimits.branches) continue;
      size += bytes.length;
      const stripped = /\.m?ts$/.test(real) ? stripModule(code, source) : undefined;
      sources[real] = { code: stripped ?? code, isStripped: stripped !== undefined };
      branches.push(...probes.map((probe, i) => ({ ...probe, file, id: `${file}:${probe.line}#${i}` })));
      for (const name of imports) if (name.startsWith('.') && isModule(name)) paths.add(resolve(dirname(real), name));
    } catch {
      // The file is missing or has a syntax error.
    }
  }
  cached = { key, originals, program: { sources, branches } };
  return cached.program;
}

/** Returns no bytes if the file cannot be read. */
function read(path: string): Buffer {
  try {
    return readUserFileSync(path);
  } catch {
    return Buffer.alloc(0);
  }
}
