import type { ContainerFactory } from '../core/container.ts';
import { rabbitMqFiles, rabbitMqUser } from './executable.ts';

const port = 5672;
/** RabbitMQ sees the machine's memory, so it would be killed at a container's default limit before it blocks publishers. */
const memory = { total_memory_available_override_value: '512MB' };

export const rabbitMqContainer: ContainerFactory = (password) => ({
  port,
  files: Object.entries(rabbitMqFiles(String(port), password, memory)).map(([name, content]) => ({
    target: `/etc/rabbitmq/${name}`,
    content,
  })),
  access: { user: rabbitMqUser, password },
});
