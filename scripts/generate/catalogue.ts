/**
 * Writes the labs' static metadata to a file and updates every generated list of labs.
 * Usage: `node scripts/generate/catalogue.ts <file>`
 */

import { writeFile } from 'node:fs/promises';
import { catalogueOf } from '../../src/course/catalogue.ts';
import { labs } from '../../src/labs/index.ts';
import { replaceSection, updateFile } from './generated-sections.ts';
import { listings } from './lab-listings.ts';
import { operationsTable } from './operations-table.ts';

const file = process.argv[2];
if (!file) throw new Error('usage: node scripts/generate/catalogue.ts <file>');
const catalogue = await catalogueOf(labs);
await writeFile(file, `${JSON.stringify(catalogue, null, 2)}\n`);
for (const [page, list] of Object.entries(listings)) updateFile(page, (content) => list(content, catalogue));
updateFile('docs/programs.md', (page) => replaceSection(page, 'operations', operationsTable(labs, 'en')));
updateFile('docs/programs.zh-cn.md', (page) => replaceSection(page, 'operations', operationsTable(labs, 'zh-cn')));
