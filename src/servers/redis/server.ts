import type { Server } from '../core/server.ts';
import type { OwnService } from '../service.ts';
import { redisContainer } from './container.ts';
import { redisProgram } from './program.ts';
import { redisService } from './service.ts';

export const server: Server<OwnService> = { service: redisService, program: redisProgram, container: redisContainer };
