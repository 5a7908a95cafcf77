/** Waits for the editor beside the panel to show a source line or a section of a guide. */
import type { Window } from './vscode.ts';

/** Returns a page expression for the text of the lines whose decoration's `style` meets a condition. */
const linesWhere = (
  condition: string,
): string => `[...document.querySelectorAll('.editor-instance .view-overlays .cdr')].flatMap((mark) => {
  const style = getComputedStyle(mark);
  if (!(${condition})) return [];
  const lines = [...mark.closest('.monaco-editor').querySelectorAll('.view-line')];
  return lines.filter((line) => line.style.top === mark.parentElement.style.top).map((line) => line.textContent);
})`;

const linesIn = (color: string): string =>
  linesWhere(`style.backgroundColor === style.getPropertyValue('--vscode-${color}Background')`);

const [strong, light] = [linesIn('distributedLab-mark'), linesWhere(`style.borderTopStyle === 'dotted'`)];
const highlightedLines = `[...${linesIn('editor-findMatchHighlight')}, ...${light}]`;

/** Waits until a lesson marks a line, while the selected command has the lighter highlight. */
export async function markAt(window: Window, marked: string, selected: string): Promise<void> {
  const has = (lines: string, snippet: string): string => `${lines}.join('').includes(${JSON.stringify(snippet)})`;
  await window.until(`${has(strong, marked)} && ${has(light, selected)} && !${has(strong, selected)}`);
}

export async function highlightAt(window: Window, snippet: string): Promise<void> {
  await window.until(`${highlightedLines}.map((row) => row.trimStart()).join('').includes(${JSON.stringify(snippet)})`);
}

export async function untilMarked(window: Window, isMarked: boolean): Promise<void> {
  await window.until(`${strong}.length > 0 === ${isMarked}`);
}

export async function noHighlight(window: Window): Promise<void> {
  await window.until(`${highlightedLines}.length === 0`);
}

/** Waits until a section's heading is at the top of the Markdown preview. The preview's frame is replaced on each jump. */
export async function guideAt(window: Window, heading: string): Promise<void> {
  const isAtTop = `[...document.querySelectorAll('.markdown-body h2')].some(
    (h) => h.textContent === ${JSON.stringify(heading)} && scrollY > 0 && Math.abs(h.getBoundingClientRect().top) < 60)`;
  for (const deadline = Date.now() + 60_000; Date.now() < deadline; await window.page.waitForTimeout(100)) {
    const found = await Promise.all(window.page.frames().map((frame) => frame.evaluate(isAtTop).catch(() => false)));
    if (found.includes(true)) return;
  }
  throw new Error(`The guide did not open at '${heading}'`);
}
