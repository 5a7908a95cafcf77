/** What labs run on: a container engine, or servers installed on this machine. */
import type { DoctorFinding } from '../../src/protocol/lab-process-messages.ts';
import { parseSettings } from '../../src/protocol/settings.ts';

/** An engine or a registry that takes longer to answer is none, ms. */
const timeout = 4000;

const packages: Readonly<Record<string, readonly string[]>> = {
  redis: ['redis-server'],
  // Without the package `zookeeper`, which wants all of Java with its windows.
  zookeeper: ['libzookeeper-java', 'default-jre-headless'],
  postgres: ['postgresql'],
  // Without the package `mariadb-server`, which starts one.
  mariadb: ['mariadb-server-core', 'mariadb-client-core'],
};

export interface InstalledRuntimes {
  /** An engine answers, and has the images or can get them. */
  readonly containers: boolean;
  /** What the doctor says of each server that is not installed. */
  readonly missing: readonly DoctorFinding[];
}

/** What of it this machine has. Takes a few seconds where something is silent. */
export async function installedRuntimes(): Promise<InstalledRuntimes> {
  // Loaded here, so that a fault in the code under test does not keep the tests from starting.
  const { diagnose } = await import('../../src/runtimes/doctor.ts');
  const settings = parseSettings({});
  const [findings, containers] = await Promise.all([
    diagnose(settings),
    canRunContainers(Object.values(settings.images)),
  ]);
  return { containers, missing: findings.filter(({ id, status }) => id in packages && status !== 'ok') };
}

async function canRunContainers(images: readonly string[]): Promise<boolean> {
  const { findContainerEngine } = await import('../../src/runtimes/containers/docker-api.ts');
  const { canPull, hasImage } = await import('../../src/runtimes/containers/pull-image.ts');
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

/** Debian's packages of the servers that are missing. */
export function packagesOf({ missing }: InstalledRuntimes): string[] {
  return missing.flatMap(({ id }) => packages[id] ?? []);
}
