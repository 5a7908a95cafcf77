import type { ContainerFactory } from '../core/container.ts';
import { rabbitMqFiles, rabbitMqUser } from './executable.ts';

const port = 5672;

export const rabbitMqContainer: ContainerFactory = (password) => ({
  port,
  files: Object.entries(rabbitMqFiles(String(port), password)).map(([name, content]) => ({
    target: `/etc/rabbitmq/${name}`,
    content,
  })),
  access: { user: rabbitMqUser, password },
});
