/** Maps a stack frame to a line in a source file, without enabling source maps for the whole program. */
import { existsSync, readFileSync } from 'node:fs';
import { findSourceMap, SourceMap } from 'node:module';
import { isAbsolute } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { safely } from './patch.ts';

export interface Position {
  readonly file: string;
  readonly line: number;
}

/** `line` and `column` are zero-based. `offset` is the number of characters from the start of the running script. */
type Locate = (line: number, column: number, offset: number) => Position | undefined;

const maxScripts = 2000;
const scripts = new Map<string, { locate: Locate | undefined; positions: Map<number, Position | undefined> }>();
/** Inline source maps for files that were compiled in memory by a tool such as ts-node or @babel/register. */
const inlineMaps = new Map<string, string>();

export function isLibrary(file: string): boolean {
  return /[\\/]node_modules[\\/]/.test(file);
}

function mapUrlOf(code: string): string | undefined {
  const start = code.lastIndexOf('//# sourceMappingURL=');
  return start < 0 ? undefined : /^[^=]+=([^\r\n'"`]+)\s*(\n\/\/.*\s*)?$/.exec(code.slice(start))?.[1];
}

export function noteCompiled(file: string, code: string): void {
  if (isLibrary(file)) return;
  scripts.delete(file);
  const url = mapUrlOf(code);
  if (url?.startsWith('data:')) inlineMaps.set(file, url);
  else inlineMaps.delete(file);
}

function throughMap(map: SourceMap, base: URL, sourceRoot = ''): Locate {
  return (line, column) => {
    const entry = map.findEntry(line, column);
    // For an unmapped line, `findEntry` returns the nearest mapping from another line. Ignore that mapping, because it
    // refers to unrelated code.
    if (!('originalSource' in entry) || entry.generatedLine !== line) return undefined;
    const source = sourceRoot.replace(/[^/]$/, '$&/') + entry.originalSource;
    const file = isAbsolute(source) ? source : fileURLToPath(new URL(source, base));
    return isLibrary(file) || existsSync(file) ? { file, line: entry.originalLine + 1 } : undefined;
  };
}

function loadMap(url: string, script: URL): Locate {
  const inline = url.startsWith('data:');
  const base = inline ? script : new URL(url, script);
  const payload = JSON.parse(
    String(inline ? Buffer.from(url.slice(url.indexOf(',') + 1), 'base64') : readFileSync(base)),
  );
  return throughMap(new SourceMap(payload), base, payload.sourceRoot ?? '');
}

function locatorOf(name: string): Locate {
  const file = name.startsWith('file:') ? fileURLToPath(name) : name;
  const url = pathToFileURL(file);
  const known = findSourceMap(name);
  if (known) return throughMap(known, url);
  const inline = inlineMaps.get(file);
  if (inline) return loadMap(inline, url);

  const text = readFileSync(file, 'utf8');
  // Only the ES module loader removes a byte order mark.
  const code = name === file ? text : text.replace(/^\uFEFF/, '');
  const lineStarts = [0, ...Array.from(code.matchAll(/\n/g), ({ index }) => index + 1)];
  const mapUrl = mapUrlOf(code);
  const mapped = mapUrl ? safely(() => loadMap(mapUrl, url)) : undefined;
  return (line, column, offset) => {
    // A loader transformed the code, or the file was edited after it was loaded.
    if (lineStarts[line] !== offset - column) return undefined;
    return mapped ? mapped(line, column, offset) : { file, line: line + 1 };
  };
}

/** @param name the frame's script, as a path or a file URL */
export function positionOf(name: string, frame: NodeJS.CallSite): Position | undefined {
  let script = scripts.get(name);
  if (!script) {
    if (scripts.size >= maxScripts) scripts.clear();
    script = { locate: safely(() => locatorOf(name)), positions: new Map() };
    scripts.set(name, script);
  }
  const { locate, positions } = script;
  const offset = frame.getPosition();
  if (!positions.has(offset)) {
    const position = safely(() =>
      locate?.((frame.getLineNumber() ?? 0) - 1, (frame.getColumnNumber() ?? 0) - 1, offset),
    );
    positions.set(offset, position);
  }
  return positions.get(offset);
}
