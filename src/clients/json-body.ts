/** What processes tell one another: JSON, and not too much of it. */

/** Longest request, and longest reply, bytes. */
export const maxBodyBytes = 65_536;

/**
 * What JSON makes of a value; null of none.
 * @throws Error `complaint` when it is too long; TypeError when it cannot be JSON
 */
export function toBoundedJson(value: unknown, complaint: string): unknown {
  const text = JSON.stringify(value) ?? 'null';
  if (Buffer.byteLength(text) > maxBodyBytes) throw new Error(complaint);
  return JSON.parse(text);
}

/**
 * Reads a body to its end.
 * @throws Error when it is too long, or broken off; SyntaxError when it is no JSON
 */
export async function readJson(body: AsyncIterable<Buffer>): Promise<unknown> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of body) {
    bytes += chunk.length;
    if (bytes > maxBodyBytes) throw new Error(`The body is longer than ${maxBodyBytes} bytes.`);
    chunks.push(chunk);
  }
  return JSON.parse(Buffer.concat(chunks).toString('utf8'));
}
