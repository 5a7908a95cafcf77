/** Installs the suites' prerequisites automatically on Debian and Ubuntu. On other systems, reports what to install. */
import { existsSync } from 'node:fs';
import type { DoctorFinding } from '../../src/common/protocol/lab-process-messages.ts';
import { allKinds, type ServerKind, serverName } from '../../src/common/servers/server-kinds.ts';
import { errorMessage } from '../../src/common/text/errors.ts';
import { text } from '../../src/common/text/text.ts';
import { buildZooKeeperAddon } from '../../src/engine/toolchains/zookeeper-addon.ts';
import { findPgBouncer } from '../../test/contract/patterns/conditions/support/pgbouncer.ts';
import { isFullSuite } from '../../test/support/full-suite.ts';
import { chromiumPath } from '../../test/support/panel/chromium.ts';
import { installCheckstyle, installPythonTools } from '../lint/tools.ts';
import { install, mayInstall, missing, unlockSudo } from '../setup/apt.ts';
import { installChinese } from '../setup/chinese-language-pack.ts';
import { interrupted } from '../setup/cleanup-on-exit.ts';
import { installCodeServer } from '../setup/code-server.ts';
import { type CondaKind, isFromConda, provideFromConda } from '../setup/conda-servers.ts';
import { provideConsul } from '../setup/consul.ts';
import { isEngineRunning, startEngine } from '../setup/container-engine.ts';
import { provideGo } from '../setup/go.ts';
import { buildImages, imagesAreBuilt } from '../setup/images.ts';
import { localize } from '../setup/language.ts';
import { installOldestEditor } from '../setup/oldest-editor.ts';
import { step } from '../setup/progress.ts';
import { run, succeeds } from '../setup/run-command.ts';
import { installedRuntimes, packagesOf } from '../setup/servers.ts';
import { provideExtension } from '../setup/vsix.ts';
import type { Prerequisite } from './suites.ts';

/** Receives the name of a download that failed, and the cause. */
export type ReportMissing = (name: string, why: string) => void;

/**
 * Starts installing missing prerequisites, in parallel where possible. Each promise resolves when its prerequisite is
 * ready, or rejects with a user-facing message. A download that only some of a suite's tests need does not hold back
 * the suite. Its failure goes to `report` instead.
 */
export function installPrerequisites(
  needs: ReadonlySet<Prerequisite>,
  report: ReportMissing,
): ReadonlyMap<Prerequisite, Promise<unknown>> {
  const attempt = (works: Downloads): Promise<unknown> => attemptEach(works, report);
  const packages = providePackages(needs);
  const go = packages.then(() => (needs.has('servers') || needs.has('linters')) && attempt({ Go: provideGo }));
  const servers = needs.has('servers') ? packages.then(serverDownloads).then(attempt) : packages;
  const images = allKinds.filter((kind) => !isFromConda(kind) && kind !== 'consul');
  const engine = needs.has('engine')
    ? Promise.all([packages.then(provideEngine).then(() => provideImages(images)), servers]).then(() =>
        attempt({ "Consul's image": () => provideImages(['consul']) }),
      )
    : packages;
  const buildAddon = (): Promise<void> => buildZooKeeperAddon((message) => console.log(localize(message)), interrupted);
  const withImage = (kind: CondaKind): Promise<void> =>
    Promise.all([provideFromConda(kind), engine]).then(() => provideImages([kind]));
  const works: Readonly<Record<Prerequisite, () => Promise<unknown>>> = {
    servers: () => Promise.all([servers, go]),
    engine: () => engine,
    mysql: () => withImage('mysql'),
    rabbitmq: () => withImage('rabbitmq'),
    addon: () => packages.then(() => attempt({ 'the ZooKeeper addon': buildAddon })),
    browser: () => packages.then(provideBrowser),
    vscode: () => Promise.all([installCodeServer(), attempt({ 'the Chinese language pack': installChinese })]),
    'oldest-vscode': () => packages.then(installOldestEditor),
    package: provideExtension,
    pip: () => packages,
    linters: () =>
      packages.then(() =>
        Promise.all([go, attempt({ Checkstyle: installCheckstyle, 'Ruff and mypy': installPythonTools })]),
      ),
  };
  return new Map(Array.from(needs, (need) => [need, works[need]()]));
}

/** Downloads by name. */
type Downloads = Readonly<Record<string, () => Promise<unknown>>>;

/** Runs the downloads in parallel, and reports each one that fails. */
function attemptEach(downloads: Downloads, report: ReportMissing): Promise<unknown> {
  return Promise.all(
    Object.entries(downloads).map(([name, work]) =>
      work().catch((error: unknown) => {
        interrupted.throwIfAborted();
        report(name, errorMessage(error));
      }),
    ),
  );
}

/**
 * Installs all Debian packages in a single call, because only one apt process can run at a time. Returns a `dlab
 * doctor` finding for each missing server that cannot be installed.
 */
async function providePackages(needs: ReadonlySet<Prerequisite>): Promise<readonly DoctorFinding[]> {
  const servers = needs.has('servers') ? await installedRuntimes() : undefined;
  if (!(await mayInstall())) return servers?.missing ?? [];
  const packages = servers ? packagesOf(servers) : [];
  if (needs.has('engine') && !(await isEngineRunning())) {
    if (!(await succeeds('docker', ['--version']))) packages.push('docker.io', 'docker-cli');
    else if (!existsSync('/usr/sbin/dockerd') && !existsSync('/usr/bin/dockerd')) packages.push('docker.io');
  }
  if (needs.has('servers'))
    packages.push(...(await missing(['python3', 'python3-venv', 'python3-redis', 'python3-kazoo', 'python3-psycopg'])));
  if (needs.has('servers') && isFullSuite && !(await succeeds('mvn', ['--version']))) packages.push('maven');
  if (needs.has('servers') && isFullSuite && !(await succeeds('javac', ['-version'])))
    packages.push('default-jdk-headless');
  if (needs.has('servers') && !(await findPgBouncer())) packages.push('pgbouncer');
  if (needs.has('linters') && !(await succeeds('java', ['-version']))) packages.push('default-jre-headless');
  if ((needs.has('pip') || needs.has('linters')) && !(await succeeds('python3', ['-m', 'pip', '--version'])))
    packages.push('python3-pip');
  if (needs.has('engine')) packages.push(...(await missing(['mmdebstrap', 'debian-archive-keyring'])));
  if (needs.has('browser')) packages.push(...(await missing(['chromium-headless-shell', 'fonts-noto-cjk'])));
  if (needs.has('addon')) packages.push(...(await missing(['g++', 'make', 'python3'])));
  if (packages.length === 0) return [];
  await unlockSudo();
  const names = [...new Set(packages)];
  await step(text(`Installing ${names.join(', ')}`, `安装 ${names.join('、')}`), (detail) => install(names, detail));
  return [];
}

/**
 * Returns the downloads of the servers that Debian does not package.
 * @throws Error with installation instructions if any other server is missing.
 */
async function serverDownloads(lacking: readonly DoctorFinding[]): Promise<Downloads> {
  if (lacking.length > 0) {
    throw new Error(lacking.map((finding) => `${localize(finding.text)} ${finding.fix ?? ''}`).join('\n'));
  }
  const { servers } = await import('../../src/servers/registry.ts');
  const jars = allKinds.map((kind) => [serverName(kind), async () => servers[kind].fetch?.(interrupted, () => {})]);
  return { ...Object.fromEntries(jars), Consul: provideConsul };
}

async function provideEngine(): Promise<void> {
  if (await isEngineRunning()) return;
  if (!(await mayInstall())) {
    throw new Error('No container engine is responding. Start Docker or Podman and run the tests again.');
  }
  await step(text('Starting Docker for the duration of the tests', '启动 Docker（测试结束后停止）'), startEngine);
}

async function provideImages(kinds: readonly ServerKind[]): Promise<void> {
  if (await imagesAreBuilt(kinds)) return;
  const title = text('Building container images for the tests (first run only)', '构建测试用容器镜像（仅此一次）');
  await step(title, (detail) => buildImages(kinds, detail));
}

async function provideBrowser(): Promise<void> {
  if (existsSync(chromiumPath())) return;
  const cli = ['node_modules/playwright-core/cli.js', 'install', '--with-deps', 'chromium'];
  await step(text('Installing Chromium', '安装 Chromium'), (detail) => run(process.execPath, cli, { line: detail }));
}
