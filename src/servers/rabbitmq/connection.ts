/** RabbitMQ connections for Distributed Lab's own commands. */
import type { ChannelModel } from 'amqplib';
import { retryUntilReady } from '../../common/platform/timeouts.ts';
import type { Endpoint, ServerProbe } from '../core/admin.ts';
import { connectionUrl } from '../core/connection-url.ts';

/** Connects without retrying. */
export async function connectRabbitMq(endpoint: Endpoint): Promise<ChannelModel> {
  const { connect } = (await import('amqplib')).default;
  const connection = await connect(connectionUrl('rabbitmq', endpoint), { noDelay: true, timeout: 5000 });
  // A connection error surfaces in the current command or the next one.
  return connection.on('error', () => {});
}

export const rabbitMqProbe: ServerProbe = {
  kind: 'rabbitmq',
  async ready(endpoint, signal) {
    const client = await retryUntilReady(signal, 50, () => connectRabbitMq(endpoint));
    await client.close();
    return { version: client.connection.serverProperties.version };
  },
};
