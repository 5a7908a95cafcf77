/**
 * The temporary copy of the project in which a search's programs run. It repeats the project's whole path, and links
 * everything beside it, so that `../shared` and the packages of a parent folder are still found.
 */
import { constants, existsSync, lstatSync, readlinkSync, realpathSync, type Stats } from 'node:fs';
import { copyFile, mkdir, rm, symlink, utimes } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, isAbsolute, join, resolve, sep } from 'node:path';
import { cacheFolder } from '../../../common/platform/files/cache-folder.ts';
import { mebibyte } from '../../../common/platform/files/size-limits.ts';
import { removeFolder, temporaryFolder } from '../../../common/platform/processes/owned-resources.ts';
import { notWritable } from '../../../common/text/errors.ts';
import { text } from '../../../common/text/text.ts';
import { AppFileError } from '../../setup/service-file/app-file-error.ts';
import type { App } from '../../setup/service-file/read.ts';
import { childrenOf, type Entry, isCache, planOf } from './project-plan.ts';

const limits = { entries: 100_000, gibibytes: 2 } as const;

/** An entry of the copy, and the file that has its content. */
type Saved = Entry & { readonly source: string };

const isWithin = (path: string, folder: string): boolean => `${path}${sep}`.startsWith(join(folder, sep));
const real = (path: string): string => (existsSync(path) ? realpathSync.native(path) : path);
const patternOf = (path: string): string => path.replace(/[^\w]/g, (one) => (one === sep ? '[\\\\/]' : `[\\${one}]`));

/** The copy keeps modification times, but not below a millisecond. */
function isSame(a: Stats | undefined, b: Stats | undefined): boolean {
  if (a?.isDirectory()) return b?.isDirectory() ?? false;
  return a !== undefined && a.mode === b?.mode && a.size === b.size && Math.abs(a.mtimeMs - b.mtimeMs) < 0.01;
}

export class ProjectCopy {
  /** The real folders that are copied. */
  readonly originals: readonly string[];
  /** The folders within them that are not the user's. */
  readonly exempt: readonly string[];
  /** Whether a run has changed a file other than a log, so that requests may share state through files. */
  hasChanged = false;
  readonly #app: App;
  readonly #folder: string;
  readonly #mirror: string;
  readonly #realPaths: RegExp;
  readonly #copiedPaths: RegExp;
  /** By real path. */
  #copied = new Map<string, Entry>();
  /** By path in the copy. */
  #saved: Map<string, Saved> | undefined;
  #scenario: Map<string, Saved> | undefined;

  static async open(app: App): Promise<ProjectCopy> {
    return new ProjectCopy(app, await temporaryFolder('project'));
  }

  private constructor(app: App, folder: string) {
    const roots = [app.config, ...Object.values(app.config.services)].map(({ root }) => resolve(root));
    const written = [...roots, ...(isWithin(app.root, app.home) ? [resolve(app.home)] : [])];
    const all = [...new Set(written.map(real))];
    this.originals = all.filter((one) => !all.some((other) => other !== one && isWithin(one, other)));
    this.exempt = [tmpdir(), cacheFolder()].map(real).filter((one) => this.originals.some((top) => isWithin(one, top)));
    this.#app = app;
    this.#folder = folder;
    this.#mirror = join(real(folder), 'files');
    const alternatives = [...new Set([...written, ...all])].map(patternOf).join('|');
    this.#realPaths = new RegExp(`(?<![\\w.-])(?:${alternatives})(?![\\w.-])`, 'g');
    this.#copiedPaths = new RegExp(`${patternOf(this.#mirror)}${sep === '/' ? '()' : '[\\\\/](\\w)'}`, 'g');
  }

  /** Replaces the project's paths in an argument or a variable. */
  toCopy(value: string): string {
    return value.replace(this.#realPaths, (path) => this.#pathOf(real(path)));
  }

  /** Replaces the copy's paths in a source position or a program's output. */
  toReal(value: string): string {
    return value.replace(this.#copiedPaths, (_, drive: string) => drive && `${drive}:`);
  }

  /**
   * Copies what is new in the project, such as the output of a build.
   * @throws AppFileError if the project is too large, or HumanError 'not-writable'.
   */
  async update(): Promise<void> {
    const plan = new Map<string, Entry>();
    let bytes = 0;
    for (const [path, entry] of this.#entries()) {
      bytes += entry.stats.isFile() && !entry.link ? entry.stats.size : 0;
      if (plan.set(path, entry).size > limits.entries || bytes > limits.gibibytes * 1024 * mebibyte)
        throw this.#tooLarge(path);
    }
    const isCurrent = (path: string): boolean => {
      const [old, now] = [this.#copied.get(path), plan.get(path)];
      return isSame(old?.stats, now?.stats) && old?.link === now?.link;
    };
    for (const path of this.#copied.keys()) if (!isCurrent(path)) await remove(this.#pathOf(path));
    const added = [...plan].filter(([path]) => !isCurrent(path));
    await create(
      added.map(([source, { stats, link }]) => {
        // A link of the user's own that leads into the project must lead into the copy.
        const target = link && link !== source && isAbsolute(link) ? this.toCopy(link) : link;
        return [this.#pathOf(source), { stats, source, ...(target && { link: target }) }];
      }),
    ).catch((cause: unknown) => Promise.reject(notWritable(this.#folder, cause)));
    this.#copied = plan;
  }

  /** Saves the files that every later run starts with. */
  async save(): Promise<void> {
    this.#saved = await this.#snapshot('base');
  }

  async saveScenario(): Promise<boolean> {
    this.#scenario = await this.#snapshot('scenario');
    return true;
  }

  dropScenario(): void {
    this.#scenario = undefined;
  }

  /** Only the files that differ from the project need a second copy. */
  async #snapshot(name: string): Promise<Map<string, Saved>> {
    const saved = new Map<string, Saved>();
    for (const [path, stats] of this.#scan()) {
      const original = this.toReal(path);
      const isCopy = !stats.isFile() || isSame(stats, this.#copied.get(original)?.stats);
      const source = isCopy ? original : join(this.#folder, `${name}-${saved.size}`);
      if (!isCopy) await copyFile(path, source, constants.COPYFILE_FICLONE).catch(ignoreMissing);
      saved.set(path, { stats, source, ...(stats.isSymbolicLink() && { link: readlinkSync(path) }) });
    }
    return saved;
  }

  async restore(): Promise<void> {
    const saved = this.#scenario ?? this.#saved;
    if (!saved) return;
    const current = this.#scan();
    const changed = [
      ...[...saved].flatMap(([path, { stats }]) => (isSame(stats, current.get(path)) ? [] : path)),
      ...[...current.keys()].filter((path) => !saved.has(path)),
    ];
    this.hasChanged ||= changed.some((path) => !path.endsWith('.log'));
    // A file is overwritten in place, because a process may have it open.
    for (const path of changed) {
      const { stats } = saved.get(path) ?? {};
      if (!stats?.isFile() || stats.mode !== current.get(path)?.mode) await remove(path);
    }
    const entries = changed.flatMap((path) => (saved.has(path) ? [[path, saved.get(path) as Saved] as const] : []));
    await create(entries);
    for (const [path, entry] of entries)
      saved.set(path, { ...entry, stats: lstatSync(path, { throwIfNoEntry: false }) ?? entry.stats });
  }

  close(): Promise<void> {
    return removeFolder(this.#folder);
  }

  #pathOf(path: string): string {
    return join(this.#mirror, sep === '/' ? path : path.replace(':', ''));
  }

  *#entries(): Generator<[string, Entry]> {
    const ancestors = new Set<string>();
    for (const top of this.originals)
      for (let path = top; path !== dirname(path); path = dirname(path)) ancestors.add(dirname(path));
    const linked = [real(this.#folder), ...this.exempt, ...this.#app.config.readOnly.map(real)];
    for (const folder of ancestors) {
      const stats = lstatSync(folder);
      yield [folder, { stats }];
      for (const path of childrenOf(folder))
        if (!ancestors.has(path) && !this.originals.includes(path)) yield [path, { stats, link: path }];
    }
    for (const top of this.originals)
      yield* planOf(
        top,
        linked.filter((path) => path !== top),
      );
  }

  /** Returns the entries of the copy, parents first. Sockets and pipes belong to running processes. */
  #scan(folder: string = this.#mirror, found = new Map<string, Stats>()): Map<string, Stats> {
    for (const path of childrenOf(folder)) {
      const stats = isCache(path) ? undefined : lstatSync(path, { throwIfNoEntry: false });
      if (stats && !stats.isSocket() && !stats.isFIFO()) found.set(path, stats);
      if (stats?.isDirectory()) this.#scan(path, found);
    }
    return found;
  }

  #tooLarge(path: string): AppFileError {
    const { entries, gibibytes } = limits;
    return new AppFileError(
      this.#app,
      ['root'],
      text(
        `the project is too large to copy: it passes ${entries} files or ${gibibytes} GiB at ${path}`,
        `项目太大，无法复制：到 ${path} 时已超过 ${entries} 个文件或 ${gibibytes} GiB`,
      ),
      text(
        'List the large folders that the service does not change in "readOnly", or move the service file into the folder of the service.',
        '请把服务不会改动的大文件夹写入 "readOnly"，或把服务文件移到服务所在的文件夹。',
      ),
    );
  }
}

/** A file can vanish, be unreadable or, on Windows, be open. */
function ignoreMissing(error: NodeJS.ErrnoException): void {
  if (!['ENOENT', 'EACCES', 'EPERM', 'EBUSY', 'EEXIST'].includes(error.code ?? '')) throw error;
}

const remove = (path: string): Promise<void> => rm(path, { recursive: true, force: true }).catch(ignoreMissing);

async function create(entries: readonly (readonly [string, Saved])[]): Promise<void> {
  const isFolder = ({ stats, link }: Entry): boolean => stats.isDirectory() && !link;
  for (const [path, entry] of entries) if (isFolder(entry)) await mkdir(path, { recursive: true });
  const copy = async (path: string, { source, stats }: Saved): Promise<void> => {
    await copyFile(source, path, constants.COPYFILE_FICLONE);
    await utimes(path, stats.atimeMs / 1000, stats.mtimeMs / 1000);
  };
  const place = (path: string, entry: Saved): Promise<void> => {
    if (!entry.link) return copy(path, entry);
    // Without privileges, Windows can link only folders.
    const isFile = sep !== '/' && lstatSync(entry.source, { throwIfNoEntry: false })?.isFile();
    return isFile ? copy(path, entry) : symlink(entry.link, path, 'junction');
  };
  await Promise.all(entries.map(([path, entry]) => isFolder(entry) || place(path, entry).catch(ignoreMissing)));
}
