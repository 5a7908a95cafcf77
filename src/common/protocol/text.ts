/** User-facing text in both interface languages. The two are always defined together, so they stay in sync. */
export interface Text {
  readonly en: string;
  readonly 'zh-cn': string;
}

export type Language = keyof Text;

/** Builds a {@link Text} from English and Simplified Chinese strings. */
export function text(en: string, zhCn: string): Text {
  return { en, 'zh-cn': zhCn };
}

/**
 * Returns the interface language for a VS Code or POSIX locale, such as 'zh-cn', 'zh_CN.UTF-8' or 'de': Chinese for any
 * zh locale, and English otherwise.
 */
export function languageOf(locale: string | undefined): Language {
  return locale?.toLowerCase().startsWith('zh') ? 'zh-cn' : 'en';
}

/** Formats a count with the singular or plural form of an English noun, such as '1 row' or '2 rows'. */
export function counted(count: number, noun: string, plural = `${noun}s`): string {
  return `${count} ${count === 1 ? noun : plural}`;
}
