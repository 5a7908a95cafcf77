/** Lets VS Code's Markdown preview open a guide at a heading. */

/** Returns the URI fragment for a heading, or '' if the guide has no heading with that title. */
export function headingFragment(markdown: string, title: string): string {
  // A workspace lab's headings still have their attributes, such as `{#crash}`.
  const heading = markdown
    .split(/\r?\n/)
    .map(headingIn)
    .find((one) => one?.replace(/ *\{[^}]*\}$/, '') === title);
  return heading === undefined ? '' : slugOf(heading);
}

/**
 * Adds an anchor to each non-ASCII section heading. The preview percent-encodes the fragment but not the IDs of
 * headings, and searches only the elements that have a source line.
 */
export function withAnchors(markdown: string): string {
  const lines = markdown.split('\n').map((line, i) => {
    const id = encodeURIComponent(slugOf(headingIn(line) ?? ''));
    return id.includes('%') ? `${line.trimEnd()}<a id="${id}" class="code-line" data-line="${i}"></a>` : line;
  });
  return lines.join('\n');
}

function headingIn(line: string): string | undefined {
  return /^##+ (.+?)(?:<a id=.*)?$/.exec(line.trimEnd())?.[1]?.trim();
}

function slugOf(heading: string): string {
  return heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\s_-]/gu, '')
    .replace(/\s/g, '-');
}
