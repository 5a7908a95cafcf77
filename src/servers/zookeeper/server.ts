import type { Server } from '../core/server.ts';
import type { OwnService } from '../service.ts';
import { zooKeeperContainer } from './container.ts';
import { zooKeeperProgram } from './program.ts';
import { zooKeeperService } from './service.ts';

export const server: Server<OwnService> = {
  service: zooKeeperService,
  program: zooKeeperProgram,
  container: zooKeeperContainer,
};
