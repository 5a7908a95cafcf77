/** Times a complete search of the fixed Spring sample through the CLI, so that any built checkout can be measured. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { root } from '../setup/project-paths.ts';
import { copySampleService } from '../setup/sample-workspace.ts';
import { digits, printTable } from './statistics.ts';

/** Returns the seconds until every scenario has a first result, the seconds until the end, and the number of starts. */
async function search(checkout: string, cwd: string): Promise<string[]> {
  const flags = ['--app', 'fixed.app.json', '--runtime', 'processes', '--locale', 'en', '--strict', '--verbose'];
  const began = performance.now();
  const seconds = (): string => digits((performance.now() - began) / 1000, 1);
  const child = spawn(process.execPath, [join(checkout, 'bin/dlab.mjs'), 'break', ...flags], { cwd });
  const firstResults = new Map<string, string>();
  const [output, log]: [string[], string[]] = [[], []];
  const collect = (stream: Readable, lines: string[]): unknown =>
    createInterface(stream).on('line', (line) => {
      lines.push(line);
      // A partial result goes to standard error, with its summary after two spaces.
      const scenario = /^[…✓] (.+?)(?: {2}|$)/.exec(line)?.[1];
      if (scenario && !firstResults.has(scenario)) firstResults.set(scenario, seconds());
    });
  collect(child.stdout, output);
  collect(child.stderr, log);
  const [code] = await once(child, 'close');
  if (code !== 0) throw new Error(`The search did not pass.\n${[...log.slice(-20), ...output].join('\n')}`);
  const starts = log.filter((line) => line.includes('Started ShopApplication')).length;
  return [[...firstResults.values()].at(-1) ?? '', seconds(), String(starts)];
}

/** @param checkouts are measured in order. A checkout can be named several times. Default: this one. */
export async function measureSearch(checkouts: readonly string[]): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'shop-spring-'));
  try {
    const rows: string[][] = [];
    for (const [i, checkout] of (checkouts.length > 0 ? checkouts : [root]).entries()) {
      // Each search builds its own copy, so that all of them do the same work.
      const copy = join(folder, String(i));
      copySampleService('shop-spring', copy);
      rows.push([checkout, ...(await search(resolve(checkout), copy))]);
    }
    printTable(['checkout', 'seconds to a result for every scenario', 'seconds in all', 'JVM starts'], rows);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
