/**
 * Scrolls the Markdown preview of a guide or a manual page to the requested heading. The preview scrolls without waiting
 * for its style sheets, so on a busy machine it stops short of the heading.
 */
import { manualScheme } from '../src/common/course/manual-scheme.ts';

addEventListener('load', () => {
  const settings = document.getElementById('vscode-markdown-preview-data')?.dataset.settings ?? '{}';
  const { source, fragment }: { source?: string; fragment?: string } = JSON.parse(settings);
  if (!fragment || !source?.startsWith(`${manualScheme}:`)) return;
  const heading = document.getElementById(encodeURIComponent(fragment))?.closest('h1, h2, h3, h4');
  if (heading) scrollBy(0, heading.getBoundingClientRect().top);
});
