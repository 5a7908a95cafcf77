import type { Server } from '../servers.ts';
import { mariaDbContainer } from './container.ts';
import { mariaDbProgram } from './program.ts';
import { mariaDbService } from './service.ts';

export const server: Server = { service: mariaDbService, program: mariaDbProgram, container: mariaDbContainer };
