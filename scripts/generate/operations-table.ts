/** Generates the table in docs/reference/programs.md that lists the operations a program must implement for each lab. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { protocolOf } from '../../src/common/servers/server-kinds.ts';
import { type Language, text } from '../../src/common/text/text.ts';
import type { Lab, Scene } from '../../src/course/lab.ts';
import { root } from '../setup/project-paths.ts';

const head = text('| Lab | Parts and operations | Servers |', '| 实验 | 角色和操作 | 服务器 |');

export function operationsTable(labs: readonly Lab[], language: Language): string {
  return `${head[language]}\n|---|---|---|\n${labs.filter(takesPrograms).map(rowOf).join('')}`;
}

const ownOf = ({ scenes }: Lab): Scene['processes'] =>
  scenes.flatMap(({ processes }) => processes.filter(({ file }) => file === undefined));
const reachedIn = (lab: Lab): Lab['services'] =>
  lab.services.filter(({ id }) => ownOf(lab).some(({ reaches }) => reaches?.includes(id) ?? true));

/** Returns whether there is a wire decoder for every server that the learner's code connects to. */
export function takesPrograms(lab: Lab): boolean {
  return reachedIn(lab).every(({ kind }) =>
    existsSync(join(root, 'src', 'servers', protocolOf(kind), 'connector', 'wire.ts')),
  );
}

function rowOf(lab: Lab): string {
  const [{ id }, own, reached] = [lab, ownOf(lab), reachedIn(lab)];
  const lock = reached.some(({ kind }) => kind === 'postgres') ? 'acquire, write, release' : 'acquire, release';
  const parts = new Set(
    own.map(({ runs }) => ('part' in runs ? `\`${runs.part}\`: ${runs.operations.join(', ')}` : lock)),
  );
  const cells = [[`[${id}](../../src/labs/${id}/exercise.ts)`], [...parts], reached.map((one) => one.id)];
  return `| ${cells.map((cell) => cell.join(' · ')).join(' | ')} |\n`;
}
