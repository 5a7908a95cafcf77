/** Size-limited JSON bodies for calls between processes. */

/** Maximum size of a request or response, in bytes. */
export const maxBodyBytes = 65_536;

/**
 * Returns the value after a round trip through JSON. Undefined becomes null.
 * @throws Error with `tooLargeMessage` if the JSON exceeds the size limit.
 * @throws TypeError if the value cannot be serialized.
 */
export function toBoundedJson(value: unknown, tooLargeMessage: string): unknown {
  const text = JSON.stringify(value) ?? 'null';
  if (Buffer.byteLength(text) > maxBodyBytes) throw new Error(tooLargeMessage);
  return JSON.parse(text);
}

/**
 * Reads and parses a whole body.
 * @throws Error if the body is too large or the stream ends prematurely.
 * @throws SyntaxError if the body is not valid JSON.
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
