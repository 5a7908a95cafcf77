/** The panel's UI strings in English and Chinese. All other displayed text comes from labs and runs. */
import type { CommandBoundary, Fault } from '../../src/common/protocol/history.ts';
import type { Language } from '../../src/common/text/text.ts';
import { truncate } from '../model/format.ts';
import { type Localized, localize } from './localize.ts';
import { panelStrings } from './panel.ts';

export type Strings = Localized<typeof panelStrings>;
/** A metric that is charted for each client implementation. */
export type Figure = keyof Strings['comparison']['charts'];

const tables = { en: localize(panelStrings, 'en'), 'zh-cn': localize(panelStrings, 'zh-cn') };

/** Maximum number of characters shown for a statement. */
const maxStatementLength = 40;

/** Describes the crash point at which a client was stopped. */
export function stopLabel(t: Strings, { side, operation, service, words }: CommandBoundary): string {
  const command = operation.startsWith('call ') ? operation : words;
  return t.stoppedAt(side, truncate(command, maxStatementLength), service);
}

/** Adds the code of an injected server error, if any, to a fault's label. */
export function withErrorCode(label: string, { error }: Pick<Fault, 'error'>): string {
  return error ? `${label} ${error}` : label;
}

/**
 * Returns the label for a client pause that was not injected.
 * @param debugged the client being debugged
 */
export function pauseLabel(t: Strings, process: string, debugged: string | undefined): string {
  return process === debugged ? t.atBreakpoint : t.paused;
}

/** Returns the panel's text in a language. */
export function stringsOf(language: Language): Strings {
  return tables[language];
}
