/** Measures text in the page's fonts. Outside a browser, widths are estimated. */

const widths = new Map<string, number>();
let context: CanvasRenderingContext2D | null | undefined;

/** Returns the width of text in a CSS font, in pixels. Results are cached. */
export function textWidth(text: string, font: string): number {
  const id = `${font}|${text}`;
  const known = widths.get(id);
  if (known !== undefined) return known;
  context ??= globalThis.document?.createElement('canvas').getContext('2d');
  if (!context) return text.length * 7;
  context.font = font;
  const width = context.measureText(text).width;
  if (widths.size > 5000) widths.clear();
  widths.set(id, width);
  return width;
}

/** The page's fonts as CSS font values. */
export interface Fonts {
  readonly font: string;
  readonly bold: string;
  readonly mono: string;
}

let fonts: Fonts | undefined;

/** Returns the fonts used in diagrams. They are read from the page once. */
export function pageFonts(): Fonts {
  if (fonts) return fonts;
  const style = globalThis.getComputedStyle?.(document.documentElement);
  const family = style?.getPropertyValue('--vscode-font-family') || 'sans-serif';
  const mono = style?.getPropertyValue('--vscode-editor-font-family') || 'monospace';
  fonts = { font: `11px ${family}`, bold: `700 11px ${family}`, mono: `11px ${mono}` };
  return fonts;
}

/** Truncates text with an ellipsis to fit within `width` pixels. */
export function fitText(text: string, font: string, width: number): string {
  if (textWidth(text, font) <= width) return text;
  let length = Math.min(text.length, Math.floor(width / 4));
  while (length > 0 && textWidth(`${text.slice(0, length)}…`, font) > width) length--;
  return `${text.slice(0, length).trimEnd()}…`;
}
