/** Notices when the project or the service file no longer is what a session tested. */
import { statSync } from 'node:fs';
import { isAbsolute, relative, sep } from 'node:path';
import type * as vscode from 'vscode';
import type { App } from '../../break-my-service/setup/service-file/read.ts';
import { onSourceChange, unsavedText } from '../exercises/source-changes.ts';

/** Hidden folders, dependencies, build output, logs, histories, temporary files and other service files. */
const notSource =
  /^\.\.|(^|\/)(\.[^/]+|node_modules|venv|__pycache__|target|dist)\/|(\.(log|jsonl|tmp|sw.|app\.json)|~|package-lock\.json)$/;

/** A file that was deleted or has unsaved changes always counts as changed. */
export function hasChanged(path: string, since: number): boolean {
  const stats = statSync(path, { throwIfNoEntry: false });
  return !stats || unsavedText(path) !== undefined || (stats.isFile() && stats.ctimeMs > since);
}

export class TestedCode {
  /** Builds write to the project, so changes on disk count only after them. */
  #builtAt = Infinity;
  /** A search writes its proposals to the service file. */
  #endedAt = Infinity;
  readonly #stale = Promise.withResolvers<void>();
  #subscription: vscode.Disposable | undefined;

  constructor({ path: serviceFile, config }: App) {
    const roots = [config, ...Object.values(config.services)].map(({ root }) => root);
    this.#subscription = onSourceChange((path) => {
      const names = roots.map((root) => relative(root, path).replaceAll(sep, '/'));
      const isSource = names.some((name) => !isAbsolute(name) && !notSource.test(name));
      const since = path === serviceFile ? this.#endedAt : isSource ? this.#builtAt : undefined;
      // A build may also delete files.
      if (since === Infinity ? unsavedText(path) !== undefined : since && hasChanged(path, since)) this.markStale();
    });
  }

  get isStale(): boolean {
    return !this.#subscription;
  }

  onStale(listener: () => void): void {
    void this.#stale.promise.then(listener);
  }

  built(): void {
    this.#builtAt = Math.min(this.#builtAt, Date.now());
  }

  ended(): void {
    this.#endedAt = Date.now();
  }

  markStale(): void {
    this.#subscription?.dispose();
    this.#subscription = undefined;
    this.#stale.resolve();
  }
}
