/** Which runtime a window uses. */

import { dockerPackages as engineOrigin, installHint } from '../platform/executables/install-hints.ts';
import { requireWritableFolders } from '../platform/files/writable-folders.ts';
import type { Owner } from '../platform/processes/process-identity.ts';
import { HumanError } from '../protocol/errors.ts';
import { commonKinds, type ServerKind, serverName } from '../protocol/server-kinds.ts';
import type { Settings } from '../protocol/settings.ts';
import { text } from '../protocol/text.ts';
import { servers } from '../servers/registry.ts';
import { ContainerRuntime } from './containers/container-runtime.ts';
import type { DockerApi } from './containers/docker-api.ts';
import { findContainerEngine } from './containers/docker-api.ts';
import { canPull, hasImage } from './containers/pull-image.ts';
import { ExternalRuntime } from './external/external-runtime.ts';
import { ProcessRuntime } from './processes/process-runtime.ts';
import type { Runtime } from './runtime.ts';

/** An engine that takes longer is not one to start a lab on, ms. */
const engineLimit = 1500;
/** How long the registry may take to say whether it has an image, ms. */
const registryLimit = 4000;

/** What `auto` comes to here, and why. */
export interface RuntimeChoice {
  readonly runtime: 'containers' | 'processes' | 'none';
  /** Why not containers, where that is so. */
  readonly because: HumanError | undefined;
}

/**
 * Containers if an engine answers and has the images, or can get them; else processes if the servers are installed. An
 * engine whose registry is out of reach is of no use, and neither is one that answers when nothing else could run.
 */
export async function chooseAutomatically(
  settings: Settings,
  kinds: readonly ServerKind[] = commonKinds,
): Promise<RuntimeChoice> {
  const installed = areInstalled(kinds);
  let because: HumanError;
  try {
    const engine = await findContainerEngine(engineLimit);
    const absent = await imagesOutOfReach(
      engine,
      kinds.map((kind) => settings.images[kind]),
      installed,
    );
    // With nothing installed the pull's own error is the best there is to tell.
    if (absent.length === 0 || !(await installed)) return { runtime: 'containers', because: undefined };
    because = outOfReach(absent);
  } catch (error) {
    if (!(error instanceof HumanError)) throw error;
    because = error;
  }
  return { runtime: (await installed) ? 'processes' : 'none', because };
}

/** Images that are not there; whether they could be pulled is asked only when there is something else to run. */
async function imagesOutOfReach(
  engine: DockerApi,
  images: readonly string[],
  installed: Promise<boolean>,
): Promise<string[]> {
  const there = await Promise.all(images.map((image) => hasImage(engine, image)));
  const absent = images.filter((_, i) => !there[i]);
  if (absent.length === 0 || !(await installed)) return absent;
  const pullable = await Promise.all(absent.map((image) => canPull(engine, image, registryLimit)));
  return absent.filter((_, i) => !pullable[i]);
}

async function areInstalled(kinds: readonly ServerKind[]): Promise<boolean> {
  const found = await Promise.allSettled(kinds.map((kind) => servers[kind].executable.find()));
  return found.every(({ status }) => status === 'fulfilled');
}

function outOfReach(images: readonly string[]): HumanError {
  return new HumanError(
    'image-refused',
    text(
      `The container engine has not got ${images.join(', ')} and cannot get it from its registry.`,
      `容器引擎中没有 ${images.join('、')}，也无法从镜像仓库获取。`,
    ),
    text(`Try \`docker pull ${images[0]}\`.`, `请尝试 \`docker pull ${images[0]}\`。`),
  );
}

/**
 * The runtime that the settings ask for. For 'auto' it takes up to a few seconds when an engine is silent.
 * @param kinds the servers that 'auto' must be able to run
 * @throws HumanError 'no-runtime' when 'auto' finds neither an engine nor the servers; the errors of `requireWritableFolders`
 */
export async function chooseRuntime(
  settings: Settings,
  owner: Owner,
  kinds: readonly ServerKind[] = commonKinds,
): Promise<Runtime> {
  const { runtime, because } =
    settings.runtime === 'auto'
      ? await chooseAutomatically(settings, kinds)
      : { runtime: settings.runtime, because: undefined };
  if (runtime === 'none') throw noRuntime(because, kinds);
  await requireWritableFolders({ ...settings, runtime });
  switch (runtime) {
    case 'containers':
      return new ContainerRuntime(settings, owner);
    case 'processes':
      return new ProcessRuntime();
    case 'external':
      return new ExternalRuntime(settings, owner);
  }
}

function noRuntime(because: HumanError | undefined, kinds: readonly ServerKind[]): HumanError {
  const names = kinds.map(serverName);
  const engine = installHint(engineOrigin);
  return new HumanError(
    'no-runtime',
    text(
      `There is nothing to run servers on: ${because?.text.en ?? 'no container engine answers.'} Not all required servers (${names.join(', ')}) are installed either.`,
      `没有可用的运行环境：${because?.text['zh-cn'] ?? '没有可用的容器引擎。'}本机也没有装齐所需的服务器（${names.join('、')}）。`,
    ),
    text(
      `For containers: ${engine.en} "Distributed Lab: Doctor" tells the rest.`,
      `使用容器：${engine['zh-cn']}。其余请看“Distributed Lab: 环境诊断”。`,
    ),
    { cause: because },
  );
}
