/** The versions of an incident's project that tests check: a fixture is a patch against the project as it is given. */
import { existsSync } from 'node:fs';
import { symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { root } from '../../../scripts/setup/project-paths.ts';
import { type Files, patched } from '../../../src/common/platform/files/patch-files.ts';
import { correctFiles, givenFiles, type Project, writeFiles } from '../../../src/course/incidents/project.ts';

export type Variant = 'given' | 'correct' | 'other-fix' | 'cheat' | 'first-fix';

const patchOf = ({ incident, language }: Omit<Project, 'folder'>, variant: Variant): string =>
  join(root, 'test/fixtures/incidents', incident.id, language, `${variant}.diff`);

/** Not every incident has an obvious first fix that is wrong. */
export function variantsOf(project: Omit<Project, 'folder'>): Variant[] {
  const wrong: Variant[] = existsSync(patchOf(project, 'first-fix')) ? ['first-fix'] : [];
  return ['given', 'correct', 'other-fix', 'cheat', ...wrong];
}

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
