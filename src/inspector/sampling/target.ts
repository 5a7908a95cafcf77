/**
 * Converts a server URL to connection settings. Loads any certificate files, and reads the password from the
 * environment if necessary.
 */
import { readFile, stat } from 'node:fs/promises';
import { homedir } from 'node:os';
import { createSecureContext } from 'node:tls';
import { isLoopback, type ServerUrl } from '../../common/inspector/server-url.ts';
import { registerPassword } from '../../common/redaction/process-secrets.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import type { SecureEndpoint, TlsSettings } from '../../servers/core/tls-socket.ts';
import type { Target } from './connect.ts';
import { explain, passwordVariables } from './errors.ts';

export const primaryPasswordVariable = 'DISTRIBUTED_LAB_PRIMARY_PASSWORD';
const maxPemBytes = 2 * 1024 * 1024;

async function readPem(written: string): Promise<string> {
  const path = written.replace(/^~(?=[/\\])/, () => homedir());
  const file = await stat(path).catch(() => undefined);
  const pem = file?.isFile() && file.size <= maxPemBytes ? await readFile(path, 'utf8').catch(() => '') : '';
  if (pem.includes('-----BEGIN ')) return pem;
  const name = JSON.stringify(path);
  throw new HumanError(
    'bad-certificate-file',
    text(`${name} is not a readable PEM file of at most 2 MB.`, `${name} 不是可读取的 PEM 文件（最大 2 MB）。`),
    text(
      'Specify the full path in the URL. Convert JKS, PKCS #12 and DER files to PEM first.',
      '请在 URL 中填写完整路径。JKS、PKCS #12 和 DER 文件需先转换为 PEM。',
    ),
  );
}

async function tlsSettings({ mode, ca, cert, key }: ServerUrl['tls']): Promise<TlsSettings | false> {
  if (mode === 'disable') return false;
  const identity = cert && key ? { cert: await readPem(cert), key: await readPem(key) } : undefined;
  try {
    if (identity) createSecureContext(identity);
  } catch {
    throw new HumanError(
      'bad-certificate-file',
      text('The client certificate and key cannot be used together.', '客户端证书与私钥无法配合使用。'),
      text(
        'Check that sslkey is the unencrypted private key for sslcert.',
        '请确认 sslkey 是与 sslcert 对应且未加密的私钥。',
      ),
    );
  }
  const checks = {
    prefer: 'nothing',
    require: 'nothing',
    'verify-ca': 'issuer',
    'verify-full': 'issuer-and-host',
  } as const;
  return { verify: checks[mode], ...identity, ...(ca ? { ca: await readPem(ca) } : {}) };
}

/** Unless the URL has an `sslmode`, a password leaves the machine only for a server with a verified certificate. */
export function protectPassword({ hasTlsMode }: ServerUrl, endpoint: SecureEndpoint): SecureEndpoint {
  const isExposed = endpoint.password && !endpoint.tls && !isLoopback(endpoint);
  return isExposed && !hasTlsMode ? { ...endpoint, tls: { verify: 'issuer-and-host' } } : endpoint;
}

/** @throws HumanError 'bad-certificate-file' or 'access-denied' */
export async function targetOf(url: ServerUrl, environment: NodeJS.ProcessEnv): Promise<Target> {
  const { kind, hosts, user, database } = url;
  const variable = passwordVariables[kind];
  const password = url.password ?? (variable && environment[variable]);
  const primaryPassword = url.primary?.password ?? environment[primaryPasswordVariable];
  registerPassword(password);
  registerPassword(primaryPassword);
  const tls = await tlsSettings(url.tls);
  const endpoints = hosts.map((host) =>
    protectPassword(url, {
      ...host,
      tls,
      ...(url.allowPublicKeyRetrieval ? { allowPublicKeyRetrieval: true } : {}),
      // Omit the Redis user name 'default'. Redis 5 rejects all user names, and later versions use 'default' anyway.
      ...(user && !(kind === 'redis' && user === 'default') ? { user } : {}),
      ...(password ? { password } : {}),
      ...(database ? { database } : {}),
    }),
  );
  // ZooKeeper accepts incomplete credentials, and then hides the protected nodes.
  if (kind === 'zookeeper' && !user !== !password && endpoints[0]) throw explain(kind, endpoints[0], '', 'login');
  return { kind, endpoints: () => endpoints, tlsOptional: url.tls.mode === 'prefer', primaryPassword };
}
