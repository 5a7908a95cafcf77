/** Times the findings of one scenario's search, as the CLI of any built checkout prints them. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { readTest } from '../../../src/break-my-service/setup/service-file/saved-tests.ts';

/** The times are in milliseconds since the start. */
export interface Trial {
  /** When the service was ready for the scenario. */
  readonly ready: number;
  /** The first violation that was reported. Undefined if there was none. */
  readonly first?: number | undefined;
  readonly confirmed?: number | undefined;
  readonly found: string;
}

/** Outside a terminal, the progress that marks the end of the startup can be delayed or dropped. */
const asTerminal = 'data:text/javascript,process.stderr.isTTY=true';

export async function searchWithCli(checkout: string, cwd: string, scenario: string): Promise<Trial> {
  const flags = ['--app', 'buggy.app.json', '--scenario', scenario, '--runtime', 'processes', '--locale', 'en'];
  const command = ['--import', asTerminal, join(checkout, 'bin/dlab.mjs'), 'break', ...flags];
  const began = performance.now();
  const child = spawn(process.execPath, command, { cwd, env: { ...process.env, TERM: 'xterm' } });
  const marks = { ready: `${scenario}: `, unconfirmed: `${scenario}  Unconfirmed`, confirmed: `✗ ${scenario}` };
  const times = new Map<string, number>();
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (chunk: string) => {
      output += chunk;
      for (const [name, mark] of Object.entries(marks))
        if (!times.has(name) && output.includes(mark)) times.set(name, performance.now() - began);
    });
  }
  const [code] = await once(child, 'close');
  const [ready, confirmed, path] = [times.get('ready'), times.get('confirmed'), /^ +Test: (.+)/m.exec(output)?.[1]];
  if (code > 1 || ready === undefined) throw new Error(`The search failed.\n${output.slice(-3000)}`);
  if (!path) return { ready, found: 'nothing' };
  const { invariant, faults } = await readTest(cwd, path);
  const found = `${invariant} (${faults.map(({ fault }) => fault).join(', ') || 'no fault'})`;
  return { ready, first: times.get('unconfirmed') ?? confirmed, confirmed, found };
}
