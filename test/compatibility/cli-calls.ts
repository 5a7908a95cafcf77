/** The CLI calls that a release snapshot pins. Together they use every command and flag of the released versions. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';

const servers = ['--runtime', 'processes', '--settings', 'settings.json'];
const scene = (id: string) => ['run', 'redis-lock', '--scene', id, ...servers, '--json'];
/** The search ends at the first violation, so the long limit only matters on a busy machine. */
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
  // The fields of a fault depend on its kind, and a search may find any kind first.
  if (path === '.faults') return [`${path}: ${Array.isArray(value) ? 'array' : typeof value}`];
  if (Array.isArray(value)) return value.flatMap((item) => fieldsOf(item, `${path}[]`));
  if (typeof value !== 'object' || value === null) return [`${path}: ${typeof value}`];
  return Object.entries(value).flatMap(([key, item]) => fieldsOf(item, `${path}.${key}`));
}
