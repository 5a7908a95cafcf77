/** What this machine has, what it lacks, and the command that mends it. */

import { dockerPackages as engineOrigin, installCommand, startCommand } from '../platform/executables/install-hints.ts';
import { unwritableFolders } from '../platform/files/writable-folders.ts';
import { addonPackage, addonVersion } from '../platform/node/zookeeper-addon.ts';
import { within } from '../platform/timeouts.ts';
import type { LabInfo } from '../protocol/catalogue.ts';
import { errorMessage, HumanError } from '../protocol/errors.ts';
import type { DoctorFinding } from '../protocol/lab-process-messages.ts';
import { allKinds, isCommon, type ServerKind, serverKindInfo } from '../protocol/server-kinds.ts';
import type { Settings } from '../protocol/settings.ts';
import type { Text } from '../protocol/text.ts';
import { text } from '../protocol/text.ts';
import { isOlder } from '../servers/core/versions.ts';
import { servers } from '../servers/registry.ts';
import { chooseAutomatically } from './choose-runtime.ts';
import { countStaleRecords } from './cleanup/sweep.ts';
import type { DockerApi } from './containers/docker-api.ts';
import { engineName, findContainerEngine } from './containers/docker-api.ts';
import { hasImage } from './containers/pull-image.ts';

/** The longest that one examination may take, ms; they run side by side, and a busy machine is slow to start a JVM. */
const examinationLimit = 20_000;
/**
 * Examines this machine; takes up to 8 s when something is silent. Never throws: what fails is a finding.
 * @param labs those that are to run here, for what the installed servers are too old for
 * Findings have the ids 'node', 'engine', 'image', those of the kinds of servers, 'zookeeper-client', 'chosen', 'folder', 'leftovers'.
 */
export async function diagnose(settings: Settings, labs: readonly LabInfo[] = []): Promise<DoctorFinding[]> {
  const examinations: [id: string, examine: () => Promise<DoctorFinding[]>][] = [
    // Whether one can start comes first; all else is what would add to it.
    ['chosen', () => readiness(settings)],
    ['node', () => Promise.resolve([node()])],
    ['engine', () => engineAndImages(settings)],
    ...allKinds.map((kind): [string, () => Promise<DoctorFinding[]>] => [kind, async () => [await server(kind, labs)]]),
    ['zookeeper-client', () => Promise.resolve([zooKeeperClient()])],
    ['leftovers', async () => [await left()]],
  ];
  const found = await Promise.all(
    examinations.map(async ([id, examine]) => {
      try {
        return await within(examinationLimit, examine(), () => new Error('no answer'));
      } catch (error) {
        return [broken(id, error)];
      }
    }),
  );
  return found.flat();
}

function broken(id: string, error: unknown): DoctorFinding {
  if (error instanceof HumanError)
    return { id, status: 'broken', text: error.text, ...(error.next && { mend: error.next.en }) };
  const message = errorMessage(error);
  return {
    id,
    status: 'broken',
    text: text(`${id}: the examination failed: ${message}`, `${id}：检查失败：${message}`),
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
    const mend = error.code === 'no-engine' ? (startCommand() ?? installCommand(engineOrigin)) : error.next?.en;
    return [{ id: 'engine', status, text: error.text, ...(mend && { mend }) }];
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
      `Image ${name} is not here yet; it is fetched when first needed.`,
      `镜像 ${name} 尚未拉取，首次使用时会自动拉取。`,
    ),
    mend: `docker pull ${name}`,
  };
}

async function server(kind: ServerKind, labs: readonly LabInfo[]): Promise<DoctorFinding> {
  try {
    const { path, version: ask, toFetch } = await servers[kind].executable.find();
    const version = await ask();
    const full = `${serverKindInfo[kind].name} ${version}`.trim();
    if (toFetch) {
      const words = text(
        `${full} is fetched when its lab first starts (${toFetch} MB).`,
        `${full} 会在首次开始相应实验时下载（${toFetch} MB）。`,
      );
      return { id: kind, status: 'info', text: words };
    }
    const [en, zh] = [`${full} at ${path}`, `${full}，位于 ${path}`];
    const old = tooOldFor(kind, version, labs);
    if (!old) return { id: kind, status: 'ok', text: text(en, zh) };
    return { id: kind, status: old.status, text: text(`${en}. ${old.text.en}`, `${zh}。${old.text['zh-cn']}`) };
  } catch (error) {
    if (!(error instanceof HumanError) || error.code !== 'no-server-binary') throw error;
    const mend = installCommand(servers[kind].executable.origin);
    // Nothing is broken without one that a single lab is about.
    const status = isCommon(kind) ? 'missing' : 'info';
    return { id: kind, status, text: error.text, ...(mend && { mend }) };
  }
}

/** What an installed server is too old for; undefined: for no lab. */
export function tooOldFor(
  kind: ServerKind,
  version: string,
  labs: readonly LabInfo[],
): Pick<DoctorFinding, 'status' | 'text'> | undefined {
  const users = labs.flatMap(({ title, services }) => {
    const service = services.find((each) => each.kind === kind);
    return service ? [{ title, needed: service.version ?? '' }] : [];
  });
  const without = users.filter(({ needed }) => isOlder(version, needed));
  const [needed] = without.map((lab) => lab.needed).sort((a, b) => (isOlder(a, b) ? 1 : -1));
  if (needed === undefined) return undefined;
  const { home } = servers[kind].executable.origin;
  if (without.length === users.length) {
    const said = text(`Labs need ${needed} or later: ${home}`, `实验需要 ${needed} 或更新版本：${home}`);
    return { status: 'broken', text: said };
  }
  const [en, zh] = (['en', 'zh-cn'] as const).map((language) => without.map(({ title }) => title[language]));
  return {
    status: 'info',
    text: text(
      `Too old for ${en?.join(', ')}, which need ${needed} or later: ${home}`,
      `版本过低，无法运行${zh?.map((title) => `“${title}”`).join('')}；这些实验需要 ${needed} 或更新版本：${home}`,
    ),
  };
}

/** Clients run on this Node, so what is made for it is what they have. */
function zooKeeperClient(): DoctorFinding {
  if (addonPackage()) {
    const name = `zookeeper ${addonVersion}`;
    return {
      id: 'zookeeper-client',
      status: 'ok',
      text: text(
        `Clients speak to ZooKeeper by its native client, ${name}.`,
        `客户端通过原生库 ${name} 访问 ZooKeeper。`,
      ),
    };
  }
  return {
    id: 'zookeeper-client',
    status: 'info',
    text: text(
      'Clients speak to ZooKeeper by node-zookeeper-client, which is JavaScript; the native client is not compiled for this Node. Labs are the same with both.',
      '客户端通过纯 JavaScript 的 node-zookeeper-client 访问 ZooKeeper；当前 Node 没有编译好的原生客户端。两者做实验没有区别。',
    ),
  };
}

const reasons: Record<'containers' | 'processes' | 'none', Text> = {
  containers: text('You can start: labs run in containers.', '可以开始了：实验将在容器中运行。'),
  processes: text(
    'You can start: labs run on the servers installed on this machine.',
    '可以开始了：实验将使用本机安装的服务器。',
  ),
  none: text(
    'Labs cannot run: there is neither an engine nor the servers.',
    '实验无法运行：既没有容器引擎，也没有装齐服务器。',
  ),
};

/** Whether labs can start, followed by each unwritable folder that prevents it. */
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
      text: text(`Runtime: ${name} (by the settings)`, `运行方式：${name}（由设置指定）`),
    };
  }
  const { runtime, because } = await chooseAutomatically(settings);
  const said = reasons[runtime];
  const all = because ? text(`${said.en} ${because.text.en}`, `${said['zh-cn']}${because.text['zh-cn']}`) : said;
  return { runtime, id: 'chosen', status: runtime === 'none' ? 'broken' : 'ok', text: all };
}

async function left(): Promise<DoctorFinding> {
  const count = await countStaleRecords();
  if (count === 0)
    return { id: 'leftovers', status: 'ok', text: text('Nothing is left of earlier windows.', '没有之前窗口的残留。') };
  return {
    id: 'leftovers',
    status: 'info',
    text: text(
      `${count} earlier ${count === 1 ? 'window' : 'windows'} ended without tidying up; the next lab does it.`,
      `有 ${count} 个之前的窗口没有清理完，下次开始实验时会自动清理。`,
    ),
  };
}
