/** The exchanges and bindings that programs have declared, so that they can be declared again after a restart. */
import type { Channel } from 'amqplib';
import { type AmqpCommand, type Fields, readTable } from './commands.ts';

export const argumentsOf = ({ table }: Fields): object => Object.fromEntries(readTable(table));

export class Routing {
  readonly exchanges = new Map<string, Fields>();
  readonly #bindings = new Map<string, AmqpCommand>();

  note(command: AmqpCommand): void {
    const { name, queue, exchange, routingKey, passive, table } = command;
    const key = JSON.stringify([name.split('.')[0], queue, exchange, routingKey, table.toString('hex')]);
    if (name === 'exchange.declare' && !passive && !this.exchanges.has(exchange)) this.exchanges.set(exchange, command);
    if (name.endsWith('.bind')) this.#bindings.set(key, command);
    if (name.endsWith('.unbind')) this.#bindings.delete(key);
    if (name === 'exchange.delete') this.exchanges.delete(exchange);
    if (!name.endsWith('.delete')) return;
    for (const [id, one] of this.#bindings)
      if (queue ? one.queue === queue : one.exchange === exchange) this.#bindings.delete(id);
  }

  /** Returns the commands that declare the exchanges, and bind them to each other and to these queues. */
  declarations(queues: readonly string[]): ((channel: Channel) => Promise<unknown>)[] {
    const bindings = [...this.#bindings.values()].filter(
      ({ name, queue }) => name === 'exchange.bind' || queues.includes(queue),
    );
    return [
      ...Array.from(
        this.exchanges,
        ([name, one]) =>
          (channel: Channel) =>
            channel.assertExchange(name, one.kind, { ...one, arguments: argumentsOf(one) }),
      ),
      ...bindings.map((one) => (channel: Channel) => {
        const method = one.name === 'queue.bind' ? 'bindQueue' : 'bindExchange';
        return channel[method](one.queue, one.exchange, one.routingKey, argumentsOf(one));
      }),
    ];
  }
}
