/** Writes what is known of the labs without running one, and lists them wherever they are listed: `node scripts/catalogue.ts <file>`. */

import { writeFile } from 'node:fs/promises';
import { catalogueOf } from '../src/engine/catalogue.ts';
import { labs } from '../src/labs/index.ts';
import { bringUpToDate, withPart } from './generated.ts';
import { listings } from './listings.ts';
import { operationsTable } from './operations.ts';

const file = process.argv[2];
if (!file) throw new Error('usage: node scripts/catalogue.ts <file>');
const catalogue = await catalogueOf(labs);
await writeFile(file, `${JSON.stringify(catalogue, null, 2)}\n`);
for (const [page, list] of Object.entries(listings)) bringUpToDate(page, (content) => list(content, catalogue));
bringUpToDate('docs/programs.md', (page) => withPart(page, 'operations', operationsTable(labs, 'en')));
bringUpToDate('docs/programs.zh-cn.md', (page) => withPart(page, 'operations', operationsTable(labs, 'zh-cn')));
