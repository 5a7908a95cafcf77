/** A run as one HTML file that opens anywhere, without a network and without us. */

import { createHash } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { historyElement, jsonInPage } from '../history/page.ts';
import { type LabInfo, mine } from '../protocol/catalogue.ts';
import { codeChoices } from '../protocol/choices.ts';
import { HumanError } from '../protocol/errors.ts';
import type { History } from '../protocol/history.ts';
import { type SharedRun, sharedIds } from '../protocol/shared-run.ts';
import { type Language, text } from '../protocol/text.ts';
import { filesNamed, readFiles, type Shelves, withoutFolders } from './files.ts';
import { inHtml } from './html.ts';

/** What stands before the {@link SharedRun} in a page. */
export const beginOfRun = `<script type="application/json" id="${sharedIds.run}">`;

export interface Sharing extends Shelves {
  readonly lab: LabInfo;
  /** The learner's file, where the run was of that. */
  readonly mine?: string | undefined;
  /** The folder with the script and the sheet of the page. */
  readonly assets: string;
  /** Of the page's title. */
  readonly language: Language;
}

/**
 * Writes a run to a page.
 * @param page its path; one that is there is replaced
 * @throws HumanError 'page-unwritable'
 */
export async function sharePage(history: History, page: string, sharing: Sharing): Promise<void> {
  const { assets, language } = sharing;
  const [script, style] = await Promise.all(
    ['shared.js', 'shared.css'].map((name) => readFile(join(assets, name), 'utf8')),
  );
  const run = await withFiles(history, sharing);
  const html = pageOf(run, { script: script ?? '', style: style ?? '', language });
  try {
    await writeFile(page, html);
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw new HumanError(
      'page-unwritable',
      text(`The page cannot be written to ${page}: ${why}.`, `无法写入网页 ${page}：${why}。`),
      text('Choose another place.', '请换一个位置。'),
      { cause: error },
    );
  }
}

interface WholeRun {
  readonly history: History;
  readonly shared: SharedRun;
}

/** What others need of a run, and nothing of the folders of this machine. */
async function withFiles(history: History, sharing: Sharing): Promise<WholeRun> {
  const { scene, client } = history.header;
  const { folder, card, exercise, ...lab } = sharing.lab;
  const main = client === mine ? sharing.mine : codeChoices(lab).find(({ id }) => id === client)?.file;
  // The code that was run comes first.
  const named = [...new Set([...(main === undefined ? [] : [main]), ...filesNamed(history)])];
  const files = await readFiles(named, history.header.startedAt, sharing);
  const scenes = lab.scenes.filter(({ id }) => id === scene);
  const whole: WholeRun = { history, shared: { lab: { ...lab, scenes, exercise: { ...exercise, hints: [] } }, files } };
  const own = folder === undefined ? named : [...named, folder];
  return JSON.parse(withoutFolders(JSON.stringify(whole), own, homedir())) as WholeRun;
}

/** What the page itself is made of. */
interface Look {
  readonly script: string;
  readonly style: string;
  readonly language: Language;
}

function pageOf({ history, shared }: WholeRun, { script, style, language }: Look): string {
  const verdict = history.events.findLast((event) => event.type === 'verdict');
  const program = withoutMap(script);
  const digest = createHash('sha256').update(program).digest('base64');
  // The nonce is for the sheets that the page's controls make for themselves.
  const policy = `default-src 'none'; script-src 'sha256-${digest}'; style-src 'nonce-style'; base-uri 'none'; form-action 'none'`;
  const { title } = shared.lab;
  const told = verdict ? `${verdict.sentence[language]} · ${title[language]}` : title[language];
  const inBoth = verdict ? [verdict.sentence.en, verdict.sentence['zh-cn']] : [title.en, title['zh-cn']];
  return `<!DOCTYPE html>
<html lang="${language}">
<head>
<meta charset="UTF-8">
<meta http-equiv="Content-Security-Policy" content="${policy}">
<meta property="csp-nonce" content="style">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>${inHtml(told)}</title>
<style nonce="style">${withoutMap(style)}</style>
</head>
<body>
<noscript>${inBoth.map((words) => `<p>${inHtml(words)}</p>`).join('')}</noscript>
${beginOfRun}${jsonInPage(shared)}</script>
${historyElement(history)}
<script>${program}</script>
</body>
</html>
`;
}

/** A page has no second file to look its lines up in. */
function withoutMap(code: string): string {
  return code.replace(/\n?(\/\/|\/\*)# sourceMappingURL=.*\s*$/, '');
}
