/** Runs `dlab break --app` and checks its JSON output. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { root } from '../../../scripts/setup/project-paths.ts';
import type { SourceLine } from '../../../src/common/protocol/history.ts';

/** The time limit for one command, in milliseconds. */
const commandTimeout = 20 * 60_000;
/** The time limit for a test, including the installation of its packages. */
export const testTimeout: number = 2 * commandTimeout;

export interface Service {
  readonly folder: string;
  /** The path of the service file, relative to `folder`. */
  readonly file: string;
  readonly env?: NodeJS.ProcessEnv;
}

export interface SearchOutput {
  readonly scenario: string;
  readonly found: boolean;
  readonly complete: boolean;
  readonly tries: number;
  readonly ms: number;
  readonly warnings: readonly { name: string }[];
  readonly invariant?: string;
  readonly faults?: readonly { kind: string; side: string; command: string }[];
  readonly line?: SourceLine;
  readonly lesson?: { lab: string };
  readonly output?: string;
  readonly test?: string;
}

export interface ExpectedFinding {
  readonly invariant: string;
  /** Matches the comma-separated faults, each in the form 'pause after SELECT FROM product'. */
  readonly faults: RegExp;
  readonly warning?: string;
  readonly lab?: string;
}

/** Asserts the command's exit code, and returns one result for each line of its output. */
export async function breakService<Output>(
  service: Service,
  flags: readonly string[],
  exitCode: number,
): Promise<Output[]> {
  const args = ['break', '--app', service.file, '--runtime', 'processes', '--json', ...flags];
  const child = spawn(process.execPath, [join(root, 'src/cli/main.ts'), ...args], {
    cwd: service.folder,
    env: { ...process.env, ...service.env },
    timeout: commandTimeout,
  });
  const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  const lines = stdout.split('\n').filter(Boolean);
  const results = lines.map((line) => ({ ...JSON.parse(line), places: undefined }));
  const report = `dlab exited with ${child.exitCode ?? child.signalCode}.\n${stderr}${JSON.stringify(results, null, 2)}`;
  assert.ok(child.exitCode === exitCode && results.length > 0, report);
  return results;
}

async function search(service: Service, exitCode: number): Promise<SearchOutput[]> {
  const results = await breakService<SearchOutput>(service, [], exitCode);
  for (const { scenario, tries, ms } of results)
    console.log(`      ${scenario}: ${tries} runs in ${(ms / 1000).toFixed(1)} s`);
  return results;
}

/** @param expected one finding for each scenario, in the order of the service file */
export async function assertFindings(service: Service, expected: readonly ExpectedFinding[]): Promise<SearchOutput[]> {
  const results = await search(service, 1);
  assert.deepEqual(
    results.map(({ invariant }) => invariant),
    expected.map(({ invariant }) => invariant),
  );
  for (const [index, { faults: pattern, warning, lab }] of expected.entries()) {
    const { faults = [], warnings = [], lesson } = results[index] ?? {};
    assert.match(faults.map(({ kind, side, command }) => `${kind} ${side} ${command}`).join(', '), pattern);
    if (lab) assert.equal(lesson?.lab, lab);
    if (warning)
      assert.ok(
        warnings.some(({ name }) => name === warning),
        `The warning ${warning} is missing.`,
      );
  }
  return results;
}

/** Asserts that every scenario passes a complete search, with no warnings other than `allowedWarnings`. */
export async function assertPasses(service: Service, allowedWarnings: readonly string[] = []): Promise<void> {
  for (const { scenario, found, complete, warnings } of await search(service, 0)) {
    assert.deepEqual(
      { scenario, found, complete, warnings: warnings.filter(({ name }) => !allowedWarnings.includes(name)) },
      { scenario, found: false, complete: true, warnings: [] },
    );
  }
}
