/** The schema of a `Text`. It has its own file so that text.ts does not depend on valibot. */
import * as v from 'valibot';
import { type Text, text } from '../text/text.ts';

export const bilingual = v.object({ en: v.string(), 'zh-cn': v.string() });

/** Attaches the description that editors and the manual show for a value. */
export function about<T>(en: string, zhCn: string): v.MetadataAction<T, { readonly about: Text }> {
  return v.metadata({ about: text(en, zhCn) });
}
