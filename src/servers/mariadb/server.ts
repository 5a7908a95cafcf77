import type { Server } from '../core/server.ts';
import { mariaDbContainer } from './container.ts';
import { mariaDbProgram } from './program.ts';
import { mariaDbService } from './service.ts';

export const server: Server = { service: mariaDbService, program: mariaDbProgram, container: mariaDbContainer };
