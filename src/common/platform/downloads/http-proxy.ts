/** Selects the HTTP proxy for downloads, and makes traffic to lab servers bypass proxies. */
import { BlockList, isIP } from 'node:net';

/** VS Code's `http.proxy` and `http.noProxy`. */
export interface EditorProxy {
  readonly url: string;
  readonly bypass: readonly string[];
}

const loopback = ['localhost', '127.0.0.1', '::1'];

/**
 * The editor's proxy settings. The proxy URL may contain a password, so it is not stored in `process.env`, which
 * learners' programs inherit.
 */
let editor: EditorProxy | undefined;

export function setEditorProxy(proxy: EditorProxy | undefined): void {
  editor = proxy;
}

const read = (env: NodeJS.ProcessEnv, name: string): string => (env[name] || env[name.toUpperCase()] || '').trim();
const bothCases = (name: string, value: string): NodeJS.ProcessEnv => ({ [name]: value, [name.toUpperCase()]: value });
const bypassList = (env: NodeJS.ProcessEnv): string[] => read(env, 'no_proxy').match(/[^\s,]+/g) ?? [];

/**
 * Returns the NO_PROXY variables with `hosts` added. If no proxy variable is set, the result is empty, because setting
 * NO_PROXY would make Python ignore the system proxy.
 */
function bypassing(env: NodeJS.ProcessEnv, hosts: readonly string[]): NodeJS.ProcessEnv {
  if (!['http_proxy', 'https_proxy', 'all_proxy'].some((name) => read(env, name))) return {};
  const all = new Set([...bypassList(env), ...hosts]);
  // Most HTTP clients recognize '*' only if it is the sole entry in NO_PROXY.
  return bothCases('no_proxy', all.has('*') ? '*' : [...all].join(','));
}

/**
 * Adds the loopback addresses to NO_PROXY for this process and its children. Python, curl and Node with NODE_USE_ENV_PROXY
 * would otherwise send requests for lab servers to the proxy.
 */
export function bypassProxyForLoopback(): void {
  Object.assign(process.env, bypassing(process.env, loopback));
}

/**
 * Returns the environment variables to use for downloads, including pip, npm and Go downloads. The editor's proxy
 * setting takes precedence over the proxy variables.
 */
export function downloadEnvironment(): NodeJS.ProcessEnv {
  const url = editor?.url.trim();
  const env = { ...process.env, ...(url && { ...bothCases('http_proxy', url), ...bothCases('https_proxy', url) }) };
  return { ...env, ...bypassing(env, [...(editor?.bypass ?? []), ...loopback]) };
}

/** Returns the proxy URL for a request, or undefined for a direct connection. */
export function proxyFor(url: URL, env: NodeJS.ProcessEnv = downloadEnvironment()): string | undefined {
  const proxy = read(env, url.protocol === 'https:' ? 'https_proxy' : 'http_proxy');
  if (!proxy || bypassList(env).some((entry) => matches(url, entry.toLowerCase()))) return undefined;
  return proxy.includes('://') ? proxy : `http://${proxy}`;
}

/**
 * Returns whether a URL matches a NO_PROXY entry. As in curl and Go, a domain also matches its subdomains, and CIDR
 * ranges are supported.
 */
function matches(url: URL, entry: string): boolean {
  const withoutBrackets = (name: string): string => name.replace(/^\[(.*)\]$/, '$1');
  const host = withoutBrackets(url.hostname);
  const [, network = '', bits] = /^([\da-f.:]+)\/(\d+)$/.exec(entry) ?? [];
  if (isIP(network)) {
    const [family, width] = isIP(network) === 4 ? (['ipv4', 32] as const) : (['ipv6', 128] as const);
    const range = new BlockList();
    range.addSubnet(network, Math.min(Number(bits), width), family);
    return range.check(host, family);
  }
  const [, name = entry, port] = /^(\[.*\]|[^:]*):(\d+)$/.exec(entry) ?? [];
  if (port !== undefined && port !== (url.port || (url.protocol === 'https:' ? '443' : '80'))) return false;
  const domain = withoutBrackets(name).replace(/^\*?\./, '');
  return domain === '*' || host === domain || (!isIP(host) && host.endsWith(`.${domain}`));
}
