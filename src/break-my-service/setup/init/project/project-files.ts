/** Lists and reads the files of the user's project, within limits that keep a large repository fast. */
import { type Dirent, existsSync, readdirSync, statSync } from 'node:fs';
import { join, posix, resolve } from 'node:path';
import { readUserFileSync } from '../../../../common/platform/files/size-limits.ts';
import { decodeSource } from '../../../../common/platform/files/text-encoding.ts';
import { valueAt } from '../../service-file/syntax.ts';

const limits = { files: 30_000, folders: 5000, sourceCharacters: 2 ** 25 } as const;
/** Dependencies, build output and tests say nothing about how the service is configured. */
const skippedFolder = /^(?:\..*|node_modules|vendor|venv|site-packages|target|build|__\w+__|tests?|spec|e2e)$/;
const javaPackage = /src\/main\/(?:java|kotlin)\//;
const assetFile = /(?:^|\/)(?:static|public|assets|webapp|resources|dist|docs?)\//;
const otherFile = /(?:^|[._-])(?:tests?|spec|conftest|jest|vitest|playwright|compose|lock)[._-]/;
/** These files often deploy or back up the service, and are not part of it. */
const toolFile = /\.sh$|Makefile$|(?:^|\/)(?:scripts|tools|examples|deploy|docker)\//;

const withoutComments = (source: string): string => source.replace(/^[ \t]*(?:#|\/\/|\/?\*).*/gm, '');

/** An XML, TOML or YAML file. It has no tree if it could not be read. */
export interface Manifest {
  readonly tree?: unknown;
  /** The line of the first syntax error. */
  readonly line?: number | undefined;
}

export class ProjectFiles {
  /** Relative to the root, with '/' as the separator. Shallow files come first. */
  readonly paths: string[] = [];
  /** The text of the commands that will run, and of the package scripts that they name. */
  readonly commands: string;
  readonly root: string;
  readonly manifests = new Map<string, Manifest>();
  readonly #code = new Map<string, string>();
  readonly #folders = new Map<string, ProjectFiles>([['.', this]]);
  #size = 0;

  constructor(root: string, commands: readonly string[]) {
    this.root = root;
    this.commands = commands.flatMap((command) => [command, this.#scriptOf(command)]).join('\n');
    const folders = [''];
    for (const folder of folders) {
      for (const entry of this.#entriesOf(folder)) {
        const path = posix.join(folder, entry.name);
        if (!entry.isDirectory()) this.paths.push(path);
        else if ((!skippedFolder.test(entry.name) || javaPackage.test(path)) && folders.length < limits.folders)
          folders.push(path);
      }
      if (this.paths.length > limits.files) break;
    }
  }

  /** Returns '' for anything but a readable, regular file. Reading a named pipe could block forever. */
  read(path: string): string {
    try {
      const file = resolve(this.root, path);
      return statSync(file).isFile() ? decodeSource(readUserFileSync(file)) : '';
    } catch {
      return '';
    }
  }

  has(path: string): boolean {
    return existsSync(resolve(this.root, path));
  }

  /** Returns the text of the files, in which lines that are comments are blank. */
  code(...paths: readonly string[]): string {
    for (const path of paths.filter((one) => !this.#code.has(one))) {
      const code = this.#size > limits.sourceCharacters * 4 ? '' : withoutComments(this.read(path));
      this.#size += code.length;
      this.#code.set(path, code);
    }
    return paths.flatMap((path) => this.#code.get(path) || []).join('\n');
  }

  within(folder: string): ProjectFiles {
    const files = this.#folders.get(folder) ?? new ProjectFiles(join(this.root, folder), []);
    this.#folders.set(folder, files);
    return files;
  }

  /** Returns the folders that have a file with a matching name. The root is '.'. */
  foldersWith(name: RegExp): string[] {
    return [
      ...new Set(
        this.paths.filter((path) => name.test(posix.basename(path)) && !assetFile.test(path)).map(posix.dirname),
      ),
    ];
  }

  /** Returns the matching paths, except tests, tools, assets and subfolders that have their own manifest. */
  sourcesOf(pattern: RegExp, manifest: RegExp): string[] {
    const nested = this.foldersWith(manifest);
    return this.paths.filter(
      (path) =>
        pattern.test(path) &&
        !(otherFile.test(posix.basename(path)) || toolFile.test(path) || assetFile.test(path)) &&
        !nested.some((folder) => path.startsWith(`${folder}/`)),
    );
  }

  #scriptOf(command: string): string {
    const script = /\b(?:npm|pnpm|yarn|bun)(?: run)? ([\w:-]+)/.exec(command)?.[1];
    try {
      return script ? String(valueAt(JSON.parse(this.read('package.json')), `$.scripts.${script}`) ?? '') : '';
    } catch {
      return '';
    }
  }

  #entriesOf(folder: string): Dirent[] {
    try {
      return readdirSync(join(this.root, folder), { withFileTypes: true });
    } catch {
      return [];
    }
  }
}

/** Returns whether `text` contains a path or a name that is not part of a longer one. */
export function mentions(text: string, name: string): boolean {
  return new RegExp(`(?<![\\w-])${name.replace(/[^\w]/g, '\\$&')}(?![\\w-]|\\.\\w)`, 'i').test(text);
}
