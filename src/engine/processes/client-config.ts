/** The message that tells a process which code to load and how to reach servers and other processes. */

import { dirname } from 'node:path';
import type { Link } from '../../network/link.ts';
import { clientEntry } from '../../platform/package-paths.ts';
import type { ClientLink, ToClient } from '../../protocol/client-messages.ts';
import type { Logins } from '../servers/logins.ts';
import type { RunServers } from '../servers/server-spec.ts';
import { namesOf, type ProcessLayout, type ProcessSpec } from './process-spec.ts';

export interface LoadOptions {
  readonly plan: ProcessLayout;
  readonly services: RunServers;
  /** The process that waits for a debugger. It disables all timeouts of the run. */
  readonly debug?: { readonly process: string; onReady(port: number): void } | undefined;
  readonly links: ReadonlyMap<string, Link>;
  readonly logins: Logins;
}

/** The timeout while debugging: the longest that a timer supports, in milliseconds. */
export const debugTimeout = 2 ** 31 - 1;

/**
 * @param token known to the processes of the run alone
 * @param firstCommand number of the first command that it sends: one that was started again goes on counting
 */
export function loadMessage(
  { name, runs, file, as, calls, callLimit }: ProcessSpec,
  options: LoadOptions,
  { token, firstCommand }: { readonly token: string; readonly firstCommand: number },
): Extract<ToClient, { type: 'load' }> {
  const { plan, debug, links } = options;
  return {
    type: 'load',
    name,
    ordinal: namesOf(plan.processes).indexOf(name),
    firstCommand,
    runs,
    file,
    labs: sourceRootOf(plan),
    debug: debug?.process === name,
    links: linksTo(name, as, options),
    calling: {
      ports: Object.fromEntries(calls.map((to) => [to, links.get(`${name}>${to}`)?.port ?? 0])),
      serves: plan.processes.some((other) => other.calls.includes(name)),
      token,
      limit: debug ? debugTimeout : callLimit,
    },
  };
}

/** The default is inside the product, whose own stack frames are thereby never taken for the code under test. */
export function sourceRootOf({ sourceRoot }: ProcessLayout): string {
  return sourceRoot ?? dirname(clientEntry);
}

/** How a client reaches the services that it has a link to. */
function linksTo(
  name: string,
  as: string | undefined,
  { services, links, logins }: LoadOptions,
): Record<string, ClientLink> {
  const reached: Record<string, ClientLink> = {};
  for (const [id, { node, sessionTimeout }] of services) {
    const link = links.get(`${name}>${id}`);
    const session = sessionTimeout === undefined ? {} : { sessionTimeout };
    if (!link) continue;
    const at = { kind: node.kind, host: '127.0.0.1', port: link.port };
    reached[id] = { ...node.endpoint, ...logins.for(id, as), ...session, ...at };
  }
  return reached;
}
