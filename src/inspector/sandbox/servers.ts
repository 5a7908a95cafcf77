/** Starts the sandbox's servers on a dedicated runtime, separate from the labs. */

import type { Owner } from '../../common/platform/processes/process-identity.ts';
import { unlessAborted } from '../../common/platform/timeouts.ts';
import type { SandboxKind } from '../../common/protocol/inspector/records.ts';
import type { Settings } from '../../common/protocol/settings.ts';
import { text } from '../../common/text/text.ts';
import type { ServerSet } from '../../engine/servers/server-set.ts';
import type { ServerSpec } from '../../engine/servers/server-spec.ts';
import { chooseRuntime } from '../../servers/runtimes/choose-runtime.ts';
import { sweep } from '../../servers/runtimes/cleanup/sweep.ts';
import type { Progress, ServerNode } from '../../servers/runtimes/runtime.ts';
import type { Access } from './saved-access.ts';

export interface ServerOptions {
  readonly settings: Settings;
  readonly owner: Owner;
  /** Cancels startup. Has no effect once the servers are running. */
  readonly signal: AbortSignal;
  progress(progress: Progress): void;
  log(line: string): void;
}

/** A sandbox has at most one server of each kind, so the kind is also the server's ID. */
export interface WantedServer extends Access {
  readonly kind: SandboxKind;
}

export interface SandboxServer extends WantedServer {
  readonly node: ServerNode;
}

export async function startServers(
  services: ServerSet,
  wanted: readonly WantedServer[],
  { settings, owner, signal, progress, log }: ServerOptions,
  { lowerCaseTableNames }: { readonly lowerCaseTableNames?: boolean | undefined },
): Promise<SandboxServer[]> {
  progress({ text: text('Choosing a runtime', '正在选择运行方式') });
  await unlessAborted(signal, sweep(log));
  // A sandbox restarts servers and deletes their data, so it must never run on the user's external servers.
  const choice = settings.runtime === 'external' ? 'auto' : settings.runtime;
  const kinds = wanted.map(({ kind }) => kind);
  // A sandbox stores no histories, so the history folder does not need to be writable.
  const applied: Settings = { ...settings, runtime: choice, historyFolder: '' };
  const runtime = await unlessAborted(signal, chooseRuntime(applied, owner, kinds));
  const purpose = lowerCaseTableNames ? 'lower-case-sandbox' : 'sandbox';
  const specs = wanted.map((server) => ({ ...server, id: server.kind, purpose }) satisfies ServerSpec<SandboxKind>);
  await services.start(runtime, specs, signal, progress);
  return specs.map((spec) => ({ ...spec, node: services.node(spec.id) as ServerNode }));
}
