/** Discovers and parses container engine addresses. */
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { HumanError } from '../../../common/text/errors.ts';
import { text } from '../../../common/text/text.ts';

/**
 * An address in DOCKER_HOST format, such as 'unix:///var/run/docker.sock', 'tcp://host:2375' or
 * 'npipe:////./pipe/docker_engine'.
 */
export type EngineAddress = string;

/** The options that `node:http` needs to connect to an engine. */
export interface EngineTransport {
  readonly socketPath?: string;
  readonly host?: string;
  readonly port?: number;
  readonly secure: boolean;
}

export interface Certificates {
  readonly ca?: Buffer;
  readonly cert?: Buffer;
  readonly key?: Buffer;
}

/** Returns the Docker CLI's configuration folder. */
function dockerFolder(): string {
  return process.env.DOCKER_CONFIG || join(homedir(), '.docker');
}

/**
 * Returns the addresses to try, in order. If DOCKER_HOST is set, it is the only address. Otherwise, the current Docker
 * context comes first, followed by the sockets of Docker, rootless Docker, Docker Desktop, Colima and Podman.
 */
export async function engineAddresses(): Promise<readonly EngineAddress[]> {
  if (process.env.DOCKER_HOST) return [process.env.DOCKER_HOST];
  const context = await contextAddress();
  if (process.platform === 'win32') return unique([context, 'npipe:////./pipe/docker_engine']);
  const home = homedir();
  // Outside a login session (for example, after `su`), XDG_RUNTIME_DIR is unset even though the folder exists.
  const run = process.env.XDG_RUNTIME_DIR || `/run/user/${process.getuid?.()}`;
  return unique([
    context,
    'unix:///var/run/docker.sock',
    `unix://${run}/docker.sock`,
    `unix://${home}/.docker/run/docker.sock`,
    `unix://${home}/.docker/desktop/docker.sock`,
    `unix://${home}/.colima/default/docker.sock`,
    `unix://${run}/podman/podman.sock`,
    'unix:///run/podman/podman.sock',
  ]);
}

function unique(addresses: readonly (string | undefined)[]): EngineAddress[] {
  return [...new Set(addresses.filter((address): address is string => Boolean(address)))];
}

/**
 * Returns the endpoint selected with `docker context use`. The Docker CLI stores it under a digest of the context's
 * name.
 */
async function contextAddress(): Promise<EngineAddress | undefined> {
  const folder = dockerFolder();
  try {
    const config = JSON.parse(await readFile(join(folder, 'config.json'), 'utf8')) as { currentContext?: string };
    const name = process.env.DOCKER_CONTEXT ?? config.currentContext;
    if (!name || name === 'default') return undefined;
    const id = createHash('sha256').update(name).digest('hex');
    const meta = JSON.parse(await readFile(join(folder, 'contexts', 'meta', id, 'meta.json'), 'utf8')) as {
      Endpoints?: { docker?: { Host?: string } };
    };
    return meta.Endpoints?.docker?.Host;
  } catch {
    return undefined;
  }
}

/**
 * Parses an address as the Docker CLI does. The text after 'unix://' or 'npipe://' is a literal path rather than a URL
 * component, and any non-empty DOCKER_TLS_VERIFY enables TLS.
 * Sources: cli/flags/options.go in github.com/docker/cli, client.ParseHostURL in github.com/moby/moby and, for pipe
 * names, https://nodejs.org/api/net.html#identifying-paths-for-ipc-connections
 * @throws HumanError 'bad-engine-address' if the address is malformed or unsupported.
 */
export function parseEngineAddress(address: EngineAddress): EngineTransport {
  const [, scheme, rest = ''] = /^(unix|npipe):\/\/(.+)$/.exec(address) ?? [];
  if (scheme) return { socketPath: scheme === 'unix' ? rest : rest.replaceAll('/', '\\'), secure: false };
  const url = URL.canParse(address) ? new URL(address) : undefined;
  if (!url || !['tcp:', 'http:', 'https:'].includes(url.protocol)) throw badAddress(address);
  const secure = url.protocol === 'https:' || Boolean(process.env.DOCKER_TLS_VERIFY);
  return { host: url.hostname.replace(/^\[|\]$/g, ''), port: Number(url.port || (secure ? 2376 : 2375)), secure };
}

/** Reads the CA certificate and client credentials for a TLS connection to the engine. Missing files are skipped. */
export async function certificates(): Promise<Certificates> {
  const folder = process.env.DOCKER_CERT_PATH || dockerFolder();
  const read = (name: string): Promise<Buffer | undefined> => readFile(join(folder, name)).catch(() => undefined);
  const [ca, cert, key] = await Promise.all([read('ca.pem'), read('cert.pem'), read('key.pem')]);
  return { ...(ca && { ca }), ...(cert && key && { cert, key }) };
}

function badAddress(address: EngineAddress): HumanError {
  const [what, next] = address.startsWith('ssh:')
    ? [
        text(
          `The container engine at ${address} cannot be used over SSH, because container ports would be published on the remote machine instead of this one.`,
          `无法通过 SSH 使用 ${address} 上的容器引擎：容器的端口开在那台机器上，而不在本机。`,
        ),
        text(
          'Open your folder on that machine (VS Code: Remote - SSH), or choose the "processes" runtime.',
          '请在那台机器上打开你的文件夹（VS Code 的 Remote - SSH），或把运行方式改为“processes”。',
        ),
      ]
    : [
        text(
          `The container engine address '${address}' is invalid or unsupported.`,
          `无法使用容器引擎地址“${address}”。`,
        ),
        text(
          'Set DOCKER_HOST to unix:///path or tcp://host:port.',
          '请把 DOCKER_HOST 设为 unix:///路径 或 tcp://主机:端口。',
        ),
      ];
  return new HumanError('bad-engine-address', what, next);
}
