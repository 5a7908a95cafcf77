/** An incident's project: the correct base project with the incident's change. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { mkdir, rename, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { diffArrays } from 'diff';
import { createAtomically } from '../../common/platform/files/create-atomically.ts';
import { type Files, patched } from '../../common/platform/files/patch-files.ts';
import { notWritable } from '../../common/text/errors.ts';
import type { Language } from '../../common/text/text.ts';
import { exerciseFolder } from '../../common/workspace/exercise-paths.ts';
import { commentsIn } from '../exercises/comment-language.ts';
import { isSampleSource } from '../exercises/sample-files.ts';
import { checkInside } from '../exercises/workspace-boundary.ts';
import { rangeOf } from '../lessons/line-range.ts';
import { type Incident, type IncidentLanguage, incidentLanguages, readJson } from './incident.ts';

export interface Project {
  readonly incident: Incident;
  readonly language: IncidentLanguage;
  readonly folder: string;
}

export const ticketFile = 'TICKET.md';

function* filesIn(folder: string, prefix = ''): Generator<[string, string]> {
  for (const name of readdirSync(folder).filter(isSampleSource)) {
    const path = join(folder, name);
    if (statSync(path).isDirectory()) yield* filesIn(path, `${prefix}${name}/`);
    else yield [prefix + name, readFileSync(path, 'utf8')];
  }
}

/** Omits the files and lines of other incidents' features, because their correct code would give those fixes away. */
export function correctFiles({ incident: { home, features }, language }: Omit<Project, 'folder'>): Files {
  const patterns = Object.entries(readJson<Record<string, string>>(home, 'features.json'));
  const others = patterns.flatMap(([name, pattern]) => (features.includes(name) ? [] : new RegExp(pattern)));
  const isOwn = (line: string): boolean => !others.some((pattern) => pattern.test(line));
  const ownLines = (source: string): string =>
    source
      .split('\n')
      .filter(isOwn)
      .join('\n')
      .replace(/\n{3,}/g, '\n\n');
  const files = [...filesIn(join(home, 'shared')), ...filesIn(join(home, language))].filter(([path]) => isOwn(path));
  return new Map(files.map(([path, source]) => [path, path.endsWith('.sql') ? source : ownLines(source)]));
}

export function givenFiles(project: Omit<Project, 'folder'>): Files {
  const { incident, language } = project;
  return patched(correctFiles(project), join(incident.home, incident.id, `${language}.diff`));
}

export async function writeFiles(folder: string, files: Files, comments: Language): Promise<void> {
  for (const [path, content] of files) {
    await mkdir(dirname(join(folder, path)), { recursive: true });
    await writeFile(join(folder, path), commentsIn(content, comments, path));
  }
}

/** Returns the project's place in a workspace, which may be the workspace itself. It need not exist. */
export function projectIn(workspace: string, incident: Incident, language: IncidentLanguage): Project {
  const name = `${incident.id}-${language}`;
  return { incident, language, folder: basename(workspace) === name ? workspace : join(workspace, name) };
}

export function existingProjects(workspace: string, incident: Incident): Project[] {
  return incidentLanguages.map((one) => projectIn(workspace, incident, one)).filter(({ folder }) => existsSync(folder));
}

/**
 * Returns false, and changes nothing, if the folder exists.
 * @throws HumanError 'not-writable'
 */
export async function createProject(project: Project, language: Language): Promise<boolean> {
  const { incident, folder } = project;
  if (existsSync(folder)) return false;
  const ticket = [`# ${incident.title[language]}`, ...incident.ticket.map((paragraph) => paragraph[language])];
  const files = new Map(givenFiles(project)).set(ticketFile, `${ticket.join('\n\n')}\n`);
  files.set('.gitignore', 'node_modules/\ntarget/\n');
  const fill = (staging: string): Promise<void> => writeFiles(staging, files, language);
  await createAtomically(folder, fill, 0o777).catch((error) => Promise.reject(notWritable(folder, error)));
  return true;
}

/**
 * Moves a project into the workspace's exercise folder, and returns its new path.
 * @throws HumanError 'not-writable' or 'outside-workspace'
 */
export async function setAside(workspace: string, { folder }: Project): Promise<string> {
  const pathOf = (n: number): string => join(exerciseFolder(workspace), 'incidents', `${basename(folder)}-${n}`);
  let n = 1;
  while (existsSync(pathOf(n))) n++;
  await checkInside(workspace, pathOf(n));
  await mkdir(dirname(pathOf(n)), { recursive: true })
    .then(() => rename(folder, pathOf(n)))
    .catch((error) => Promise.reject(notWritable(folder, error)));
  return pathOf(n);
}

/** Returns the numbers of the faulty lines in a file that the learner may have edited since, and of their replacements. */
export function faultyLines(project: Omit<Project, 'folder'>, path: string, current: string): number[] {
  const given = givenFiles(project).get(path) ?? '';
  const ranges = (project.incident.cause[project.language][path] ?? []).map((parts) => rangeOf(given, parts, path));
  const linesOf = (source: string): string[] => source.split('\n').map((line) => line.trim());
  const found: number[] = [];
  let [before, after] = [0, 0];
  let replacesFault = false;
  for (const { added, removed, value } of diffArrays(linesOf(given), linesOf(current))) {
    if (!added) replacesFault = false;
    for (const _ of value) {
      if (!added) before++;
      if (!removed) after++;
      const isFaulty: boolean = added
        ? replacesFault
        : ranges.some(([first, last]) => before >= first && before <= last);
      if (removed) replacesFault ||= isFaulty;
      else if (isFaulty) found.push(after);
    }
  }
  return found;
}
