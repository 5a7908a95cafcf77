import { escapeHtml } from '../../sharing/escape-html.ts';

export interface PageSources {
  /** The webview's own source, for the policy. */
  readonly cspSource: string;
  readonly nonce: string;
  readonly script: string;
  readonly style: string;
  /** BCP 47, for screen readers and fonts. */
  readonly language: string;
  readonly title: string;
}

/** The panel's page: it may load one script, one sheet, the font and images of its own folder, and nothing from anywhere else. */
export function panelHtml(sources: PageSources): string {
  const { cspSource, nonce } = sources;
  const policy = [
    `default-src 'none'`,
    `script-src 'nonce-${nonce}'`,
    // The nonce is for the toolkit, which finds it in the page and tests with a sheet of its own what the browser can.
    `style-src ${cspSource} 'nonce-${nonce}'`,
    `font-src ${cspSource}`,
    `img-src ${cspSource}`,
  ].join('; ');
  return `<!DOCTYPE html>
<html lang="${escapeHtml(sources.language)}">
<head>
<meta charset="UTF-8">
<meta http-equiv="Content-Security-Policy" content="${escapeHtml(policy)}">
<meta property="csp-nonce" content="${nonce}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escapeHtml(sources.title)}</title>
<link rel="stylesheet" href="${escapeHtml(sources.style)}">
</head>
<body>
<script type="module" nonce="${nonce}" src="${escapeHtml(sources.script)}"></script>
</body>
</html>`;
}
