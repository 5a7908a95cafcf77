/** Selects the runtime for an editor window or CLI command. */

import { dockerPackages as engineOrigin, installHint } from '../../common/platform/executables/install-hints.ts';
import { requireWritableFolders } from '../../common/platform/files/writable-folders.ts';
import type { Owner } from '../../common/platform/processes/process-identity.ts';
import type { Settings } from '../../common/protocol/settings.ts';
import { commonKinds, type ServerKind, serverName } from '../../common/servers/server-kinds.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { servers } from '../registry.ts';
import { ContainerRuntime } from './containers/container-runtime.ts';
import { type DockerApi, findContainerEngine } from './containers/docker-api.ts';
import { canPull, hasImage } from './containers/pull-image.ts';
import { ExternalRuntime } from './external/external-runtime.ts';
import { ProcessRuntime } from './processes/process-runtime.ts';
import type { Runtime } from './runtime.ts';

/** Ping timeout for a container engine that is awake, in milliseconds. A slower engine is not suitable for labs. */
const engineLimit = 1500;
/** Timeout for checking whether the registry has an image, in milliseconds. */
const registryLimit = 4000;

/** The runtime that `auto` selects on this machine. */
export interface RuntimeChoice {
  readonly runtime: 'containers' | 'processes' | 'none';
  /** The reason why containers cannot be used, if any. */
  readonly because: HumanError | undefined;
}

/**
 * Chooses a runtime, in this order of preference:
 * 1. Containers, if a container engine responds and the images are present or can be pulled.
 * 2. Local processes, if the servers are installed.
 * 3. Containers, if a container engine responds but cannot pull the missing images.
 */
export async function chooseAutomatically(
  settings: Settings,
  kinds: readonly ServerKind[] = commonKinds,
): Promise<RuntimeChoice> {
  const installed = areInstalled(kinds);
  let because: HumanError;
  try {
    const engine = await findContainerEngine(engineLimit);
    const absent = await unavailableImages(
      engine,
      kinds.map((kind) => settings.images[kind]),
      installed,
    );
    // If the servers are not installed locally, choose containers even when images are missing. If the image pull then
    // fails, the user gets a more specific error message.
    if (absent.length === 0 || !(await installed)) return { runtime: 'containers', because: undefined };
    because = cannotPull(absent);
  } catch (error) {
    if (!(error instanceof HumanError)) throw error;
    because = error;
  }
  return { runtime: (await installed) ? 'processes' : 'none', because };
}

/**
 * Returns the images that are missing and cannot be pulled. If the servers are not installed locally, this function
 * returns all missing images without checking the registry.
 */
async function unavailableImages(
  engine: DockerApi,
  images: readonly string[],
  installed: Promise<boolean>,
): Promise<string[]> {
  const present = await Promise.all(images.map((image) => hasImage(engine, image)));
  const absent = images.filter((_, i) => !present[i]);
  if (absent.length === 0 || !(await installed)) return absent;
  const pullable = await Promise.all(absent.map((image) => canPull(engine, image, registryLimit)));
  return absent.filter((_, i) => !pullable[i]);
}

async function areInstalled(kinds: readonly ServerKind[]): Promise<boolean> {
  const found = await Promise.allSettled(kinds.map((kind) => servers[kind].executable.find()));
  return found.every(({ status }) => status === 'fulfilled');
}

function cannotPull(images: readonly string[]): HumanError {
  return new HumanError(
    'image-refused',
    text(
      `The container engine does not have ${images.join(', ')} and cannot pull ${images.length === 1 ? 'it' : 'them'} from the registry.`,
      `容器引擎中没有 ${images.join('、')}，也无法从镜像仓库获取。`,
    ),
    text(`Try \`docker pull ${images[0]}\`.`, `请尝试 \`docker pull ${images[0]}\`。`),
  );
}

/**
 * Creates the runtime that the settings specify. With 'auto', this can take a few seconds if an engine is unresponsive.
 * @param kinds the server types that 'auto' must be able to run
 * @throws HumanError 'no-runtime' if 'auto' finds neither an engine nor the servers, or an error from
 * `requireWritableFolders`.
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
      `No runtime is available. Not all required servers (${names.join(', ')}) are installed locally. ${because?.text.en ?? 'No container engine is responding.'}`,
      `没有可用的运行环境：${because?.text['zh-cn'] ?? '没有可用的容器引擎。'}本机也没有装齐所需的服务器（${names.join('、')}）。`,
    ),
    text(
      `Run "Distributed Lab: Doctor" for details. To use containers, you need a running container engine. ${engine.en}`,
      `详情请运行“Distributed Lab: 环境诊断”。使用容器需要正在运行的容器引擎。${engine['zh-cn']}`,
    ),
    { cause: because },
  );
}
