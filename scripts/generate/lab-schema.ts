/**
 * Writes the JSON Schemas that editors use to complete and validate lab.json and service files, in each language.
 * Usage: `node scripts/generate/lab-schema.ts <folder>`
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { appJsonSchema, labJsonSchema } from './json-schemas.ts';

const folder = process.argv[2];
if (!folder) throw new Error('usage: node scripts/generate/lab-schema.ts <folder>');
for (const language of ['en', 'zh-cn'] as const) {
  const app = { ...appJsonSchema(language), allowComments: true, allowTrailingCommas: true };
  for (const [name, schema] of Object.entries({ lab: labJsonSchema(language), app })) {
    const file = `${name}.schema${language === 'en' ? '' : `.${language}`}.json`;
    await writeFile(join(folder, file), `${JSON.stringify(schema, null, 2)}\n`);
  }
}
