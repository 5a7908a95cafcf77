import { setTimeout as pause } from 'node:timers/promises';
import { type Command, Redis, type RedisOptions } from 'ioredis';
import { hasTrait } from '../../common/commands/traits.ts';
import type { ClientLink } from '../../common/protocol/client-messages.ts';
import { isRefusal } from '../instrumentation/recorded-values.ts';
import type { Tracer } from '../instrumentation/tracer.ts';

/** Milliseconds to wait before reconnecting. */
const retry = 20;

type Duplicate<Override extends Partial<RedisOptions> | undefined> = ReturnType<
  typeof Redis.prototype.duplicate<Override>
>;

/** An ioredis client that traces every command and never resends a command automatically. */
class TracedRedis extends Redis {
  tracer: Tracer | undefined;
  service = '';
  readonly #traced = new WeakSet<Command>();

  /**
   * Opens a second connection through the same link, for example for a subscriber. It starts connecting immediately and
   * queues commands until it is ready. Its handshake is not traced as part of the current operation.
   */
  override duplicate<Override extends Partial<RedisOptions> | undefined = undefined>(
    override?: Override,
  ): Duplicate<Override> {
    const changed = { lazyConnect: false, enableOfflineQueue: true, ...override };
    const options = { ...this.options, ...changed } as RedisOptions & { replyMapping?: 'legacy' };
    const make = (): TracedRedis => new TracedRedis(options);
    const untraced = this.tracer ? this.tracer.untraced(make) : make();
    untraced.on('error', ignore);
    untraced.service = this.service;
    untraced.tracer = this.tracer;
    this.tracer?.onEnd(() => untraced.disconnect());
    return untraced as unknown as Duplicate<Override>;
  }

  override sendCommand(command: Command, stream?: Parameters<Redis['sendCommand']>[1]): unknown {
    const tracer = this.tracer;
    // ioredis calls this method again for each queued command once it has connected, and ignores the return value.
    if (!tracer || this.#traced.has(command)) return super.sendCommand(command, stream);
    this.#traced.add(command);
    const key = command.getKeys()[0]?.toString();
    let written = false;
    const write = command.toWritable;
    command.toWritable = (socket) => {
      written = true;
      return write.call(command, socket);
    };
    const details = {
      operation: `redis.${command.name}`,
      service: this.service,
      key,
      args: command.args,
      connection: this.stream,
      inOrder: true,
      refused: (error: Error) => isRefusal(error) || !written,
    };
    const send = (): Promise<unknown> => super.sendCommand(command, stream) as Promise<unknown>;
    if (stream) {
      // A pipeline awaits `command.promise` directly. Intercept the response so that it is traced before that promise
      // settles.
      const { resolve, reject } = command;
      const reply = Promise.withResolvers<unknown>();
      Object.assign(command, { resolve: reply.resolve, reject: reply.reject });
      const sent = tracer.command(details, () => {
        send().catch(ignore);
        return reply.promise;
      });
      sent.then(resolve, reject);
      return command.promise;
    }
    const response = tracer.command(details, async () => {
      try {
        return await send();
      } catch (error) {
        // While disconnected, ioredis rejects commands immediately. Without this pause, a tight retry loop would
        // prevent it from reconnecting.
        if (!written) await pause(retry);
        throw error;
      }
    });
    // Prevent an unhandled rejection. ioredis resubscribes automatically after reconnecting, but does not catch errors
    // from those commands.
    if (hasTrait(`redis.${command.name}`, 'subscription') && !command.name.includes('unsubscribe'))
      response.catch(ignore);
    return response;
  }
}

/**
 * Connects to Redis through the lab's link. If the connection breaks later, tries to reconnect every {@link retry} ms.
 * @throws if the first connection attempt fails.
 */
export async function connectRedis(link: ClientLink, tracer: Tracer, service: string): Promise<Redis> {
  const redis = new TracedRedis({
    host: link.host,
    port: link.port,
    ...(link.user ? { username: link.user } : {}),
    ...(link.password ? { password: link.password } : {}),
    lazyConnect: true,
    // Resending a write automatically would make the history inaccurate.
    autoResendUnfulfilledCommands: false,
    enableOfflineQueue: false,
    maxRetriesPerRequest: 0,
    retryStrategy: () => retry,
    // Do not wait for a graceful close when disconnecting.
    disconnectTimeout: retry,
  });
  redis.on('error', ignore);
  tracer.onEnd(() => redis.disconnect());
  await redis.connect();
  redis.on('ready', () => tracer.connected(service));
  redis.service = service;
  redis.tracer = tracer;
  return redis;
}

/**
 * Ignores a connection error, because in-flight commands already report the failure. ioredis prints any error that has
 * no listener.
 */
function ignore(): void {}

export { connectRedis as connect };
