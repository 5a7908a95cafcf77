/** The schema of a `Text`. It has its own file so that text.ts does not depend on valibot. */
import * as v from 'valibot';

export const bilingual = v.object({ en: v.string(), 'zh-cn': v.string() });
