/** Reads and forwards the HTTP/1 messages of a call. */
import { type Agent, type IncomingMessage, request } from 'node:http';
import { brotliDecompressSync, unzipSync } from 'node:zlib';
import { mebibyte } from '../../../common/platform/files/size-limits.ts';
import type { Address } from '../../../servers/network/link.ts';
import type { CallResponse } from './call.ts';
import { parsedBody } from './response.ts';

export type RequestHead = Pick<IncomingMessage, 'method' | 'url' | 'headers'>;

export const maxCallBytes: number = 64 * mebibyte;
export const maxHeaderSize: number = mebibyte;

/** These describe one connection, so a proxy does not forward them. Source: RFC 9110, 7.6.1 */
const hopByHop =
  /^(connection|keep-alive|proxy-connection|transfer-encoding|te|trailer|upgrade|http2-settings|expect)$/i;

/** Returns a message's headers for a copy that is sent in one piece. */
function forwardedHeaders({ rawHeaders, headers }: IncomingMessage, bytes: Buffer): string[] {
  const kept = rawHeaders.filter((_, i) => !hopByHop.test(rawHeaders[i - (i % 2)] ?? ''));
  const needsLength = !headers['content-length'] && (bytes.length > 0 || headers['transfer-encoding']);
  return needsLength ? [...kept, 'Content-Length', String(bytes.length)] : kept;
}

/** @throws RangeError past {@link maxCallBytes}, or another error if the connection fails. */
export function readBody(message: IncomingMessage): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let size = 0;
    message.on('data', (chunk: Buffer) => {
      size += chunk.length;
      if (size > maxCallBytes) message.destroy(new RangeError('The body is too large.'));
      else chunks.push(chunk);
    });
    message.on('error', reject).on('end', () => resolve(Buffer.concat(chunks)));
  });
}

/** Returns the start of a body as text, or an empty string if it cannot be decompressed. */
export function textOf({ headers }: IncomingMessage, bytes: Buffer): string {
  const encoding = headers['content-encoding'] ?? 'identity';
  if (encoding === 'identity') return bytes.toString('utf8', 0, mebibyte);
  try {
    return (encoding === 'br' ? brotliDecompressSync : unzipSync)(bytes, { maxOutputLength: mebibyte }).toString();
  } catch {
    return '';
  }
}

/** Returns a JSON or form body as a value, and any other body as text. */
export function contentOf({ headers }: RequestHead, body: string): unknown {
  const parsed = parsedBody({ body });
  const isForm = parsed === body && headers['content-type']?.includes('x-www-form-urlencoded');
  return isForm ? Object.fromEntries(new URLSearchParams(body)) : parsed;
}

/** Returns the value of a header such as Idempotency-Key. */
export function keyInHeaders({ headers }: RequestHead): string | undefined {
  return Object.entries(headers)
    .find(([name]) => name.includes('idempoten'))?.[1]
    ?.toString();
}

export async function forward(
  to: Address,
  agent: Agent | false,
  call: IncomingMessage,
  sent: Buffer,
): Promise<CallResponse> {
  const headers = forwardedHeaders(call, sent);
  // Node.js would otherwise send the empty body in chunks, which some servers cannot read.
  if (!/^(GET|HEAD)$/.test(call.method ?? '') && !headers.some((one) => /^content-length$/i.test(one)))
    headers.push('Content-Length', '0');
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const options = {
      host: to.host,
      port: to.port,
      agent,
      method: call.method,
      path: call.url,
      headers,
      maxHeaderSize,
    };
    request(options, resolve).on('error', reject).end(sent);
  });
  const bytes = await readBody(response);
  return {
    status: response.statusCode ?? 0,
    headers: response.headers,
    rawHeaders: forwardedHeaders(response, bytes),
    body: textOf(response, bytes),
    bytes,
  };
}
