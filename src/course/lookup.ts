/** Looks up labs, scenes and clients by ID, and defines the errors for unknown IDs. */

import { existsSync, readFileSync } from 'node:fs';
import { basename, isAbsolute, resolve } from 'node:path';
import { libraryIn } from '../common/course/library-list.ts';
import { labsFolder } from '../common/platform/package-paths.ts';
import { fixClient, mine, reviewPrefix } from '../common/protocol/client-ids.ts';
import { HumanError } from '../common/text/errors.ts';
import { text } from '../common/text/text.ts';
import type { Lab, Scene } from './lab.ts';

/** A client implementation and its source file. */
export interface Code {
  /** The client ID, such as 'naive' or 'mine'. */
  readonly id: string;
  /** Absolute path. */
  readonly file: string;
  /** The learner's source file. It differs from `file` if the code is compiled or started by a launcher. */
  readonly source?: string | undefined;
}

/** @throws HumanError 'unknown-scene' */
export function findScene(lab: Lab, id: string): Scene {
  return findById('scene', lab.scenes, id);
}

interface ClientFiles {
  readonly id: string;
  readonly file: string;
  /** The client's ports have this path, with their own extensions. */
  readonly ported: string;
}

/**
 * Finds one of a lab's clients, the code of one of its reviews, or the result of one of its lesson's patches.
 * @throws HumanError 'unknown-client'
 */
export function findClient(lab: Lab, id: string): ClientFiles {
  const scene = fixedScene(lab, id);
  if (scene) {
    const { file, ported } = findClient(lab, lessonClient(lab, scene));
    const folder = `${lab.id}-${id}`;
    return { id, file: `${folder}/${basename(file)}`, ported: `${folder}/${basename(ported)}` };
  }
  const file = isReview(lab, id) ? `${lab.id}/${id}.ts` : findById('client', lab.clients, id).file;
  return { id, file, ported: id === lab.starter ? lab.exercise.file : file };
}

/** Returns the ID of the client with which a built-in lab's lesson runs a scene. */
export function lessonClient(lab: Lab, scene: string): string {
  return JSON.parse(readFileSync(resolve(labsFolder, lab.id, 'lesson.json'), 'utf8')).scenes[scene].client;
}

/** If the client is the result of a patch, returns the ID of the scene that the patch fixes. */
export function fixedScene(lab: Lab, client: string): string | undefined {
  const scene = lab.folder === undefined ? lab.scenes.find(({ id }) => fixClient(id) === client)?.id : undefined;
  return scene && existsSync(resolve(labsFolder, lab.id, 'fixes', `${scene}.diff`)) ? scene : undefined;
}

export function isReview(lab: Pick<Lab, 'id' | 'folder'>, client: string): boolean {
  const isName = lab.folder === undefined && client.startsWith(reviewPrefix) && /^[\w-]+$/.test(client);
  return isName && existsSync(resolve(labsFolder, lab.id, `${client}.ts`));
}

/** @throws HumanError 'unknown-lab', 'unknown-scene' or 'unknown-client' */
export function findById<T extends { id: string }>(what: keyof typeof chinese, all: readonly T[], id: string): T {
  const found = all.find((known) => known.id === id);
  if (found) return found;
  throw unknownId(what, id, all.map(idOf));
}

/**
 * Returns the code that a client runs.
 * @param own the learner's file for the client 'mine', or the built program for a library client or a port
 * @throws HumanError 'unknown-client' or 'no-file'
 */
export function codeOf(lab: Lab, client: string, own: string | undefined, source?: string): Code {
  const isPort = own !== source;
  if (client !== mine && !isPort && !libraryIn(lab.id, client))
    return { id: client, file: resolve(labsFolder, findClient(lab, client).file) };
  if (own && isAbsolute(own)) return { id: client, file: own, source };
  throw new HumanError(
    'no-file',
    text('You have no exercise file to run yet.', '还没有可以运行的练习文件。'),
    text('Open the exercise first.', '请先打开练习。'),
  );
}

const chinese = { lab: '实验', scene: '场景', client: '客户端', challenge: '挑战' } as const;

export function idOf({ id }: { readonly id: string }): string {
  return id;
}

export function unknownId(what: keyof typeof chinese, id: string, known: readonly string[]): HumanError {
  const ids = known.join(', ');
  return new HumanError(
    `unknown-${what}`,
    text(`There is no ${what} '${id}'.`, `没有名为 '${id}' 的${chinese[what]}。`),
    text(`Available ${what}s: ${ids}.`, `可选：${ids}。`),
  );
}

export function noLab(): HumanError {
  return new HumanError(
    'no-lab',
    text('No lab is open.', '还没有打开实验。'),
    text('Start a lab first.', '请先开始一个实验。'),
  );
}

export function notReady(): HumanError {
  return new HumanError(
    'not-ready',
    text("This lab's servers are not running.", '这个实验的服务器没有在运行。'),
    text('Start the lab again.', '请重新开始实验。'),
  );
}

export function noSearch(lab: string): HumanError {
  return new HumanError(
    'no-search',
    text(`The lab ${lab} does not support the fault search.`, `实验 ${lab} 不支持故障搜索。`),
    text('Run its scenes instead.', '请改为运行它的场景。'),
  );
}
