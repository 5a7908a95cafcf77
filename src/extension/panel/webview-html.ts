import { escapeHtml } from '../../course/sharing/escape-html.ts';

export interface PageSources {
  /** The webview's origin, for the content security policy. */
  readonly cspSource: string;
  readonly nonce: string;
  readonly script: string;
  readonly style: string;
  /** A BCP 47 language tag, for screen readers and font selection. */
  readonly language: string;
  readonly title: string;
}

/**
 * Returns the panel's HTML. The content security policy allows only one script. Styles, fonts and images must come from
 * the webview's folder.
 */
export function panelHtml(sources: PageSources): string {
  const { cspSource, nonce } = sources;
  const policy = [
    `default-src 'none'`,
    `script-src 'nonce-${nonce}'`,
    // The UI toolkit reads the nonce from the page and uses it for a style sheet that detects browser features.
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
