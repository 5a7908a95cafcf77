/** The operating system's fence, which keeps any program in the sandbox. It counts only once it has passed a probe. */
import { createServer } from 'node:net';
import { runCommand } from '../../../common/platform/processes/run-command.ts';
import { type Text, text } from '../../../common/text/text.ts';
import { listenOnLoopback } from '../../../servers/network/listen.ts';

/** What a program may do when it starts. The Linux fence also sees later additions. */
export interface FenceRules {
  readonly allowed: readonly string[];
  readonly readOnly: readonly string[];
  readonly writable: readonly string[];
}

/** Returns the words that precede a command. */
export type Fence = (rules: FenceRules) => string[];

/** The exit code with which the Linux fence reports that the program does not exist. */
export const notFoundCode = 254;
const limit = { timeout: 30_000 } as const;

/** Listens, and then connects to itself and to each port among its arguments. */
const probe = `
  const net = require('node:net');
  const attempt = (port) => new Promise((end) => net.connect(port, '127.0.0.1').on('error', () => {}).on('close', end).resume());
  const own = net.createServer((socket) => socket.end()).listen(0, '127.0.0.1', async () => {
    await Promise.all([own.address().port, ...process.argv.slice(1).map(Number)].map(attempt));
    process.exit();
  });`;

/** @param hooks the folder of the Python hooks, which contains the fence */
async function linuxFence(hooks: string): Promise<Fence> {
  // A version manager's launcher would slow down every start.
  const { stdout } = await runCommand('python3', ['-I', '-S', '-c', 'import sys; print(sys.executable)'], limit);
  const code = 'import sys; sys.path.append(sys.argv.pop(1)); from distributed_lab_hooks.fence import main; main()';
  return () => [stdout.trim(), '-I', '-S', '-c', code, hooks];
}

/** A profile can name only this machine or any host, so an outside host opens its port on all hosts. */
export const macFence: Fence = ({ allowed, readOnly, writable }) => {
  const quoted = JSON.stringify;
  const targets = allowed.flatMap((address) => {
    if (address.startsWith('/')) return `(remote unix-socket (path-literal ${quoted(address)}))`;
    const [, host, port = '*'] = /^(.*?)(?::(\d+))?$/.exec(address) ?? [];
    if (host === 'localhost') return `(remote ip "localhost:${port}")`;
    return [`(remote ip "*:${port}")`, '(remote unix-socket (path-literal "/private/var/run/mDNSResponder"))'];
  });
  const profile = [
    '(version 1) (allow default) (deny network-outbound)',
    ...targets.map((target) => `(allow network-outbound ${target})`),
    ...readOnly.map((folder) => `(deny file-write* (subpath ${quoted(folder)}))`),
    ...writable.map((folder) => `(allow file-write* (subpath ${quoted(folder)}))`),
  ];
  return ['/usr/bin/sandbox-exec', '-p', profile.join('\n')];
};

/** @throws if the system lacks the fence's prerequisites. */
export async function systemFence(pythonHooks: string): Promise<Fence | undefined> {
  return process.platform === 'linux' ? linuxFence(pythonHooks) : process.platform === 'darwin' ? macFence : undefined;
}

/**
 * Returns whether a program in the fence reaches a port of the sandbox, and not a decoy.
 * @param commandFor allows a port, and returns the fence's words and variables
 * @throws if the fence cannot run a program.
 */
export async function holds(commandFor: (port: number) => { words: string[]; env: object }): Promise<boolean> {
  const reached = new Set<number | undefined>();
  const servers = [0, 1].map(() =>
    createServer((socket) => {
      reached.add(socket.localPort);
      socket.on('error', () => {}).end();
    }),
  );
  try {
    const [own = 0, decoy = 0] = await Promise.all(servers.map((server) => listenOnLoopback(server)));
    const { words, env } = commandFor(own);
    const [executable = '', ...args] = [...words, process.execPath, '-e', probe, String(own), String(decoy)];
    await runCommand(executable, args, { ...limit, env: { ...env, ELECTRON_RUN_AS_NODE: '1' } });
    return reached.has(own) && !reached.has(decoy);
  } finally {
    for (const server of servers) server.close();
  }
}

export function whyNoFence(): Text {
  if (process.platform === 'linux')
    return text(
      'The Linux fence failed its check. It needs Linux 5.6 and python3 3.8 or later, and in a container the capability SYS_PTRACE.',
      'Linux 围栏未通过自检。它需要 Linux 5.6 和 python3 3.8 或更高版本；在容器中还需要 SYS_PTRACE 权限。',
    );
  return process.platform === 'darwin'
    ? text('The macOS fence, sandbox-exec, failed its check.', 'macOS 的围栏 sandbox-exec 未通过自检。')
    : text('This system has no fence, but WSL 2 can have one.', '此系统没有围栏，但可以在 WSL 2 中使用围栏。');
}
