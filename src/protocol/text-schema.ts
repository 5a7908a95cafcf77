/** Separate from text.ts, so that activation does not load valibot. */
import * as v from 'valibot';

export const bilingual = v.object({ en: v.string(), 'zh-cn': v.string() });
