import { setTimeout as pause } from 'node:timers/promises';
import { type Command, Redis, type RedisOptions } from 'ioredis';
import { isRefusal, type Tracer } from '../../instrumentation/tracer.ts';
import type { ClientLink } from '../../protocol/client-messages.ts';

/** So long after a connection has broken the next is made, ms. */
const retry = 20;

type Duplicate<Override extends Partial<RedisOptions> | undefined> = ReturnType<
  typeof Redis.prototype.duplicate<Override>
>;

/** ioredis that tells the tracer of each command, and that never sends a command a second time by itself. */
class TracedRedis extends Redis {
  tracer: Tracer | undefined;
  service = '';
  readonly #asked = new WeakSet<Command>();

  /**
   * A second connection through the same link, as a subscriber needs it: it connects at once, and what is asked of it before
   * it is there waits. Its greetings are no command of the operation that makes it.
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
    // What has waited for the connection ioredis sends once that is there, and it looks at nothing that is returned.
    if (!tracer || this.#asked.has(command)) return super.sendCommand(command, stream);
    this.#asked.add(command);
    const key = command.getKeys()[0]?.toString();
    let written = false;
    const write = command.toWritable;
    command.toWritable = (socket) => {
      written = true;
      return write.call(command, socket);
    };
    const asked = {
      operation: `redis.${command.name}`,
      service: this.service,
      key,
      args: command.args,
      inOrder: true,
      refused: (error: Error) => isRefusal(error) || !written,
    };
    const send = (): Promise<unknown> => super.sendCommand(command, stream) as Promise<unknown>;
    if (stream) {
      // It is one of a pipeline, which waits for the command itself: its reply has to come by us first.
      const { resolve, reject } = command;
      const reply = Promise.withResolvers<unknown>();
      Object.assign(command, { resolve: reply.resolve, reject: reply.reject });
      const sent = tracer.command(asked, () => {
        send().catch(ignore);
        return reply.promise;
      });
      sent.then(resolve, reject);
      return command.promise;
    }
    const answer = tracer.command(asked, async () => {
      try {
        return await send();
      } catch (error) {
        // While there is no connection ioredis refuses at once: who asked again at once would keep the next from being made.
        if (!written) await pause(retry);
        throw error;
      }
    });
    // After a connection has broken ioredis subscribes anew by itself, and catches nothing.
    if (/^[ps]?subscribe$/.test(command.name)) answer.catch(ignore);
    return answer;
  }
}

/**
 * Connects to Redis through the lab's link.
 * @throws the connection's error when the first connection fails; later ones are made again every {@link retry} ms
 */
export async function connectRedis(link: ClientLink, tracer: Tracer, service: string): Promise<Redis> {
  const redis = new TracedRedis({
    host: link.host,
    port: link.port,
    ...(link.user ? { username: link.user } : {}),
    ...(link.password ? { password: link.password } : {}),
    lazyConnect: true,
    // A client that sends a write again by itself falsifies the history.
    autoResendUnfulfilledCommands: false,
    enableOfflineQueue: false,
    maxRetriesPerRequest: 0,
    retryStrategy: () => retry,
    // A connection that is closed is not waited for.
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

/** The commands under way carry a connection's error; without a listener the library prints it as well. */
function ignore(): void {}

export { connectRedis as connect };
