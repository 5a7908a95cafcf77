/** How wide a text is in the page's fonts. */

const widths = new Map<string, number>();
let context: CanvasRenderingContext2D | null | undefined;

/** Width of a text in px, in a font as CSS writes it; measured once. */
export function textWidth(text: string, font: string): number {
  const id = `${font}|${text}`;
  const known = widths.get(id);
  if (known !== undefined) return known;
  context ??= document.createElement('canvas').getContext('2d');
  if (!context) return text.length * 7;
  context.font = font;
  const width = context.measureText(text).width;
  if (widths.size > 5000) widths.clear();
  widths.set(id, width);
  return width;
}

/** The page's fonts as CSS writes them. */
export interface Fonts {
  readonly font: string;
  readonly bold: string;
  readonly mono: string;
}

let fonts: Fonts | undefined;

/** The fonts of the drawings, read from the page once. */
export function pageFonts(): Fonts {
  if (fonts) return fonts;
  const style = getComputedStyle(document.documentElement);
  const family = style.getPropertyValue('--vscode-font-family') || 'sans-serif';
  const mono = style.getPropertyValue('--vscode-editor-font-family') || 'monospace';
  fonts = { font: `11px ${family}`, bold: `700 11px ${family}`, mono: `11px ${mono}` };
  return fonts;
}

/** The beginning of a text that fits into a width, px. */
export function fitText(text: string, font: string, width: number): string {
  if (textWidth(text, font) <= width) return text;
  let length = Math.min(text.length, Math.floor(width / 4));
  while (length > 0 && textWidth(`${text.slice(0, length)}…`, font) > width) length--;
  return `${text.slice(0, length).trimEnd()}…`;
}
