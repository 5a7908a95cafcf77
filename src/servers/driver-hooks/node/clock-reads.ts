/** Notices when the program reads a clock that is behind. See ../timer-channel.ts. */
import { stackFrames } from './capture.ts';
import { type Method, safely } from './patch.ts';

/** These libraries only measure their own work, or add timestamps. */
const measuring =
  /^node:|node_modules[\\/](pg|pg-pool|mysql2|ioredis|@redis|amqplib|undici|tarn|knex|sequelize|sequelize-pool|typeorm|debug|pino|logform)[\\/]/;

export const clock = { isWatched: false, wasRead: false };

function noteRead(reader: (...args: never[]) => unknown): void {
  if (!clock.isWatched || clock.wasRead) return;
  const caller = safely(() => stackFrames(reader).find((frame) => frame.getFileName()))?.getFileName();
  clock.wasRead = !caller || !(caller === __filename || measuring.test(caller));
}

function watch(owner: object, name: string): void {
  const apply = (read: Method, self: unknown, args: unknown[]): unknown => {
    noteRead(apply);
    return read.apply(self, args);
  };
  Reflect.set(owner, name, new Proxy(Reflect.get(owner, name), { apply }));
}

export function hookClocks(): void {
  watch(Date, 'now');
  watch(performance, 'now');
  watch(process.hrtime, 'bigint');
  watch(process, 'hrtime');
  watch(process, 'uptime');
  const construct = (original: DateConstructor, args: unknown[], subclass: () => void): object => {
    if (args.length === 0) noteRead(construct);
    return Reflect.construct(original, args, subclass);
  };
  globalThis.Date = Date.prototype.constructor = new Proxy(Date, { construct });
}
