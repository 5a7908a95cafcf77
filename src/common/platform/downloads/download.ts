/** HTTP downloads that honor proxies on every supported Node version. Node 20's own `fetch` cannot use a proxy. */
import type { Agent, IncomingMessage } from 'node:http';
import { unescape as percentDecode } from 'node:querystring';
import { Duplex } from 'node:stream';
import { HumanError } from '../../text/errors.ts';
import { type Text, text } from '../../text/text.ts';
import { proxyFor } from './http-proxy.ts';

const maxRedirects = 10;
const maxMebibytes = 256;

/** Returns a URL without its credentials and query, for use in messages. */
export function displayUrl({ protocol, host, pathname }: URL): string {
  return `${protocol}//${host}${pathname === '/' ? '' : pathname}`;
}

/**
 * Parses a configured URL. The error message omits the URL, because a password in a malformed URL cannot be reliably
 * masked.
 * @param source the variable or setting that contains the URL
 * @throws HumanError 'not-fetched' if the URL is invalid.
 */
export function configuredUrl(value: string, source: string, protocols: RegExp = /^https?:$/): URL {
  const url = URL.canParse(value) ? new URL(value) : undefined;
  // In http://user:12/34@host, the parser mistakes the password for a port and a path.
  const isPasswordSplit = /^[^/]*\/\/[^/?#\\]*[:@][^/?#\\]*[/?#\\].*@/.test(value);
  if (url && protocols.test(url.protocol) && !isPasswordSplit) return url;
  throw new HumanError(
    'not-fetched',
    text(`The URL in ${source} is not valid.`, `${source} 中的 URL 无效。`),
    text(
      'Start it with http:// or https://, and percent-encode special characters in the password (# as %23, / as %2F, @ as %40).',
      '请以 http:// 或 https:// 开头，并对密码中的特殊字符做百分号编码（# 写作 %23，/ 写作 %2F，@ 写作 %40）。',
    ),
  );
}

/**
 * Downloads a file, following redirects. Credentials in the URL are not forwarded on a redirect to another origin.
 * @param advice the next step to suggest if the download fails, unless a proxy or certificate caused the failure
 * @throws HumanError 'not-fetched'
 */
export async function download(url: URL, signal: AbortSignal, advice: Text): Promise<Buffer> {
  const credentials = Buffer.from(percentDecode(`${url.username}:${url.password}`)).toString('base64');
  const authorization = url.username || url.password ? { authorization: `Basic ${credentials}` } : {};
  let target = new URL(`${url.origin}${url.pathname}${url.search}`);
  let proxy: URL | undefined;
  try {
    for (let redirects = 0; redirects <= maxRedirects; redirects++) {
      proxy = proxyUrl(target);
      const response = await get(target, proxy, target.origin === url.origin ? authorization : {}, signal);
      const { statusCode = 0, statusMessage = '', headers } = response;
      if (statusCode === 200) return await readBody(response);
      response.destroy();
      if (statusCode >= 400 || !headers.location) throw new Error(`HTTP ${statusCode} ${statusMessage}`.trim());
      target = new URL(headers.location, target);
    }
    throw new Error(`more than ${maxRedirects} redirects`);
  } catch (error) {
    if (error instanceof HumanError) throw error;
    // The original error is not attached, because SOCKS errors contain the proxy's password.
    const { message, code } = (signal.aborted ? signal.reason : error) as NodeJS.ErrnoException;
    throw downloadFailed(url, target, proxy, message || String(code), advice);
  }
}

function proxyUrl(target: URL): URL | undefined {
  const proxy = proxyFor(target);
  const variable = target.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY';
  return proxy ? configuredUrl(proxy, `${variable} / http.proxy`, /^(https?|socks(4a?|5h?)?):$/) : undefined;
}

async function get(url: URL, proxy: URL | undefined, headers: object, signal: AbortSignal): Promise<IncomingMessage> {
  const agent = proxy ? withPlainStreams(await proxyAgent(url, proxy, signal)) : false;
  const http = process.getBuiltinModule(url.protocol === 'https:' ? 'node:https' : 'node:http');
  signal.throwIfAborted();
  const { promise, resolve, reject } = Promise.withResolvers<IncomingMessage>();
  // Listen to the signal directly, because a request emits no abort error while it is still waiting for the proxy.
  const abort = (): void => reject(signal.reason);
  signal.addEventListener('abort', abort);
  http
    .get(url, { agent, signal, headers: { 'user-agent': 'distributed-lab', ...headers } }, resolve)
    .on('error', reject);
  return promise.finally(() => signal.removeEventListener('abort', abort));
}

async function proxyAgent(url: URL, proxy: URL, signal: AbortSignal): Promise<Agent> {
  // The proxy agents are CommonJS packages. In a bundle, their exports are available only under `default`.
  if (proxy.protocol.startsWith('socks')) return new (await import('socks-proxy-agent')).default.SocksProxyAgent(proxy);
  if (url.protocol === 'http:') return new (await import('http-proxy-agent')).default.HttpProxyAgent(proxy, { signal });
  return new (await import('https-proxy-agent')).default.HttpsProxyAgent(proxy, { signal });
}

/**
 * Makes the agent return a plain stream instead of a TLS socket. When Node 26 assigns a connected socket to a request,
 * it discards the socket if there are unread bytes. A new tunnel to a nearby server can be discarded by mistake,
 * because its TLS handshake bytes have not been read yet.
 */
function withPlainStreams(agent: Agent): Agent {
  const createConnection = agent.createConnection.bind(agent);
  agent.createConnection = (...args) => {
    const socket = createConnection(...args);
    return socket && 'encrypted' in socket ? Duplex.from({ readable: socket, writable: socket }) : socket;
  };
  return agent;
}

async function readBody(response: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > maxMebibytes * 2 ** 20) throw new Error(`larger than ${maxMebibytes} MiB`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

function downloadFailed(url: URL, target: URL, proxy: URL | undefined, reason: string, advice: Text): HumanError {
  const route = proxy ? text(` through the proxy ${proxy.host}`, `通过代理 ${proxy.host} `) : text('', '');
  let next = advice;
  if (/certificate/i.test(reason)) {
    next = text(
      'If your network uses its own certificate authority, set NODE_EXTRA_CA_CERTS to its PEM file.',
      '如果所在网络使用自己的证书颁发机构，请把 NODE_EXTRA_CA_CERTS 设为它的 PEM 文件。',
    );
  } else if (proxy && !/^HTTP 40[14]/.test(reason)) {
    next = text(
      "Check the proxy's address and credentials in HTTPS_PROXY, HTTP_PROXY or VS Code's http.proxy, or add the host to NO_PROXY.",
      '请检查 HTTPS_PROXY、HTTP_PROXY 或 VS Code 的 http.proxy 中的代理地址和凭据，或把该主机加入 NO_PROXY。',
    );
  }
  const file = displayUrl(url);
  const { origin } = target;
  const redirect =
    origin === url.origin ? text('', '') : text(` (redirected to ${origin})`, `（已重定向到 ${origin}）`);
  return new HumanError(
    'not-fetched',
    text(
      `Cannot download ${file}${redirect.en}${route.en}: ${reason}.`,
      `无法${route['zh-cn']}下载 ${file}${redirect['zh-cn']}：${reason}。`,
    ),
    next,
  );
}
