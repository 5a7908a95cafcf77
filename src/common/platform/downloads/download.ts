/** HTTP downloads that honor proxies on every supported Node version. Node 20's own `fetch` cannot use a proxy. */
import type { ClientRequest } from 'node:http';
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
  const [{ default: axios }, { default: proxies }] = await Promise.all([import('axios'), import('proxy-agent')]);
  let target = url;
  let proxy: URL | undefined;
  const agent = new proxies.ProxyAgent({
    signal,
    getProxyForUrl(address: string, request: ClientRequest): string {
      target = new URL(address);
      proxy = proxyUrl(target);
      if (proxy) usePlainStream(request);
      return proxy?.href ?? '';
    },
  });
  try {
    const { status, statusText, data } = await axios.get<Buffer>(url.href, {
      signal,
      proxy: false,
      httpAgent: agent,
      httpsAgent: agent,
      // Checksums apply to the bytes as they are stored.
      headers: { 'user-agent': 'distributed-lab', accept: '*/*', 'accept-encoding': 'identity' },
      decompress: false,
      maxRedirects,
      maxContentLength: maxMebibytes * 2 ** 20,
      responseType: 'arraybuffer',
      validateStatus: null,
    });
    if (status !== 200) throw new Error(`HTTP ${status} ${statusText}`.trim());
    return data;
  } catch (error) {
    const { message, code = '', cause } = (signal.aborted ? signal.reason : error) as NodeJS.ErrnoException;
    if (cause instanceof HumanError) throw cause;
    const reason = (message || code)
      .replace(/.*Maximum number of redirects.*/, `more than ${maxRedirects} redirects`)
      .replace(/^maxContentLength.*/, `larger than ${maxMebibytes} MiB`);
    // The original error is not attached, because it contains the passwords of the URL and the proxy.
    throw downloadFailed(url, target, proxy, reason, advice);
  }
}

function proxyUrl(target: URL): URL | undefined {
  const proxy = proxyFor(target);
  const variable = target.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY';
  return proxy ? configuredUrl(proxy, `${variable} / http.proxy`, /^(https?|socks(4a?|5h?)?):$/) : undefined;
}

/**
 * Gives the request a plain stream instead of a TLS socket. When Node 26 assigns a connected socket to a request, it
 * discards the socket if there are unread bytes, such as the handshake of a new tunnel to a nearby server.
 */
function usePlainStream(request: ClientRequest): void {
  const assign = request.onSocket.bind(request) as (socket: Duplex | undefined, error?: Error) => void;
  request.onSocket = (socket: Duplex | undefined, error?: Error): void => {
    if (!socket || !('encrypted' in socket)) return assign(socket, error);
    const plain = Duplex.from({ readable: socket, writable: socket });
    // By default, closing the stream after a redirect would be reported as an error.
    plain._destroy = (cause, done) => {
      socket.destroy();
      done(cause);
    };
    assign(plain);
  };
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
