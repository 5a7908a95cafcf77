/** Checks which prerequisites this machine has, and suggests commands to fix any problems. */

import {
  dockerPackages as engineOrigin,
  installCommand,
  startCommand,
} from '../../common/platform/executables/install-hints.ts';
import { unwritableFolders } from '../../common/platform/files/writable-folders.ts';
import { addonVersion, loadAddon } from '../../common/platform/node/zookeeper-addon.ts';
import { within } from '../../common/platform/timeouts.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import type { DoctorFinding } from '../../common/protocol/lab-process-messages.ts';
import type { Settings } from '../../common/protocol/settings.ts';
import {
  allKinds,
  fallbackNotices,
  isCommon,
  type ServerKind,
  serverKindInfo,
} from '../../common/servers/server-kinds.ts';
import { errorMessage, HumanError } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import { isOlder } from '../core/versions.ts';
import { servers } from '../registry.ts';
import { chooseAutomatically } from './choose-runtime.ts';
import { countStaleRecords } from './cleanup/sweep.ts';
import { type DockerApi, engineName, findContainerEngine } from './containers/docker-api.ts';
import { hasImage } from './containers/pull-image.ts';

/**
 * Timeout for each check in milliseconds. The timeout is generous because a JVM starts slowly while the other checks
 * are running in parallel.
 */
const checkTimeout = 20_000;
/**
 * Checks this machine, which takes at most {@link checkTimeout} milliseconds. Failures are reported as findings instead
 * of thrown. A finding's ID is 'node', 'engine', 'image', 'zookeeper-client', 'chosen', 'folder', 'leftovers' or a
 * server type.
 * @param labs the labs whose version requirements the installed servers must meet
 */
export async function diagnose(settings: Settings, labs: readonly LabInfo[] = []): Promise<DoctorFinding[]> {
  const checks: [id: string, check: () => Promise<DoctorFinding[]>][] = [
    // The first finding shows whether labs can start. The other findings add detail.
    ['chosen', () => readiness(settings)],
    ['node', () => Promise.resolve([node()])],
    ['engine', () => engineAndImages(settings)],
    ...allKinds.map((kind): [string, () => Promise<DoctorFinding[]>] => [kind, async () => [await server(kind, labs)]]),
    ['zookeeper-client', () => Promise.resolve([zooKeeperClient()])],
    ['leftovers', async () => [await leftovers()]],
  ];
  const found = await Promise.all(
    checks.map(async ([id, check]) => {
      try {
        return await within(checkTimeout, check(), () => new Error('no response'));
      } catch (error) {
        return [broken(id, error)];
      }
    }),
  );
  return found.flat();
}

function broken(id: string, error: unknown): DoctorFinding {
  if (error instanceof HumanError)
    return { id, status: 'broken', text: error.text, ...(error.next && { fix: error.next.en }) };
  const message = errorMessage(error);
  return {
    id,
    status: 'broken',
    text: text(`The ${id} check failed: ${message}`, `${id}：检查失败：${message}`),
  };
}

function node(): DoctorFinding {
  return { id: 'node', status: 'ok', text: text(`Node ${process.versions.node}`, `Node ${process.versions.node}`) };
}

async function engineAndImages(settings: Settings): Promise<DoctorFinding[]> {
  let engine: DockerApi;
  try {
    engine = await findContainerEngine();
  } catch (error) {
    if (!(error instanceof HumanError)) throw error;
    const status = error.code === 'no-engine' ? 'missing' : 'broken';
    const fix = error.code === 'no-engine' ? (startCommand() ?? installCommand(engineOrigin)) : error.next?.en;
    return [{ id: 'engine', status, text: error.text, ...(fix && { fix }) }];
  }
  const name = await engineName(engine);
  return [
    {
      id: 'engine',
      status: 'ok',
      text: text(`Container engine: ${name} at ${engine.address}`, `容器引擎：${name}，地址 ${engine.address}`),
    },
    ...(await Promise.all(Object.values(settings.images).map((name) => image(engine, name)))),
  ];
}

async function image(engine: DockerApi, name: string): Promise<DoctorFinding> {
  if (await hasImage(engine, name)) return { id: 'image', status: 'ok', text: text(`Image ${name}`, `镜像 ${name}`) };
  return {
    id: 'image',
    status: 'info',
    text: text(
      `Image ${name} will be pulled when it is first needed.`,
      `镜像 ${name} 尚未拉取，首次使用时会自动拉取。`,
    ),
    fix: `docker pull ${name}`,
  };
}

async function server(kind: ServerKind, labs: readonly LabInfo[]): Promise<DoctorFinding> {
  try {
    const { path, version: readVersion, toFetch } = await servers[kind].executable.find();
    const version = await readVersion();
    const full = `${serverKindInfo[kind].name} ${version}`.trim();
    if (toFetch) {
      const description = text(
        `${full} will be downloaded when its lab first starts (${toFetch} MB).`,
        `${full} 会在首次开始相应实验时下载（${toFetch} MB）。`,
      );
      return { id: kind, status: 'info', text: description };
    }
    const [fallback] = fallbackNotices([{ kind, version }]);
    if (fallback) {
      const fix = installCommand(servers[kind].executable.origin);
      const notice = text(`Without containers, ${fallback.en}`, `不使用容器时，${fallback['zh-cn']}`);
      return { id: kind, status: 'info', text: notice, ...(fix && { fix }) };
    }
    const [en, zh] = [`${full} at ${path}`, `${full}，位于 ${path}`];
    const old = tooOldFor(kind, version, labs);
    if (!old) return { id: kind, status: 'ok', text: text(en, zh) };
    return { id: kind, status: old.status, text: text(`${en}. ${old.text.en}`, `${zh}。${old.text['zh-cn']}`) };
  } catch (error) {
    if (!(error instanceof HumanError) || error.code !== 'no-server-binary') throw error;
    const fix = installCommand(servers[kind].executable.origin);
    // Servers that only specific labs need are optional.
    const status = isCommon(kind) ? 'missing' : 'info';
    return { id: kind, status, text: error.text, ...(fix && { fix }) };
  }
}

/** Describes which labs need a newer version of an installed server. Returns undefined if none do. */
export function tooOldFor(
  kind: ServerKind,
  version: string,
  labs: readonly LabInfo[],
): Pick<DoctorFinding, 'status' | 'text'> | undefined {
  const users = labs.flatMap(({ title, services }) => {
    const service = services.find((each) => each.kind === kind);
    return service ? [{ title, needed: service.version ?? '' }] : [];
  });
  const unsupported = users.filter(({ needed }) => isOlder(version, needed));
  const [needed] = unsupported.map((lab) => lab.needed).sort((a, b) => (isOlder(a, b) ? 1 : -1));
  if (needed === undefined) return undefined;
  const { home } = servers[kind].executable.origin;
  if (unsupported.length === users.length) {
    const statement = text(`Labs need ${needed} or later: ${home}`, `实验需要 ${needed} 或更新版本：${home}`);
    return { status: 'broken', text: statement };
  }
  const [en, zh] = (['en', 'zh-cn'] as const).map((language) => unsupported.map(({ title }) => title[language]));
  return {
    status: 'info',
    text: text(
      `Too old for ${en?.map((title) => `"${title}"`).join(', ')}. Install ${needed} or later: ${home}`,
      `版本过低，无法运行${zh?.map((title) => `“${title}”`).join('')}；这些实验需要 ${needed} 或更新版本：${home}`,
    ),
  };
}

/**
 * Reports which ZooKeeper client is in use. Clients run on the same Node version as this process, so they use the same
 * addon.
 */
function zooKeeperClient(): DoctorFinding {
  const { exports, reason, needsBuild } = loadAddon();
  const driver = exports
    ? text(`the native driver, zookeeper ${addonVersion}`, `原生驱动 zookeeper ${addonVersion}`)
    : text('the pure JavaScript node-zookeeper-client', '纯 JavaScript 的 node-zookeeper-client');
  return {
    id: 'zookeeper-client',
    status: exports ? 'ok' : 'info',
    text: text(
      `Clients connect to ZooKeeper with ${driver.en}, because ${reason.en}. Labs work with either driver.`,
      `客户端通过${driver['zh-cn']} 访问 ZooKeeper，因为${reason['zh-cn']}。两种驱动都能运行实验。`,
    ),
    ...(needsBuild && { fix: 'dlab doctor --build-zookeeper' }),
  };
}

const reasons: Record<'containers' | 'processes' | 'none', Text> = {
  containers: text('Ready. Labs will run in containers.', '可以开始了：实验将在容器中运行。'),
  processes: text(
    'Ready. Labs will run on the servers installed on this machine.',
    '可以开始了：实验将使用本机安装的服务器。',
  ),
  none: text(
    'Labs cannot run: no container engine is available, and some required servers are not installed.',
    '实验无法运行：既没有容器引擎，也没有装齐服务器。',
  ),
};

/** Reports whether labs can start. Adds a finding for each required folder that is not writable. */
async function readiness(settings: Settings): Promise<DoctorFinding[]> {
  const { runtime, ...finding } = await chosen(settings);
  const errors = await unwritableFolders(runtime === 'none' ? settings : { ...settings, runtime });
  if (errors.length === 0) return [finding];
  const summary = text('Labs cannot run: a required folder is not writable.', '实验无法运行：所需的文件夹不可写。');
  return [
    { id: 'chosen', status: 'broken', text: summary },
    ...errors.map(
      ({ text: cause, next }): DoctorFinding => ({
        id: 'folder',
        status: 'broken',
        text: next ? text(`${cause.en} ${next.en}`, `${cause['zh-cn']}${next['zh-cn']}`) : cause,
      }),
    ),
  ];
}

async function chosen(settings: Settings): Promise<DoctorFinding & { runtime: Settings['runtime'] | 'none' }> {
  if (settings.runtime !== 'auto') {
    const name = settings.runtime;
    return {
      runtime: name,
      id: 'chosen',
      status: 'info',
      text: text(`Runtime: ${name} (from your settings)`, `运行方式：${name}（由设置指定）`),
    };
  }
  const { runtime, because } = await chooseAutomatically(settings);
  const statement = reasons[runtime];
  const all = because
    ? text(`${statement.en} ${because.text.en}`, `${statement['zh-cn']}${because.text['zh-cn']}`)
    : statement;
  return { runtime, id: 'chosen', status: runtime === 'none' ? 'broken' : 'ok', text: all };
}

async function leftovers(): Promise<DoctorFinding> {
  const count = await countStaleRecords();
  if (count === 0)
    return { id: 'leftovers', status: 'ok', text: text('No leftovers from earlier sessions.', '没有之前会话的残留。') };
  return {
    id: 'leftovers',
    status: 'info',
    text: text(
      `${count} earlier ${count === 1 ? 'session' : 'sessions'} ended without cleaning up. The leftovers will be removed when the next lab starts.`,
      `有 ${count} 个之前的会话没有清理完，下次开始实验时会自动清理。`,
    ),
  };
}
