import type { ContainerFactory, ContainerPeers } from '../core/container.ts';
import type { Address } from '../network/link.ts';
import { redisConfiguration, replicationSettings } from './executable.ts';

const port = 6379;

export const redisContainer: ContainerFactory = (secret, peers) => {
  // Pass the password in a file, because every user on the container host can read command-line arguments.
  const target = '/distributed-lab.conf';
  const basis = { bind: '* -::*', 'protected-mode': 'no', dir: '/data', requirepass: secret };
  const content = redisConfiguration({ ...basis, ...(peers && replicationSettings(peers.secret, primaryOf(peers))) });
  return {
    port,
    command: ['redis-server', target],
    files: [{ target, content }],
    access: { password: peers?.secret ?? secret },
  };
};

/** Returns the address of this member's primary, or undefined if this member is the primary. */
function primaryOf({ id, addresses }: ContainerPeers): Address | undefined {
  const [first] = addresses;
  return first === undefined || first[0] === id ? undefined : { host: first[1], port };
}
