/** Refuses what only a fence could keep in the sandbox: datagrams, native drivers and programs without hooks. */
import { programName } from '../guard-channel.ts';
import type { Guard } from './guard.ts';
import { type Method, wrapMethod } from './patch.ts';

const nativeDriver = /(?<=node_modules[\\/][.@]?)(?:libpq|prisma|node-rdkafka|confluentinc|zookeeper|oracledb|odbc)\b/;
const shells = ['sh', 'bash', 'dash', 'zsh', 'cmd'];
const builtIns = ['', 'cd', 'echo', 'exec', 'exit', 'export', 'set', 'true'];

/** Returns the programs that a shell command starts. A quoted separator only adds a name, which is then refused. */
function programsIn(script: string): string[] {
  return script
    .replace(/\d?>&\d/g, '')
    .split(/[;&|\n(`]+/)
    .map((command) => /^[\s"']*(?:(?:\w+=\S*|exec)\s+)*(?:"([^"]+)"|([^\s"')]*))/.exec(command.trim()) ?? [])
    .map(([, quoted, word = '']) => programName(quoted ?? word))
    .filter((name) => !builtIns.includes(name));
}

export function hookUnfenced(guard: Guard, allowed: readonly string[]): void {
  const check = (names: readonly string[]): void => {
    const name = names.find((one) => ![...allowed, programName(process.execPath)].includes(one));
    if (name !== undefined) throw guard.refuse('program', name, 'EACCES');
  };
  const before = (target: object, method: string, namesOf: (...args: never[]) => string[]): void =>
    wrapMethod(target, method, (original, self, args) => {
      check(namesOf(...(args as never[])));
      return original.apply(self, args);
    });
  const started = (file: string, args: readonly string[]): string[] => {
    const runsScript = shells.includes(programName(file)) && /^[-/]c$/i.test(args.at(-2) ?? '');
    return runsScript ? programsIn(args.at(-1) ?? '') : [programName(file)];
  };

  const children = require('node:child_process') as typeof import('node:child_process');
  before(children.ChildProcess.prototype, 'spawn', ({ file, args }: { file: string; args: string[] }) =>
    started(file, args),
  );
  before(children, 'execSync', programsIn);
  for (const method of ['spawnSync', 'execFileSync'])
    before(children, method, (file: string, ...rest: (string[] & { shell?: unknown })[]) => {
      const args = rest.find(Array.isArray) ?? [];
      return rest.some((one) => one?.shell) ? programsIn([file, ...args].join(' ')) : started(file, args);
    });
  before(process, 'dlopen', (_module: unknown, file: string) => nativeDriver.exec(file) ?? []);

  const { Socket } = require('node:dgram') as typeof import('node:dgram');
  wrapMethod<InstanceType<typeof Socket>>(Socket.prototype, 'send', (send, socket, args) => {
    // The arguments are a message, optionally its offset and length, and a port and host unless the socket is connected.
    const [port, host] = args.slice(typeof args[2] === 'number' ? 3 : 1).filter((one) => typeof one !== 'function');
    const remote = port === undefined ? socket.remoteAddress() : { address: String(host || 'localhost'), port };
    const error = guard.checkConnection(remote.address, Number(remote.port));
    if (!error) return send.apply(socket, args);
    if (typeof args.at(-1) === 'function') process.nextTick(args.at(-1) as Method, error);
    return undefined;
  });
}
