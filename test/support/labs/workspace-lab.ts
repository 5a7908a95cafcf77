/** The workspace lab fixture, and helpers that derive other labs from it. */
import { cp, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { LabFile } from '../../../src/course/workspace-labs/schema.ts';

/** A workspace with one lab, 'order-lock', which defines the `redis-lock` scenes in JSON. */
export const fixtureWorkspace = join(import.meta.dirname, '../../fixtures/workspace-lab');
const fixtureFolder = join(fixtureWorkspace, '.distributed-lab', 'order-lock');

/** Returns a fresh copy of the fixture's lab.json, which the caller may modify. */
export async function fixtureFile(): Promise<LabFile> {
  return JSON.parse(await readFile(join(fixtureFolder, 'lab.json'), 'utf8')) as LabFile;
}

/** Returns the fixture's lab with only the given scene. */
export async function fixtureWith(scene: string): Promise<LabFile> {
  const lab = await fixtureFile();
  return { ...lab, scenes: lab.scenes.filter(({ id }) => id === scene) };
}

/** Writes a lab with the fixture's clients and matching guides, and returns its folder. */
export async function writeLab(workspace: string, id: string, lab: LabFile | string): Promise<string> {
  const folder = join(workspace, '.distributed-lab', id);
  await mkdir(folder, { recursive: true });
  await cp(fixtureFolder, folder, { recursive: true });
  if (typeof lab === 'string') {
    await writeFile(join(folder, 'lab.json'), lab);
    return folder;
  }
  await writeFile(join(folder, 'lab.json'), JSON.stringify(lab, null, 2));
  const scenes = lab.scenes.map((scene) => `## ${scene.id} {#${scene.id}}\n\nLook.\n`).join('\n');
  const guide = `# ${id}\n\nA lab.\n\n${scenes}\n## Your turn {#exercise}\n\nWrite.\n\n### A hint\n\nThink.\n`;
  for (const name of ['guide.md', 'guide.zh-cn.md']) await writeFile(join(folder, name), guide);
  return folder;
}
