/** Formats a count with the singular or plural form of an English noun, such as '1 row' or '2 rows'. */
export function counted(count: number, noun: string, plural = `${noun}s`): string {
  return `${count} ${count === 1 ? noun : plural}`;
}
