/**
 * The CLI calls whose results are recorded in a release snapshot. Together, the calls cover every command and flag in
 * the released versions.
 */
import { execFile } from 'node:child_process';
import { join } from 'node:path';

const servers = ['--runtime', 'processes', '--settings', 'settings.json'];
const scene = (id: string) => ['run', 'redis-lock', '--scene', id, ...servers, '--json'];
/**
 * The time limit is generous to allow for a busy machine. The search normally stops much sooner, at the first
 * violation.
 */
const search = [...servers, '--seconds', '600', '--seed', '1', '--json'];

export const validCalls = [
  ['list'],
  ['list', '--locale', 'zh-cn'],
  ['--help'],
  ['questions', 'redis-lock', '--json'],
  ['doctor', '--settings', 'settings.json'],
  ['exercise', 'redis-lock'],
  ['exercise', 'redis-lock', '--language', 'python'],
  [...scene('wrong-release'), '--client', 'naive'],
  [...scene('one-at-a-time'), '--client', 'solution.ts'],
  [...scene('wrong-release'), '--client', 'naive.ts', '--html', 'run.html'],
  [...scene('one-at-a-time'), '--client', 'naive.ts', '--places'],
  [...scene('one-at-a-time'), '--command', '/usr/bin/python3 .distributed-lab/redis-lock.py'],
  ['break', 'redis-lock', '--client', 'naive.ts', ...search],
  ['verify', 'order-lock', ...servers, '--json'],
  ['verify', 'order-lock', ...servers, '--seconds', '0', '--json'],
];

export const invalidCalls = [
  [],
  ['run', 'no-such-lab'],
  ['run', 'redis-lock', '--no-such-flag'],
  ['check', 'no-such-file.jsonl'],
];

export interface CallResult {
  readonly code: number;
  /** The JSON fields in the output, as `path: type`. */
  readonly fields: string[];
  readonly stderr: string;
}

export function callCli(checkout: string, workspace: string, args: readonly string[]): Promise<CallResult> {
  return new Promise((resolve) => {
    const program = join(checkout, 'dist/dlab.mjs');
    execFile(process.execPath, [program, ...args], { cwd: workspace }, (error, stdout, stderr) => {
      const lines = args.includes('--json') ? stdout.split('\n').filter(Boolean) : [];
      const fields = new Set(lines.flatMap((line) => fieldsOf(JSON.parse(line), '')));
      resolve({ code: error ? Number(error.code ?? -1) : 0, fields: [...fields].sort(), stderr });
    });
  });
}

function fieldsOf(value: unknown, path: string): string[] {
  // Do not record the fields of individual faults. Each kind of fault has different fields, and the kind that a search
  // finds first can vary.
  if (path === '.faults') return [`${path}: ${Array.isArray(value) ? 'array' : typeof value}`];
  if (Array.isArray(value)) return value.flatMap((item) => fieldsOf(item, `${path}[]`));
  if (typeof value !== 'object' || value === null) return [`${path}: ${typeof value}`];
  return Object.entries(value).flatMap(([key, item]) => fieldsOf(item, `${path}.${key}`));
}
