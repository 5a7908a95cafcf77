/** Recognizes Celery's events, remote control and task results. They are relayed, but never recorded or disturbed. */
import { type AmqpCommand, type Message, readTable } from './commands.ts';

const ownNames = /^celeryev(?:\.|$)|\.pidbox$/;

/** Returns whether a worker keeps a task unacknowledged on purpose, because it is not due yet. */
export const isScheduled = ({ headers }: Message): boolean =>
  Date.parse(String(readTable(headers).get('eta'))) > Date.now();

export class Celery {
  readonly #resultQueues = new Set<string>();

  /** Returns whether a queue or an exchange is Celery's own. */
  owns(name: string): boolean {
    return ownNames.test(name) || this.#resultQueues.has(name);
  }

  /** Returns whether a publish is Celery's own. A task is not, but it names the queue for its result. */
  published({ exchange, routingKey, message }: AmqpCommand): boolean {
    const headers = readTable(message?.replyTo ? message.headers : undefined);
    if (message?.replyTo && headers.has('task') && headers.has('root_id')) this.#resultQueues.add(message.replyTo);
    return this.owns(exchange || routingKey);
  }
}
