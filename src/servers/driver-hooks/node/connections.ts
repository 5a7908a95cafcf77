/** Sends the connections that would leave the sandbox to the gate, or refuses them, and answers their name lookups. */
import dns from 'node:dns';
import { isIP, type NetConnectOpts, Server, Socket } from 'node:net';
import { resolve } from 'node:path';
import { refusalMs } from '../guard-channel.ts';
import { captureOrigin, hookEntry, stackFrames } from './capture.ts';
import type { Guard } from './guard.ts';
import { beforeMethod, type Class, type Method, type ModuleHook, safely, wrapMethod } from './patch.ts';
import { recordNextByte } from './sockets.ts';

type Options = Partial<NetConnectOpts & { host: string; port: number | string; path: string }>;

const loopback = '127.0.0.1';
const diverted = new WeakSet<Socket>();

const socketPath = (path: string): string => (/^(\0|\\\\)/.test(path) ? path : resolve(path));

/** `net.connect` passes its arguments on as one array. */
function optionsOf(args: readonly unknown[]): Options {
  const [first, second] = args.flat();
  if (typeof first === 'object') return first ?? {};
  if (Number.isNaN(Number(first))) return { path: String(first) };
  return { port: Number(first), ...(typeof second === 'string' && { host: second }) };
}

function hookMailer(exports: Class & { default?: Class }): void {
  hookEntry((exports.default ?? exports).prototype, 'sendMail', 'connect');
}

let hasMailer = false;

/** An ES module cannot be hooked as it loads, so it is recognized by its first connection. */
function findMailer(): void {
  const files = hasMailer ? [] : stackFrames().map((frame) => frame.getFileName() ?? '');
  const file = files.find((one) => /^file:.*\/nodemailer\/.*\/smtp-connection\/index\.js$/.test(one));
  hasMailer ||= file !== undefined;
  if (file) import(new URL('../mailer/index.js', file).href).then(hookMailer).catch(() => {});
}

/** These clients connect when their caller is no longer on the stack. */
export const connectingClients: readonly ModuleHook[] = [
  [
    /\/ioredis\/built\/Redis\.js$/,
    (exports: { default: Class }) => hookEntry(exports.default.prototype, 'connect', 'connect'),
  ],
  [/\/nodemailer\/.*\/mailer\/index\.js$/, hookMailer],
  [/\/undici\/index\.js$/, (exports) => hookEntry(exports, 'fetch', 'connect')],
];

export function hookConnections(guard: Guard, channel: string | undefined): void {
  hookEntry(globalThis, 'fetch', 'connect');
  beforeMethod<Socket>(Socket.prototype, 'connect', (socket, args) => {
    const options = optionsOf(args);
    const [host, port, { path }] = [options.host || 'localhost', Number(options.port), options];
    const connectWith = (replacement: object): unknown =>
      args.splice(0, args.length, replacement, ...args.flat().filter((one) => typeof one === 'function'));
    if (!path && guard.goesToGate(host, port)) {
      const record = guard.divert(host, port);
      diverted.add(socket);
      // A mail client has no other hook. Its origin is that of its connection.
      const origin = captureOrigin('connect');
      socket.prependOnceListener('connect', () => {
        record(socket.localPort);
        if (channel) safely(() => recordNextByte(channel, socket, origin));
      });
      findMailer();
      // TLS checks the certificate against the name that the socket remembers.
      const lookup = (_name: string, ...rest: unknown[]): unknown => (dns.lookup as Method)(loopback, ...rest);
      connectWith({ ...options, host: isIP(host) ? loopback : host, port: guard.gate, lookup });
      return;
    }
    const error = path ? guard.checkConnection(socketPath(path)) : guard.checkConnection(host, port);
    // A failed lookup leaves the socket in the state that a refused connection would.
    const lookup = (_name: string, _options: unknown, fail: Method): unknown => setTimeout(fail, refusalMs, error);
    if (error) connectWith({ host: 'blocked.invalid', port: 1, lookup });
  });
  if (guard.gate) hookTrust(guard);

  beforeMethod<Server>(Server.prototype, 'emit', (server, [event]) => {
    const address = event === 'listening' && server.address();
    if (typeof address === 'string') guard.allow(socketPath(address));
    else if (address) guard.allow(address.address, address.port);
  });

  hookLookups(guard);
}

/** Only the connections to the gate trust its authority, in place of their own list. */
function hookTrust(guard: Guard): void {
  beforeMethod(require('node:tls'), 'connect', (_tls, args) => {
    const own = args.find((one) => typeof one === 'object');
    const options: Options & { socket?: Socket } = { ...optionsOf(args), ...own };
    const { host, port, path, socket } = options;
    if (socket ? !diverted.has(socket) : path || !guard.goesToGate(host || 'localhost', Number(port))) return;
    const trusting = { ...options, ca: guard.authority, secureContext: undefined };
    args.splice(0, args.length, trusting, ...args.filter((one) => typeof one === 'function'));
  });
}

function hookLookups(guard: Guard): void {
  // The module's own `resolve` functions are bound to a resolver, so they need separate hooks.
  for (const target of [dns, dns.Resolver.prototype, dns.promises, dns.promises.Resolver.prototype]) {
    for (const method of Object.getOwnPropertyNames(target).filter((name) => /^(lookup|resolve|reverse)/.test(name))) {
      const original = Reflect.get(target, method);
      wrapMethod(target, method, (query, self, args) => {
        const [name, option, callback] = [String(args[0] || 'localhost'), args[1], args.at(-1)];
        // Unlike `lookup`, `resolve` would ask a name server about this machine.
        const local = method.startsWith('resolve') && guard.isLocal(name) ? loopback : undefined;
        const address = method === 'lookup' && isIP(name) ? undefined : (local ?? guard.placeholderOf(name));
        if (!address) return query.apply(self, args);
        if (method === 'lookup') return query.apply(self, [address, ...args.slice(1)]);
        const type =
          method === 'resolve'
            ? typeof option === 'string'
              ? option
              : 'A'
            : method.slice('resolve'.length).toUpperCase();
        const found = /^(A|4)$/.test(type) ? [Object(option).ttl ? { address, ttl: 0 } : address] : [];
        const error = /^(A|AAAA|TXT|4|6)$/.test(type) ? null : guard.refuse('connection', name, 'ENOTFOUND');
        const delay = error ? refusalMs : 0;
        if (typeof callback === 'function') return void setTimeout(callback as Method, delay, error, found);
        return new Promise((answer, reject) => setTimeout(() => (error ? reject(error) : answer(found)), delay));
      });
      // `util.promisify` takes the names of the results from a symbol.
      for (const key of Object.getOwnPropertySymbols(original)) Reflect.get(target, method)[key] = original[key];
    }
  }
}
