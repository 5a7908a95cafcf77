/**
 * Writes the JSON Schema that editors use to complete and validate lab.json, one file per language.
 * Usage: `node scripts/generate/lab-schema.ts <folder>`
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { labJsonSchema } from '../../src/workspace-labs/json-schema.ts';

const folder = process.argv[2];
if (!folder) throw new Error('usage: node scripts/generate/lab-schema.ts <folder>');
for (const [language, name] of [
  ['en', 'lab.schema.json'],
  ['zh-cn', 'lab.schema.zh-cn.json'],
] as const) {
  await writeFile(join(folder, name), `${JSON.stringify(labJsonSchema(language), null, 2)}\n`);
}
