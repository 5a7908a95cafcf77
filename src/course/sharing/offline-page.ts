/** Builds a self-contained HTML file from a webview bundle and its data. */
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { replaceFile } from '../../common/platform/files/write-atomically.ts';
import { errorMessage, HumanError } from '../../common/text/errors.ts';
import { type Language, type Text, text } from '../../common/text/text.ts';
import { escapeHtml } from './escape-html.ts';

export interface PageParts {
  /** The folder that contains `<bundle>.js` and `<bundle>.css`. */
  readonly assets: string;
  readonly bundle: string;
  readonly language: Language;
  readonly title: string;
  /** Shown when scripts are disabled. */
  readonly fallback: Text;
  /** HTML elements that hold the data, already escaped. */
  readonly data: string;
}

export async function offlinePage({ assets, bundle, language, title, fallback, data }: PageParts): Promise<string> {
  const read = async (extension: string): Promise<string> =>
    withoutSourceMap(await readFile(join(assets, `${bundle}.${extension}`), 'utf8'));
  const [script, style] = await Promise.all([read('js'), read('css')]);
  const digest = createHash('sha256').update(script).digest('base64');
  // The UI toolkit creates style sheets at runtime, and needs the nonce to apply them.
  const policy = `default-src 'none'; script-src 'sha256-${digest}'; style-src 'nonce-style'; base-uri 'none'; form-action 'none'`;
  return `<!DOCTYPE html>
<html lang="${language}">
<head>
<meta charset="UTF-8">
<meta http-equiv="Content-Security-Policy" content="${policy}">
<meta property="csp-nonce" content="style">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>${escapeHtml(title)}</title>
<style nonce="style">${style}</style>
</head>
<body>
<noscript><p>${escapeHtml(fallback.en)}</p><p>${escapeHtml(fallback['zh-cn'])}</p></noscript>
${data}
<script>${script}</script>
</body>
</html>
`;
}

/**
 * Writes a page, replacing any existing file.
 * @throws HumanError 'page-unwritable' if the file cannot be written
 */
export async function writePage(path: string, html: string): Promise<void> {
  try {
    await replaceFile(path, html);
  } catch (error) {
    const why = errorMessage(error);
    throw new HumanError(
      'page-unwritable',
      text(`Cannot write the page to ${path}: ${why}.`, `无法写入网页 ${path}：${why}。`),
      text('Choose another location.', '请换一个位置。'),
      { cause: error },
    );
  }
}

function withoutSourceMap(code: string): string {
  return code.replace(/\n?(\/\/|\/\*)# sourceMappingURL=.*\s*$/, '');
}
