/** Loads and configures Testcontainers when the first container is started. */
import type { GenericContainer } from 'testcontainers';
import type { Settings } from '../../../common/protocol/settings.ts';
import type { ContainerSpec } from '../../core/container.ts';
import { certificates, parseEngineAddress } from './docker-address.ts';
import type { DockerApi } from './docker-api.ts';

/** An image and its container configuration. */
export interface ImageSpec extends ContainerSpec {
  readonly image: string;
}

export interface ContainerOptions {
  readonly spec: ImageSpec;
  readonly labels: Readonly<Record<string, string>>;
  readonly limits: Settings['containers'];
  /** The address that the engine binds ports to, or undefined for all interfaces. */
  readonly publishAt: string | undefined;
  /** A callback that receives the new container's ID. The container does not start until the callback has finished. */
  readonly onCreated: (id: string) => Promise<void>;
}

let loading: Promise<typeof import('testcontainers')> | undefined;
/** The connection options of the engine that was chosen most recently. */
let target: object = {};

/**
 * The environment variables that affect container engine discovery. Testcontainers uses the first engine that it finds.
 */
const engineVariables = ['DOCKER_HOST', 'DOCKER_TLS_VERIFY', 'DOCKER_CERT_PATH'];

/**
 * Loads Testcontainers and forces it to use the chosen engine by patching its HTTP client, docker-modem. The chosen
 * engine takes precedence over Testcontainers settings, DOCKER_HOST and any Docker Desktop installation.
 * Ryuk, the Testcontainers resource reaper, is disabled because it exposes a port to the network and cannot recover if
 * it crashes. Cleanup relies on ownership records and labels instead.
 */
async function load(host: string): Promise<typeof import('testcontainers')> {
  const [{ default: module }, { default: Modem }] = await Promise.all([
    // Use the default exports, because CommonJS packages have no named exports after bundling.
    import('testcontainers'),
    import('docker-modem'),
  ]);
  const { dial } = Modem.prototype;
  Modem.prototype.dial = function (...args): void {
    Object.assign(this, { host: undefined, socketPath: undefined, port: undefined }, target);
    dial.apply(this, args);
  };
  const before = { ...process.env };
  const overrides = { TESTCONTAINERS_RYUK_DISABLED: 'true', TESTCONTAINERS_HOST_OVERRIDE: host };
  for (const name of engineVariables) delete process.env[name];
  Object.assign(process.env, overrides, { DOCKER_HOST: 'tcp://engine' });
  try {
    const { container: client } = await module.getContainerRuntimeClient();
    const inspect = client.inspect.bind(client);
    client.inspect = async (container) => withoutPorts(await inspect(container));
    return module;
  } finally {
    // Testcontainers has read the overrides, so restore the environment before child processes inherit it.
    for (const name of [...engineVariables, ...Object.keys(overrides)]) {
      if (before[name] === undefined) delete process.env[name];
      else process.env[name] = before[name];
    }
  }
}

/**
 * Hides a container's ports from Testcontainers, so that it does not wait for them. It would also wait for a container
 * that has exited, and on Podman for ports that are exposed but not published.
 */
export function withoutPorts<T extends { HostConfig: object; NetworkSettings: object }>(details: T): T {
  return {
    ...details,
    HostConfig: { ...details.HostConfig, PortBindings: {} },
    NetworkSettings: { ...details.NetworkSettings, Ports: {} },
  };
}

/**
 * Returns a configured container. Its `start()` resolves once the container is running, so the caller must still wait
 * for its port to be published, and for the server inside to become ready.
 */
export async function container(engine: DockerApi, host: string, options: ContainerOptions): Promise<GenericContainer> {
  const { secure, ...transport } = parseEngineAddress(engine.address);
  target = { ...transport, protocol: secure ? 'https' : 'http', ...(secure && (await certificates())) };
  loading ??= load(host);
  loading.catch(() => {
    loading = undefined;
  });
  const { GenericContainer, PullPolicy, StartupCheckStrategy } = await loading;
  const { spec, limits, publishAt } = options;

  /** A wait strategy that succeeds immediately. */
  class Started extends StartupCheckStrategy {
    override async checkStartupState(): Promise<'SUCCESS'> {
      return 'SUCCESS';
    }
  }

  class LabContainer extends GenericContainer {
    /** Applies container settings that the Testcontainers API does not expose. */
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

  const builder = new LabContainer(spec.image)
    .withPullPolicy(PullPolicy.neverPull())
    .withExposedPorts(spec.port)
    .withEnvironment({ ...spec.environment })
    .withLabels({ ...options.labels })
    .withCopyContentToContainer((spec.files ?? []).map((file) => ({ ...file, mode: 0o444 })))
    .withCopyDirectoriesToContainer([...(spec.folders ?? [])])
    .withWaitStrategy(new Started());
  return spec.command ? builder.withCommand([...spec.command]) : builder;
}
