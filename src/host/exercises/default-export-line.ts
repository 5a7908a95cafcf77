/** Returns the zero-based line of a file's default export, or 0 if there is none. */
export function lineOfExport(code: string): number {
  const lines = code.split('\n');
  const at = lines.findIndex((line) => /^\s*export\s+default\b|^\s*export\s*\{[^}]*\bas\s+default\b/.test(line));
  return Math.max(0, at);
}
