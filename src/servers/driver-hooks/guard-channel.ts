/**
 * The files through which Break My Service keeps a program in its sandbox. The hooks of every language and the Linux
 * fence follow the same rules, so an attempt is refused and recorded once, by the first of them that sees it.
 *
 * 1. `$DISTRIBUTED_LAB_GUARD/rules` has one rule on each line. It only grows, and is read again for each attempt.
 *    - `local <host>`: the name or address stands for this machine, and is written as `localhost` in an address.
 *    - `allow <address>`: programs may connect to `host:port`, to any port of `host`, or to the socket at a path. Hosts
 *      are in lowercase, without brackets. A hook adds the addresses on which its program listens, and those to which an
 *      allowed name resolves.
 *    - `refuse <address>`: connections to it never go to the gate. The address can also be `*:port`.
 *    - `placeholder <number> <name>`: a name that is not allowed has resolved to this address in 240.0.0.0/4, which is
 *      reserved. The connection to it then reveals the port.
 *    - `read-only <folder>` and `writable <folder>`: the fence refuses changes in the first, except in the second.
 * 2. Before it refuses an attempt, a hook appends a line to `$DISTRIBUTED_LAB_GUARD/blocked`, such as
 *    `{"kind":"connection","target":"api.example:443","at":1700000000000,"file":"/app/pay.js","line":7}`. `at` is in Unix
 *    milliseconds. The kinds are in {@link blockedKinds}.
 * 3. The refusal then takes {@link refusalMs}, which shows whether a request waits for it. Nothing waits for a datagram.
 * 4. `$DISTRIBUTED_LAB_PROGRAMS` is set only if there is no fence. It lists the programs and native drivers that may run,
 *    separated by slashes, and the hooks refuse all others.
 * 5. If `$DISTRIBUTED_LAB_GATE` is set, a TCP connection goes to that loopback port instead of being refused. Its line in
 *    `blocked` then has `"link":"<gate's port>:<client's port>"`. The hooks make TLS clients trust `authority.pem`.
 */
export const guardVariable = 'DISTRIBUTED_LAB_GUARD';
export const programsVariable = 'DISTRIBUTED_LAB_PROGRAMS';
export const gateVariable = 'DISTRIBUTED_LAB_GATE';
export const guardFiles = { rules: 'rules', blocked: 'blocked', authority: 'authority.pem' } as const;
export const blockedKinds = ['connection', 'program', 'file'] as const;
export const refusalMs = 200;

/** Returns the name by which a program is listed, such as 'npm' for `C:\node\npm.cmd`. */
export const programName = (executable: string): string =>
  executable
    .replace(/^.*[\\/]/s, '')
    .replace(/\.(exe|cmd|bat)$/i, '')
    .toLowerCase();
