import type { Address } from '../../network/link.ts';
import type { ContainerFactory, ContainerPeers } from '../core/container.ts';
import { redisConfiguration, replicationSettings } from './executable.ts';

const port = 6379;

export const redisContainer: ContainerFactory = (own, peers) => {
  // The password in a file: an argument could be read by every user of the machine that runs the engine.
  const target = '/distributed-lab.conf';
  const basis = { bind: '* -::*', 'protected-mode': 'no', dir: '/data', requirepass: own };
  const content = redisConfiguration({ ...basis, ...(peers && replicationSettings(peers.secret, primaryOf(peers))) });
  return {
    port,
    command: ['redis-server', target],
    files: [{ target, content }],
    access: { password: peers?.secret ?? own },
  };
};

/** Where a member reaches the one that it follows; undefined: it leads. */
function primaryOf({ id, addresses }: ContainerPeers): Address | undefined {
  const [first] = addresses;
  return first === undefined || first[0] === id ? undefined : { host: first[1], port };
}
