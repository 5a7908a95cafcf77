import type { Server } from '../core/server.ts';
import { consulContainer } from './container.ts';
import { consulProgram } from './program.ts';
import { consulService } from './service.ts';

export const server: Server = { service: consulService, program: consulProgram, container: consulContainer };
