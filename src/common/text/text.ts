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

export type Part = Text | string | false | undefined;

/** Joins the parts that are not empty. A string is the same in both languages. */
export function joinTexts(parts: readonly Part[], en: string, zhCn = en): Text {
  const inLanguage = (language: Language): string[] =>
    parts.flatMap((part) => (typeof part === 'object' ? part[language] : part) || []);
  return text(inLanguage('en').join(en), inLanguage('zh-cn').join(zhCn));
}

export const joinSentences = (sentences: readonly Part[]): Text => joinTexts(sentences, ' ', '');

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
