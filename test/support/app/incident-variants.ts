/** The versions of an incident's project that tests check: a fixture is a patch against the project as it is given. */
import { existsSync, readdirSync } from 'node:fs';
import { symlink } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { root } from '../../../scripts/setup/project-paths.ts';
import { type Files, patched } from '../../../src/common/platform/files/patch-files.ts';
import { correctFiles, givenFiles, type Project, writeFiles } from '../../../src/course/incidents/project.ts';

/** 'given', 'correct' or the name of a fixture. */
export type Variant = string;

const folderOf = ({ incident, language }: Omit<Project, 'folder'>): string =>
  join(root, 'test/fixtures/incidents', incident.id, language);
const patchOf = (project: Omit<Project, 'folder'>, variant: Variant): string =>
  join(folderOf(project), `${variant}.diff`);

export const variantsOf = (project: Omit<Project, 'folder'>): Variant[] => [
  'given',
  'correct',
  ...readdirSync(folderOf(project)).map((name) => basename(name, '.diff')),
];

/** Any other variant must fail. */
export const isFix = (variant: Variant): boolean => variant === 'correct' || variant.startsWith('other-fix');

export function filesOf(project: Omit<Project, 'folder'>, variant: Variant): Files {
  if (variant === 'correct') return correctFiles(project);
  return variant === 'given' ? givenFiles(project) : patched(givenFiles(project), patchOf(project, variant));
}

/** A JavaScript project uses this checkout's packages instead of installing its own. */
export async function writeVariant(project: Project, variant: Variant): Promise<void> {
  await writeFiles(project.folder, filesOf(project, variant), 'en');
  const packages = join(project.folder, 'node_modules');
  if (project.language === 'javascript' && !existsSync(packages))
    await symlink(join(root, 'node_modules'), packages, 'junction');
}
