import type { Server } from '../core/server.ts';
import type { OwnService } from '../service.ts';
import { postgresContainer } from './container.ts';
import { postgresProgram } from './program.ts';
import { postgresService } from './service.ts';

export const server: Server<OwnService> = {
  service: postgresService,
  program: postgresProgram,
  container: postgresContainer,
};
