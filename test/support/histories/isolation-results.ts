/** Builds the table of results in the isolation lab's guides from histories. */
import { join } from 'node:path';
import { labsFolder } from '../../../src/common/platform/package-paths.ts';
import type { History } from '../../../src/common/protocol/history.ts';
import { type Language, text } from '../../../src/common/text/text.ts';
import { guideFile, readGuide } from '../../../src/course/guides/parse-guide.ts';
import { findAnomaly } from '../../../src/labs/isolation/anomalies.ts';
import { type Bank, banksOf } from '../../../src/labs/isolation/bank-history.ts';
import { isolation } from '../../../src/labs/isolation/lab.ts';
import { protectionOf } from '../../../src/labs/isolation/summary.ts';

const folder = join(labsFolder, isolation.id);
const levels = isolation.clients.filter(({ file }) => file !== isolation.exercise.solution);
const passes = { none: text('✓', '✓'), wait: text('✓ waits', '✓ 等待'), abort: text('✓ aborts', '✓ 中止') };

export const tableInGuide = /(?<=<!-- results -->\n).*(?=<!-- end of results -->)/s;
export const guidePath = (language: Language): string => join(folder, guideFile(language));

export async function resultsTable(
  language: Language,
  historyOf: (client: string, scene: string) => History | Promise<History>,
): Promise<string> {
  const header = [text('Scene', '场景'), text('Database', '数据库'), ...levels.map(({ title }) => title)];
  const rows = [header.map((cell) => cell[language]), header.map(() => '---')];
  for (const [scene, { title }] of (await readGuide(folder, language)).scenes) {
    const banks: Bank[] = [];
    for (const { id } of levels) banks.push(...banksOf((await historyOf(id, scene)).events));
    for (const [product, runs] of Map.groupBy(banks, (bank) => bank.product))
      rows.push([
        title,
        product,
        ...runs.map((bank) => (findAnomaly(bank) ? '✗' : passes[protectionOf(bank).kind][language])),
      ]);
  }
  return `\n${rows.map((row) => `| ${row.join(' | ')} |\n`).join('')}\n`;
}
