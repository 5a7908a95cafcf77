/** Parses the server addresses that users enter in the settings. */

import { redactUrl } from '../../../common/redaction/credential-patterns.ts';
import { registerPasswordsIn } from '../../../common/redaction/process-secrets.ts';
import type { CommonKind } from '../../../common/servers/server-kinds.ts';
import { HumanError } from '../../../common/text/errors.ts';
import { text } from '../../../common/text/text.ts';
import type { Endpoint } from '../../core/admin.ts';

const forms: Record<CommonKind, string> = {
  redis: 'redis://[user:password@]host[:port]',
  zookeeper: 'host[:port]',
  postgres: 'postgres://user:password@host[:port]/database',
};

const ports: Record<CommonKind, number> = { redis: 6379, zookeeper: 2181, postgres: 5432 };
const schemes: Record<CommonKind, readonly string[]> = {
  redis: ['redis:'],
  zookeeper: ['zookeeper:'],
  postgres: ['postgres:', 'postgresql:'],
};

/**
 * Parses a comma-separated list of addresses. For Redis and ZooKeeper, a plain 'host:port' is accepted.
 * @throws HumanError 'bad-address' if an address is malformed or unsupported.
 */
export function parseAddresses(kind: CommonKind, setting: string): readonly Endpoint[] {
  registerPasswordsIn(setting);
  const parts = setting.split(',').map((part) => part.trim());
  try {
    return parts.filter((part) => part !== '').map((part) => parseAddress(kind, part));
  } catch {
    // Build the error from the whole setting rather than from one address. If a password contains a comma, splitting
    // the setting breaks the password into fragments that cannot be redacted.
    throw badAddress(kind, setting);
  }
}

/** @throws if the address is malformed or unsupported */
function parseAddress(kind: CommonKind, address: string): Endpoint {
  const url = new URL(address.includes('://') ? address : `${schemes[kind][0]}//${address}`);
  const path = decodeURIComponent(url.pathname.slice(1));
  // Labs always use Redis database 0 and the ZooKeeper root path. The lab proxies do not support TLS or other Redis
  // databases.
  const wrongPath = kind === 'postgres' ? path === '' : path !== '' && !(kind === 'redis' && path === '0');
  if (!schemes[kind].includes(url.protocol) || url.hostname === '' || wrongPath || url.search !== '') {
    throw new Error('Unsupported address');
  }
  return {
    host: url.hostname.replace(/^\[|\]$/g, ''),
    port: Number(url.port || ports[kind]),
    ...(url.username !== '' && { user: decodeURIComponent(url.username) }),
    ...(url.password !== '' && { password: decodeURIComponent(url.password) }),
    ...(kind === 'postgres' && { database: path }),
  };
}

function badAddress(kind: CommonKind, address: string): HumanError {
  const shown = redactUrl(address);
  const setting = `distributedLab.external.${kind}`;
  return new HumanError(
    'bad-address',
    text(
      `'${shown}' in ${setting} is not an address of the form ${forms[kind]}.`,
      `${setting} 中的“${shown}”不符合格式 ${forms[kind]}。`,
    ),
    text(
      'TLS, URL parameters and Redis databases other than 0 are not supported. For a TLS server, use the address of a tunnel.',
      '不支持 TLS、附加参数以及 Redis 的其他数据库；如需 TLS，请填写隧道的地址。',
    ),
  );
}
