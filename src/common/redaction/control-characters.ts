/** Escapes untrusted text so that it cannot send control sequences to a terminal. */

/** Escapes control characters, line separators and bidirectional overrides. The escapes are also valid in JSON strings. */
export function printable(raw: string): string {
  return raw.replace(
    /[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

/** Like {@link printable}, but keeps line breaks and tabs. */
export function printableLines(raw: string): string {
  return raw.replaceAll('\r\n', '\n').replace(/[^\n\t]+/g, printable);
}
