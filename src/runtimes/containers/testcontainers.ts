/** Testcontainers, loaded when the first container is started, and made to behave. */
import type { GenericContainer } from 'testcontainers';
import type { Settings } from '../../protocol/settings.ts';
import type { ContainerSpec } from '../../servers/core/container.ts';
import { certificates, parseEngineAddress } from './docker-address.ts';
import type { DockerApi } from './docker-api.ts';

/** An image, and what it is told. */
export interface ImageSpec extends ContainerSpec {
  readonly image: string;
}

export interface ContainerOptions {
  readonly spec: ImageSpec;
  readonly labels: Readonly<Record<string, string>>;
  readonly limits: Settings['containers'];
  /** The engine's address at which ports are published; undefined: all of them. */
  readonly publishAt: string | undefined;
  /** Called with its id before it is started, which waits for it. */
  readonly onCreated: (id: string) => Promise<void>;
}

let loading: Promise<typeof import('testcontainers')> | undefined;

/** What Testcontainers would choose an engine by; it takes the first that it finds. */
const choosing = ['DOCKER_HOST', 'DOCKER_TLS_VERIFY', 'DOCKER_CERT_PATH'];

/**
 * Loads Testcontainers and ties it to the engine that has answered us, whatever its own settings, DOCKER_HOST or a Docker Desktop
 * beside it say: the client under it (docker-modem) asks that one. Its reaper stays off (its port is open to the network and it
 * outlives no crash of its own); what it would do is done by our records and labels.
 */
async function load(engine: DockerApi, host: string): Promise<typeof import('testcontainers')> {
  const [{ default: module }, { default: Modem }] = await Promise.all([
    // From 'default': a bundled CommonJS package has no other export.
    import('testcontainers'),
    import('docker-modem'),
  ]);
  const { secure, ...reach } = parseEngineAddress(engine.address);
  const target = { ...reach, protocol: secure ? 'https' : 'http', ...(secure && (await certificates())) };
  const { dial } = Modem.prototype;
  Modem.prototype.dial = function (...args): void {
    Object.assign(this, { host: undefined, socketPath: undefined, port: undefined }, target);
    dial.apply(this, args);
  };
  const before = { ...process.env };
  const during = { TESTCONTAINERS_RYUK_DISABLED: 'true', TESTCONTAINERS_HOST_OVERRIDE: host };
  for (const name of choosing) delete process.env[name];
  Object.assign(process.env, during, { DOCKER_HOST: 'tcp://engine' });
  try {
    const { container: client } = await module.getContainerRuntimeClient();
    const inspect = client.inspect.bind(client);
    client.inspect = async (container) => withoutUnpublishedPorts(await inspect(container));
    return module;
  } finally {
    // It has read what it needs; our children should not.
    for (const name of [...choosing, ...Object.keys(during)]) {
      if (before[name] === undefined) delete process.env[name];
      else process.env[name] = before[name];
    }
  }
}

/** Podman lists ports that an image only exposes as null bindings, and Testcontainers would wait for them to be published. */
export function withoutUnpublishedPorts<T extends { HostConfig: { PortBindings?: object | null } }>(details: T): T {
  const published = Object.entries(details.HostConfig.PortBindings ?? {}).filter(([, bindings]) => bindings !== null);
  return { ...details, HostConfig: { ...details.HostConfig, PortBindings: Object.fromEntries(published) } };
}

/**
 * A container, ready to be started with `start()`, which resolves when it runs; whether the server in it answers is for
 * the caller to find out.
 */
export async function container(engine: DockerApi, host: string, options: ContainerOptions): Promise<GenericContainer> {
  loading ??= load(engine, host);
  loading.catch(() => {
    loading = undefined;
  });
  const { GenericContainer, PullPolicy, StartupCheckStrategy } = await loading;
  const { spec, limits, publishAt } = options;

  /** Resolves at once. */
  class Started extends StartupCheckStrategy {
    override async checkStartupState(): Promise<'SUCCESS'> {
      return 'SUCCESS';
    }
  }

  class LabContainer extends GenericContainer {
    /** Testcontainers has no options for these. */
    protected override async beforeContainerCreated(): Promise<void> {
      this.autoCleanup = false;
      this.hostConfig.Memory = limits.memory * 1024 * 1024;
      this.hostConfig.PidsLimit = limits.processes;
      if (publishAt === undefined) return;
      for (const bindings of Object.values(this.hostConfig.PortBindings as Record<string, { HostIp?: string }[]>)) {
        for (const binding of bindings) binding.HostIp = publishAt;
      }
    }

    protected override async containerCreated(id: string): Promise<void> {
      await options.onCreated(id);
    }
  }

  const made = new LabContainer(spec.image)
    .withPullPolicy(PullPolicy.neverPull())
    .withExposedPorts(spec.port)
    .withEnvironment({ ...spec.environment })
    .withLabels({ ...options.labels })
    .withCopyContentToContainer((spec.files ?? []).map((file) => ({ ...file, mode: 0o444 })))
    .withCopyDirectoriesToContainer([...(spec.folders ?? [])])
    .withWaitStrategy(new Started());
  return spec.command ? made.withCommand([...spec.command]) : made;
}
