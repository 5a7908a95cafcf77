/** Keeps the user's programs in the sandbox for the length of a session, with the hooks and the system's fence. */

import { randomUUID } from 'node:crypto';
import { lookup } from 'node:dns/promises';
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { realpath, writeFile } from 'node:fs/promises';
import { hostname, networkInterfaces } from 'node:os';
import { isAbsolute, join, resolve } from 'node:path';
import { rootCertificates } from 'node:tls';
import { removeFolder, temporaryFolder } from '../../../common/platform/processes/owned-resources.ts';
import { memoized } from '../../../common/run-model/interval-index.ts';
import { errorMessage } from '../../../common/text/errors.ts';
import { joinSentences, text } from '../../../common/text/text.ts';
import {
  gateVariable,
  guardFiles,
  guardVariable,
  programName,
  programsVariable,
} from '../../../servers/driver-hooks/guard-channel.ts';
import { startsJava } from '../../../servers/driver-hooks/java-launchers.ts';
import { AppFileError } from '../../setup/service-file/app-file-error.ts';
import type { App } from '../../setup/service-file/read.ts';
import { defaultPorts, parseHost } from '../../setup/service-file/server-addresses.ts';
import type { Launch } from '../processes/environment.ts';
import { type Authority, createAuthority } from './authority.ts';
import { type Blocked, BlockedLog, type Obstacle } from './blocked-log.ts';
import { type Fence, holds, systemFence, whyNoFence } from './fence.ts';
import { hookedPrograms } from './hooked-programs.ts';
import type { ProjectCopy } from './project-copy.ts';

/** A guessed reply would only mislead the client of a database or of a cloud's metadata service. */
const neverAnswered = [
  ...Object.values(defaultPorts).map((port) => `*:${port}`),
  '169.254.169.254',
  'metadata.google.internal',
];

const withoutBrackets = (address: string): string => address.replace(/[[\]\n]/g, '');

export class Guard {
  readonly blocked: BlockedLog;
  /** Set by {@link start}. */
  authority!: Authority;
  readonly #app: App;
  readonly #files: ProjectCopy;
  readonly #folder: string;
  readonly #allowed = new Set<string>();
  readonly #localNames = [
    ...['localhost', '127.0.0.1', '::1', '0.0.0.0', '::', hostname().toLowerCase()],
    ...Object.values(networkInterfaces()).flatMap((addresses = []) => addresses.map(({ address }) => address)),
  ];
  #fence: Fence | undefined;
  /** Returns the authorities for a program without hooks. They replace its own file, or the usual ones that `outside` needs. */
  readonly #bundleWith = memoized((own: string): string => {
    const path = join(this.#folder, `${randomUUID()}.pem`);
    const usual = this.#app.config.outside.length > 0 ? rootCertificates.join('\n') : '';
    writeFileSync(path, this.authority.certificate + (own ? readFileSync(own, 'utf8') : usual));
    return path;
  });

  static async open(app: App, files: ProjectCopy): Promise<Guard> {
    return new Guard(app, files, await temporaryFolder('guard'));
  }

  private constructor(app: App, files: ProjectCopy, folder: string) {
    this.#app = app;
    this.#files = files;
    this.#folder = folder;
    this.blocked = new BlockedLog(join(folder, guardFiles.blocked), app.config.unneeded, (path) => files.toReal(path));
    this.#addRules('local', this.#localNames);
    this.#addRules('refuse', [...neverAnswered, ...app.config.unneeded.map(withoutBrackets)]);
    this.#addRules('read-only', files.originals);
    this.#addRules('writable', files.exempt);
  }

  /** Whether a program may run that neither the hooks nor a fence keep in the sandbox. */
  get hasGaps(): boolean {
    return !this.#fence && this.#app.config.unfenced.length > 0;
  }

  /** Whether the service may use state that the search does not see, such as that of a test double. */
  get mayCallOut(): boolean {
    const { outside, services } = this.#app.config;
    return this.hasGaps || outside.length > 0 || Object.values(services).some(({ helper }) => helper);
  }

  /** Allows what `outside` names, creates the certificate authority, and probes the fence. */
  async start(pythonHooks: string, log: (line: string) => void): Promise<void> {
    const allowed = this.#app.config.outside.map((entry) => this.#allowOutside(entry));
    const others = Promise.all([...allowed, this.#createAuthority()]);
    try {
      const fence = await systemFence(pythonHooks);
      const commandFor = (port: number): { words: string[]; env: object } => {
        this.allow([{ host: 'localhost', port }]);
        return {
          words: this.#wordsOf(fence),
          env: { ...process.env, NODE_OPTIONS: '', [guardVariable]: this.#folder },
        };
      };
      if (fence && (await holds(commandFor))) this.#fence = fence;
      else log('No fence is available.');
    } catch (error) {
      log(`No fence is available: ${errorMessage(error)}`);
    }
    this.blocked.forget();
    await others;
  }

  /** Records a connection that the gate could not answer. Later ones to its address are refused at once. */
  refuse(attempt: Blocked, obstacle: Obstacle): void {
    this.blocked.add({ ...attempt, obstacle });
    this.#addRules('refuse', [withoutBrackets(attempt.target)]);
  }

  /** Returns the variables that send a program's other connections to a gate, and let it trust the gate. */
  gateVariables(port: number, { cwd, env }: Pick<Launch, 'cwd' | 'env'>): Record<string, string> {
    const own = env['SSL_CERT_FILE'] && resolve(cwd, env['SSL_CERT_FILE']);
    return { [gateVariable]: String(port), SSL_CERT_FILE: this.#bundleWith(own && existsSync(own) ? own : '') };
  }

  /** @param addresses a port of 0 stands for all ports, and a host can be the path of a socket */
  allow(addresses: Iterable<{ readonly host: string; readonly port: number }>): void {
    const written = Array.from(addresses, ({ host, port }) => {
      const name = this.#localNames.includes(host) ? 'localhost' : host;
      return port ? `${name}:${port}` : name;
    });
    const added = written.filter((address) => !this.#allowed.has(address));
    for (const address of added) this.#allowed.add(address);
    this.#addRules('allow', added);
  }

  /**
   * Returns the words that precede a command, and the variables that it needs.
   * @throws AppFileError if nothing would keep the program in the sandbox.
   */
  confine(launch: Launch, hasJavaAgent: boolean): { fence: string[]; env: Record<string, string> } {
    const env = { [guardVariable]: this.#folder };
    const name = programName(launch.argv[0] ?? '');
    const trusted = this.#app.config.unfenced.map(programName);
    if (this.#fence || trusted.includes(name)) return { fence: this.#wordsOf(this.#fence), env };
    const hooked = hookedPrograms(launch, hasJavaAgent);
    if (hooked.includes(name))
      return { fence: [], env: { ...env, [programsVariable]: [...hooked, ...trusted].join('/') } };
    const field = `"unfenced": ${JSON.stringify([...this.#app.config.unfenced, name])}`;
    const noHooks = startsJava(name)
      ? text(
          'The Java agent could not be built. It needs a JDK and one download from Maven Central.',
          '无法构建 Java agent：它需要 JDK，并需要从 Maven Central 下载一次。',
        )
      : text('Only Node.js, Python and Java programs load the hooks.', '只有 Node.js、Python 和 Java 程序会加载钩子。');
    throw new AppFileError(
      this.#app,
      ['start'],
      text(
        `${name} was not started, because nothing on this machine can keep it in the sandbox`,
        `没有启动 ${name}，因为本机无法把它限制在沙箱之内`,
      ),
      joinSentences([
        noHooks,
        whyNoFence(),
        text(
          `If you are sure that it uses no real server or provider, add ${field}.`,
          `如果确定它不会使用真实的服务器或外部服务，请添加 ${field}。`,
        ),
      ]),
    );
  }

  close(): Promise<void> {
    return removeFolder(this.#folder);
  }

  async #createAuthority(): Promise<void> {
    this.authority = await createAuthority();
    await writeFile(join(this.#folder, guardFiles.authority), this.authority.certificate);
  }

  /** The fence sees only the address to which a name in the hosts file resolves, and a socket's real path. */
  async #allowOutside(entry: string): Promise<void> {
    const { host, port } = parseHost(entry.toLowerCase(), 0) ?? { host: entry, port: 0 };
    const others = isAbsolute(host)
      ? realpath(host).then((path) => [path])
      : lookup(host, { all: true }).then((found) => found.map(({ address }) => address));
    this.allow([host, ...(await others.catch(() => []))].map((one) => ({ host: one, port })));
  }

  #wordsOf(fence: Fence | undefined): string[] {
    return (
      fence?.({ allowed: [...this.#allowed], readOnly: this.#files.originals, writable: this.#files.exempt }) ?? []
    );
  }

  #addRules(kind: string, values: readonly string[]): void {
    appendFileSync(join(this.#folder, guardFiles.rules), values.map((value) => `${kind} ${value}\n`).join(''));
  }
}
