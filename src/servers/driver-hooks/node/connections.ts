/** Refuses the connections and name lookups that leave the sandbox. */
import { isIP, type NetConnectOpts, Server, Socket } from 'node:net';
import { resolve } from 'node:path';
import { refusalMs } from '../guard-channel.ts';
import { hookEntry } from './capture.ts';
import type { Guard } from './guard.ts';
import { beforeMethod, type Class, type Method, type ModuleHook, wrapMethod } from './patch.ts';

type Options = Partial<NetConnectOpts & { host: string; port: number | string; path: string }>;

const socketPath = (path: string): string => (/^(\0|\\\\)/.test(path) ? path : resolve(path));

/** `net.connect` passes its arguments on as one array. */
function optionsOf(args: readonly unknown[]): Options {
  const [first, second] = args.flat();
  if (typeof first === 'object') return first ?? {};
  if (Number.isNaN(Number(first))) return { path: String(first) };
  return { port: Number(first), ...(typeof second === 'string' && { host: second }) };
}

/** These clients connect when their caller is no longer on the stack. */
export const connectingClients: readonly ModuleHook[] = [
  [
    /\/ioredis\/built\/Redis\.js$/,
    (exports: { default: Class }) => hookEntry(exports.default.prototype, 'connect', 'connect'),
  ],
  [/\/undici\/index\.js$/, (exports) => hookEntry(exports, 'fetch', 'connect')],
];

export function hookConnections(guard: Guard): void {
  hookEntry(globalThis, 'fetch', 'connect');
  beforeMethod<Socket>(Socket.prototype, 'connect', (_socket, args) => {
    const { host, port, path } = optionsOf(args);
    const error = path
      ? guard.checkConnection(socketPath(path))
      : guard.checkConnection(host || 'localhost', Number(port));
    if (!error) return;
    // A failed lookup leaves the socket in the state that a refused connection would.
    const lookup = (_name: string, _options: unknown, fail: Method): unknown => setTimeout(fail, refusalMs, error);
    const callback = args.flat().filter((one) => typeof one === 'function');
    args.splice(0, args.length, { host: 'blocked.invalid', port: 1, lookup }, ...callback);
  });

  beforeMethod<Server>(Server.prototype, 'emit', (server, [event]) => {
    const address = event === 'listening' && server.address();
    if (typeof address === 'string') guard.allow(socketPath(address));
    else if (address) guard.allow(address.address, address.port);
  });

  // The module's own `resolve` functions are bound to a resolver, so they need separate hooks.
  const dns = require('node:dns') as typeof import('node:dns');
  for (const target of [dns, dns.Resolver.prototype, dns.promises, dns.promises.Resolver.prototype]) {
    for (const method of Object.getOwnPropertyNames(target).filter((name) => /^(lookup|resolve|reverse)/.test(name))) {
      const original = Reflect.get(target, method);
      wrapMethod(target, method, (query, self, args) => {
        const [name, callback] = [String(args[0] || 'localhost'), args.at(-1)];
        const error = method === 'lookup' && isIP(name) ? undefined : guard.checkLookup(name);
        if (!error) return query.apply(self, args);
        if (typeof callback === 'function') return void setTimeout(callback as Method, refusalMs, error);
        return new Promise((_, reject) => setTimeout(reject, refusalMs, error));
      });
      // `util.promisify` takes the names of the results from a symbol.
      for (const key of Object.getOwnPropertySymbols(original)) Reflect.get(target, method)[key] = original[key];
    }
  }
}
