/** What each lab asks of a program, as the table of docs/programs.md. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Lab } from '../src/engine/lab.ts';
import { type Language, text } from '../src/protocol/text.ts';
import { root } from './setup/places.ts';

const head = text(
  '| lab | part and operations | servers |',
  '| 实验 | 角色和操作 | 服务器 |',
);

const isThere = (...path: string[]): boolean => existsSync(join(root, 'src', ...path));

export function operationsTable(labs: readonly Lab[], language: Language): string {
  return `${head[language]}\n|---|---|---|\n${labs.map(rowOf).join('')}`;
}

/** Nothing, where the learner's code reaches a server whose protocol is not read. */
function rowOf({ id, scenes, services }: Lab): string {
  const own = scenes.flatMap(({ processes }) => processes.filter(({ file }) => file === undefined));
  const reached = services.filter((service) => own.some(({ reaches }) => reaches?.includes(service.id) ?? true));
  if (!reached.every(({ kind }) => isThere('servers', kind, 'connector', 'wire.ts'))) return '';
  const lock = reached.some(({ kind }) => kind === 'postgres') ? 'acquire, write, release' : 'acquire, release';
  const parts = new Set(
    own.map(({ runs }) => ('part' in runs ? `\`${runs.part}\`: ${runs.operations.join(', ')}` : lock)),
  );
  const cells = [
    [`[${id}](../src/labs/${id}/exercise.ts)`],
    [...parts],
    reached.map((one) => one.id),
  ];
  return `| ${cells.map((cell) => cell.join(' · ')).join(' | ')} |\n`;
}
