/** Detects the runtimes available to labs: a container engine or locally installed servers. */
import type { DoctorFinding } from '../../src/common/protocol/lab-process-messages.ts';
import { parseSettings } from '../../src/common/protocol/settings.ts';

/** Time in milliseconds after which a container engine or registry is considered unavailable. */
const timeout = 4000;

const packages: Readonly<Record<string, readonly string[]>> = {
  redis: ['redis-server'],
  // Avoid the `zookeeper` package, which depends on the full Java runtime with GUI support.
  zookeeper: ['libzookeeper-java', 'default-jre-headless'],
  postgres: ['postgresql'],
  // Avoid the `mariadb-server` package, which starts a server.
  mariadb: ['mariadb-server-core', 'mariadb-client-core'],
};

export interface InstalledRuntimes {
  /** Whether labs can run in containers. This requires a running container engine with access to the server images. */
  readonly containers: boolean;
  /** The `dlab doctor` finding for each server that is not installed. */
  readonly missing: readonly DoctorFinding[];
}

/** Detects the available runtimes. Takes a few seconds if an engine or registry does not respond. */
export async function installedRuntimes(): Promise<InstalledRuntimes> {
  // Import this module lazily so that a bug in the code under test cannot prevent the tests from starting.
  const { diagnose } = await import('../../src/servers/runtimes/doctor.ts');
  const settings = parseSettings({});
  const [findings, containers] = await Promise.all([
    diagnose(settings),
    canRunContainers(Object.values(settings.images)),
  ]);
  return { containers, missing: findings.filter(({ id, status }) => id in packages && status !== 'ok') };
}

async function canRunContainers(images: readonly string[]): Promise<boolean> {
  const { findContainerEngine } = await import('../../src/servers/runtimes/containers/docker-api.ts');
  const { canPull, hasImage } = await import('../../src/servers/runtimes/containers/pull-image.ts');
  try {
    const engine = await findContainerEngine(timeout);
    const there = await Promise.all(
      images.map(async (image) => (await hasImage(engine, image)) || (await canPull(engine, image, timeout))),
    );
    return there.every(Boolean);
  } catch {
    return false;
  }
}

/** Returns the Debian packages for the missing servers. */
export function packagesOf({ missing }: InstalledRuntimes): string[] {
  return missing.flatMap(({ id }) => packages[id] ?? []);
}
