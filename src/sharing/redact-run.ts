/** Removes passwords and folder names from a run. Its history may come from an earlier version or another machine. */
import { win32 } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { History, HistoryEvent } from '../protocol/history.ts';
import type { SharedFile, SharedRun } from '../protocol/shared-run.ts';
import { urlsWithPasswords } from '../redaction/credentials.ts';
import { redactEvent } from '../redaction/events.ts';
import { mapStrings, type Redactor } from '../redaction/redactor.ts';
import { processRedactor, withRealPath } from '../redaction/secrets.ts';

export interface WholeRun {
  readonly history: History;
  readonly shared: SharedRun;
}

/** These bound the work that a crafted history can cause. URLs beyond the limit are still masked in place. */
const limits = { urls: 200, paths: 100, pathLength: 1024 };

/** The folders of file URLs, and of paths in Node and Python stack frames. */
const frameFolder =
  /file:\/\/[^\s"'`\\]{0,1024}\/|(?<=\bat |\(|File ")(?:[A-Z]:)?[\\/][^\n:"]{0,1024}[\\/](?=[^\\/\n:"]{1,255}(?::\d+:\d+|", line \d))/g;
const anyHome = /(?<![\w~.])(?:\/home\/|(?:[A-Za-z]:)?[\\/]{1,2}Users[\\/]{1,2})[^\\/\n"'`:]{1,128}(?=[\\/])/g;

/** A password that appears in a URL may also appear alone. */
async function learnPasswords(parts: readonly unknown[], redactor: Redactor): Promise<void> {
  const urls = new Set<string>();
  for (const [i, part] of parts.entries()) {
    if (i % 1000 === 0) await nextTurn();
    for (const url of urlsWithPasswords(JSON.stringify(part))) urls.add(url);
  }
  for (const url of [...urls].slice(0, limits.urls)) redactor.addAddress(url);
}

function withoutFolders(text: string, field: string): string {
  if (['file', 'client'].includes(field) && win32.isAbsolute(text)) return win32.basename(text);
  // In keys and values, similar text may be a ZooKeeper path that the verdict depends on.
  return ['text', 'error', 'en', 'zh-cn'].includes(field) ? text.replace(frameFolder, '').replace(anyHome, '~') : text;
}

/** @param paths the files and folders of the run; absolute ones are reduced to their names */
export async function redactRun({ history, shared }: WholeRun, paths: readonly string[]): Promise<WholeRun> {
  const own = paths.filter((path) => win32.isAbsolute(path) && path.length <= limits.pathLength).slice(0, limits.paths);
  const redactor = processRedactor().withFolders(
    own.flatMap((path) => withRealPath({ path, label: win32.basename(path) })),
  );
  await learnPasswords([...shared.files, ...history.events], redactor);
  const events: HistoryEvent[] = [];
  for (const [i, event] of history.events.entries()) {
    // This runs in the extension host.
    if (i % 250 === 0) await nextTurn();
    events.push(mapStrings(redactEvent(event, redactor), withoutFolders));
  }
  const files = shared.files.map(({ file, code, isNewer }): SharedFile => {
    if (!win32.isAbsolute(file)) return { file, code, isNewer };
    return { file: win32.basename(file), code: mapStrings(code, (source) => redactor.output(source)), isNewer };
  });
  return {
    history: { header: mapStrings(history.header, withoutFolders), events },
    shared: { lab: redactor.json(shared.lab, ['id']), files },
  };
}
