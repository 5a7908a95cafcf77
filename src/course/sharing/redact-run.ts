/**
 * Removes passwords and folder names from a run. The run may have been recorded on another machine or by an earlier
 * version of Distributed Lab.
 */
import { win32 } from 'node:path';
import type { History, HistoryEvent } from '../../common/protocol/history.ts';
import type { SharedFile, SharedRun } from '../../common/protocol/shared-run.ts';
import type { NextStep, StepState } from '../../common/protocol/step/step-state.ts';
import { urlsWithPasswords } from '../../common/redaction/credential-patterns.ts';
import { redactEvent } from '../../common/redaction/events.ts';
import { processRedactor, withRealPath } from '../../common/redaction/process-secrets.ts';
import { mapStrings, type Redactor } from '../../common/redaction/redactor.ts';
import { withoutNamedLiterals } from '../../common/redaction/unnamed-secrets.ts';
import { mapData, wordMasker } from '../../common/redaction/word-like-passwords.ts';
import { yieldingMap } from './yielding-map.ts';

export interface WholeRun {
  readonly history: History;
  readonly shared: SharedRun;
}

/** Returns the subset of `words` that can be masked without changing the run's verdict. */
export type MaskableWords = (words: string[]) => Promise<readonly string[]>;

/**
 * These limits prevent a malicious history file from causing excessive work. After the URL limits are reached, newly
 * found passwords are masked only where they appear inside a URL.
 */
const limits = { urls: 200, urlBytes: 16_384, paths: 100, pathBytes: 1024 };

/** Matches the directory portion of a file URL, or of a path in a Node or Python stack trace. */
const frameFolder =
  /file:\/\/[^\s"'`\\]{0,1024}\/|(?<=\bat |\(|File ")(?:[A-Z]:)?[\\/][^\n:"]{0,1024}[\\/](?=[^\\/\n:"]{1,255}(?::\d+:\d+|", line \d))/g;
const anyHome = /(?<![\w~.])(?:\/home\/|(?:[A-Za-z]:)?[\\/]{1,2}Users[\\/]{1,2})[^\\/\n"'`:]{1,128}(?=[\\/])/g;

/** Registers the passwords found in URLs with the redactor, because they may also appear on their own. */
async function learnPasswords(parts: readonly unknown[], redactor: Redactor): Promise<void> {
  const urls = new Set((await yieldingMap(parts, (part) => urlsWithPasswords(JSON.stringify(part)))).flat());
  let bytes = 0;
  for (const url of [...urls].slice(0, limits.urls)) {
    bytes += Buffer.byteLength(url);
    if (bytes <= limits.urlBytes) redactor.addAddress(url);
  }
}

function withoutFolders(text: string, field: string): string {
  if (['file', 'client'].includes(field) && win32.isAbsolute(text)) return win32.basename(text);
  // Remove folder paths only from message fields. Keys and values can contain ZooKeeper paths, which look like file
  // paths. Changing a ZooKeeper path could change the verdict.
  return ['text', 'error', 'en', 'zh-cn'].includes(field) ? text.replace(frameFolder, '').replace(anyHome, '~') : text;
}

/**
 * Masks passwords that look like ordinary words. When a run is recorded, such passwords are left unmasked in keys and
 * values.
 */
async function withoutWords(
  events: HistoryEvent[],
  redactor: Redactor,
  maskable: MaskableWords,
): Promise<HistoryEvent[]> {
  const found = new Set<string>();
  const collect = (text: string): string => {
    for (const word of redactor.wordsIn(text)) found.add(word);
    return text;
  };
  // Do not search the verdict for passwords. If a password matches only the verdict text, the match is just an ordinary
  // word in a sentence. Masking that word would let readers guess the password from context.
  await yieldingMap(
    events.filter(({ type }) => type !== 'verdict'),
    (event) => mapData(event, collect),
  );
  if (found.size === 0) return events;
  // If the checker is unavailable, mask all of the passwords to be safe. The page still shows the recorded verdict.
  const mask = wordMasker(await maskable([...found]).catch(() => [...found]));
  return yieldingMap(events, (event) => mapData(event, mask));
}

/** No checker reads a position, so passwords that look like words are always masked in its commands. */
function redactPosition(state: StepState, redactor: Redactor): StepState {
  const mask = <T>(data: T): T => mapStrings(data, (text) => redactor.output(text));
  const masked = <T extends Pick<NextStep, 'command' | 'resource'>>(one: T): T => ({
    ...one,
    ...(one.command && { command: { ...one.command, args: mask(one.command.args) } }),
    ...(one.resource && { resource: mask(one.resource) }),
  });
  const actors = state.actors.map((actor) => ({ ...actor, steps: actor.steps.map(masked) }));
  return redactor.json({ ...state, played: state.played.map(masked), actors }, ['id', 'file']);
}

/** Maps paths to base names. A service often has several files with the same name, so repeated names are numbered. */
function distinctNames(paths: readonly string[]): Map<string, string> {
  const groups = Map.groupBy(new Set(paths), (path) => win32.basename(path));
  return new Map(
    [...groups].flatMap(([base, same]) => {
      const { name, ext } = win32.parse(base);
      return same.map((path, i) => [path, i === 0 ? base : `${name} (${i + 1})${ext}`] as const);
    }),
  );
}

/** @param paths The run's files and folders. Each absolute path is replaced with its base name. */
export async function redactRun(
  { history, shared }: WholeRun,
  paths: readonly string[],
  maskable: MaskableWords = async (words) => words,
): Promise<WholeRun> {
  const own = paths
    .filter((path) => win32.isAbsolute(path) && Buffer.byteLength(path) <= limits.pathBytes)
    .slice(0, limits.paths);
  const redactor = processRedactor().withFolders(
    own.flatMap((path) => withRealPath({ path, label: win32.basename(path) })),
  );
  await learnPasswords([...shared.files, ...history.events, shared.step ?? {}], redactor);
  const names = distinctNames(own);
  const shorten = (text: string, field: string): string =>
    (field === 'file' && names.get(text)) || withoutFolders(text, field);
  const redacted = await yieldingMap(history.events, (event) => mapStrings(redactEvent(event, redactor), shorten));
  const step = shared.step && mapStrings(redactPosition(shared.step, redactor), shorten);
  const report = shared.report && mapStrings(redactor.json(shared.report, ['damage', 'result']), withoutFolders);
  const events = await withoutWords(redacted, redactor, maskable);
  const files = shared.files.map((one): SharedFile => {
    if (!win32.isAbsolute(one.file)) return one;
    const code = mapStrings(one.code, (source) => withoutNamedLiterals(redactor.output(source)));
    return { ...one, file: names.get(one.file) ?? win32.basename(one.file), code };
  });
  return {
    history: { header: mapStrings(history.header, withoutFolders), events },
    shared: { lab: redactor.json(shared.lab, ['id']), files, ...(step && { step }), ...(report && { report }) },
  };
}
