/** Test helpers that start a sandbox and wait for the Inspector to reach a given state. */

import type { InspectedKind, Snapshot } from '../../../src/common/protocol/inspector/records.ts';
import { parseSettings } from '../../../src/common/protocol/settings.ts';
import { type StartedSandbox, startSandbox } from '../../../src/inspector/sandbox/sandbox.ts';
import type { Session } from '../../../src/inspector/session.ts';
import { standInImages } from '../servers/images.ts';

export interface TestSandboxOptions {
  /** Defaults to 'processes'. */
  readonly runtime?: string;
  readonly workspace?: string;
  /** Raw settings, such as `{ inspector: { lockKeys: ['job:*'] } }`. */
  readonly settings?: object;
}

export interface TestSandbox extends StartedSandbox {
  /** Returns the full URL for connecting to a server through its proxy. */
  url(kind: InspectedKind): string;
}

/** Starts a sandbox. The caller must close it. */
export async function testSandbox(
  kinds: readonly InspectedKind[],
  { runtime = 'processes', workspace, settings }: TestSandboxOptions = {},
): Promise<TestSandbox> {
  const sandbox = await startSandbox({
    kinds,
    settings: parseSettings({ runtime, images: standInImages, ...settings }),
    workspace,
    owner: { window: `test-${process.pid}` },
    signal: new AbortController().signal,
    progress: () => {},
    log: () => {},
  });
  const url = (kind: InspectedKind): string => {
    const connection = sandbox.connections.find((each) => each.kind === kind);
    if (!connection) throw new Error(`The sandbox has no ${kind}`);
    return connection.url;
  };
  return { ...sandbox, url };
}

/** Resolves with the first snapshot for which `predicate` is truthy. The timeout error includes the last snapshot. */
export function untilSnapshot(
  { inspector }: Pick<Session, 'inspector'>,
  predicate: (snapshot: Snapshot) => unknown,
  timeoutMs = 45_000,
): Promise<Snapshot> {
  const { promise, resolve, reject } = Promise.withResolvers<Snapshot>();
  const check = (): void => {
    try {
      const snapshot = inspector.snapshot();
      if (predicate(snapshot)) resolve(snapshot);
    } catch (error) {
      reject(error);
    }
  };
  const unsubscribe = inspector.subscribe(check);
  const timer = setTimeout(
    () => reject(new Error(`No snapshot matched ${predicate}. Last: ${JSON.stringify(inspector.snapshot(), null, 1)}`)),
    timeoutMs,
  );
  check();
  return promise.finally(() => {
    clearTimeout(timer);
    unsubscribe();
  });
}
