/** Every word of the panel that does not come with the lab or the run, in both languages. */
import type { CommandBoundary } from '../../src/protocol/history.ts';
import type { Language } from '../../src/protocol/text.ts';
import { truncate } from '../model/format.ts';
import { en } from './en.ts';
import { zhCn } from './zh-cn.ts';

export type Strings = typeof en;
export type StoryStrings = Strings['story'];
/** What is measured and drawn of each client's code. */
export type Figure = keyof Strings['comparison']['charts'];

/** So many characters of a statement are told. */
const told = 40;

/** Where a client was stopped between two of its commands. */
export function stopLabel(t: Strings, { side, operation, service, words }: CommandBoundary): string {
  const command = operation.startsWith('call ') ? operation : words;
  return t.stoppedAt(side, truncate(command, told), service);
}

/** What a pause of a client is called that no fault made. @param debugged the client that has a debugger */
export function pauseLabel(t: Strings, process: string, debugged: string | undefined): string {
  return process === debugged ? t.atBreakpoint : t.paused;
}

/** The panel's words in a language. */
export function stringsOf(language: Language): Strings {
  return language === 'zh-cn' ? zhCn : en;
}
