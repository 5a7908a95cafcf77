/** Helpers for reading a Redis command's name, arguments and database. */
import type { Command, Connection } from '../traffic.ts';

export const argsOf = ({ args }: Command): string[] => args.map(String);
export const nameOf = ({ operation }: Command): string => operation.slice('redis.'.length);
export const databaseOf = ({ database }: Connection): number => Number(database ?? 0);
export const isNx = (arg: unknown, at: number): boolean =>
  at > 1 && typeof arg === 'string' && arg.length === 2 && arg.toLowerCase() === 'nx';
