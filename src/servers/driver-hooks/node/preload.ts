/**
 * Installs hooks in database drivers as the drivers load. This script is injected into the user's program through
 * NODE_OPTIONS, always as a CommonJS bundle (see `preloadBundle`). The hooks also work in ES module programs, because
 * all supported drivers are CommonJS modules.
 */
import { Module } from 'node:module';
import { channelVariable } from '../channel.ts';
import { guardVariable, programsVariable } from '../guard-channel.ts';
import { timersVariable } from '../timer-channel.ts';
import { amqplibFrameHook, amqplibHooks } from './amqplib.ts';
import { connectingClients, hookConnections } from './connections.ts';
import { hookDrizzle } from './drizzle.ts';
import { Guard } from './guard.ts';
import { hookCalls } from './http-calls.ts';
import { ioredisHooks } from './ioredis.ts';
import { jobQueueHooks } from './job-queues.ts';
import { knexHooks } from './knex.ts';
import { mysql2Hooks } from './mysql2.ts';
import { nodeRedisHooks } from './node-redis.ts';
import { afterMethod, beforeMethod, safely } from './patch.ts';
import { pgHooks } from './pg.ts';
import { poolHooks } from './pools.ts';
import { hookRequests } from './request-context.ts';
import { hookSockets } from './sockets.ts';
import { noteCompiled } from './source-position.ts';
import { hookTimers } from './timers.ts';
import { hookUnfenced } from './unfenced.ts';
import { zooKeeperHooks } from './zookeeper.ts';

const hooks = [
  ...amqplibHooks,
  ...ioredisHooks,
  ...jobQueueHooks,
  ...knexHooks,
  ...mysql2Hooks,
  ...nodeRedisHooks,
  ...pgHooks,
  ...poolHooks,
  ...zooKeeperHooks,
];
/** Nested sandboxes with different cache folders each add their own copy of the preload. */
const installed = Symbol.for('distributed-lab.source-lines');
/** Set only by Break My Service. */
const guardFolder = process.env[guardVariable];

function hookModules(channel: string): void {
  let hasDriver = false;
  const timersPort = Number(process.env[timersVariable]);
  const reportTimers = timersPort ? hookTimers(timersPort) : undefined;
  const hookHttp = (): void => {
    hookRequests();
    hooks.push(...(safely(() => hookCalls(channel)) ?? []));
  };
  if (guardFolder) {
    hookHttp();
    hooks.push(amqplibFrameHook, ...connectingClients);
  }
  hookDrizzle();
  beforeMethod(Module.prototype, '_compile', (_module, [code, file]) => noteCompiled(String(file), String(code)));
  afterMethod<Module, void>(Module.prototype, 'load', (loaded) => {
    const path = loaded.filename.replaceAll('\\', '/');
    const matching = hooks.filter(([file]) => file.test(path));
    if (matching.length === 0) return;
    if (!hasDriver) {
      hasDriver = true;
      hookSockets(channel);
      reportTimers?.();
      if (!guardFolder) hookHttp();
    }
    for (const [, install] of matching) install(loaded.exports as never);
  });
}

const channel = process.env[channelVariable];
if (channel && !(installed in Module)) {
  Object.defineProperty(Module, installed, { value: true });
  hookModules(channel);
}

if (guardFolder) {
  const [guard, programs] = [new Guard(guardFolder), process.env[programsVariable]];
  hookConnections(guard, channel);
  if (programs) hookUnfenced(guard, programs.split('/'));
}
