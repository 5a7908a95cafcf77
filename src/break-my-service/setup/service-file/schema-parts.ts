/** The values and steps that occur in several places in a service file. */
import * as v from 'valibot';
import { appFaultKinds } from '../../../common/protocol/app/cases.ts';
import { about } from '../../../common/protocol/text-schema.ts';
import { patterns } from './syntax.ts';

export function optional<Schema extends v.GenericSchema>(
  schema: Schema,
  en: string,
  zhCn: string,
): v.OptionalSchema<v.GenericSchema<v.InferInput<Schema>, v.InferOutput<Schema>>, undefined> {
  return v.optional(v.pipe(schema, about(en, zhCn)));
}

export const filled = v.pipe(v.string(), v.nonEmpty());
export const matching = (pattern: RegExp): v.GenericSchema<string> => v.pipe(v.string(), v.regex(pattern));
export const command = v.union([filled, v.pipe(v.array(v.string()), v.minLength(1))]);
export const duration = matching(patterns.duration);
export const requestLine = matching(patterns.request);
export const status = v.pipe(v.number(), v.integer(), v.minValue(100), v.maxValue(599));
export const scalars = v.record(v.string(), v.union([v.string(), v.number(), v.boolean()]));
export const faults = v.pipe(v.array(v.picklist(appFaultKinds)), v.minLength(1));
export const database = optional(
  v.picklist(['postgres', 'mysql', 'mariadb']),
  'The database to use if the service has both. Default: postgres.',
  '服务同时使用两种数据库时，指定要使用的数据库。默认为 postgres。',
);

export const sqlStep = v.strictObject({
  sql: v.pipe(
    filled,
    about('The path of a SQL file, a dump or a folder of migrations.', 'SQL 文件、转储文件或迁移文件夹的路径。'),
  ),
  server: database,
});
const runStep = v.strictObject({
  run: v.pipe(
    command,
    about('A command that must connect to the sandbox, such as a migration.', '必须连接沙箱的命令，例如数据库迁移。'),
  ),
});
const buildStep = v.strictObject({
  build: v.pipe(
    command,
    about('A command that needs no server, such as a compiler.', '不需要服务器的命令，例如编译。'),
  ),
});

export const redisStep = v.strictObject({
  redis: v.pipe(command, about('A Redis command, such as "SET stock:1 100".', 'Redis 命令，例如 "SET stock:1 100"。')),
  db: optional(
    v.pipe(v.number(), v.integer(), v.minValue(0)),
    'The number of the Redis database. Default: 0.',
    'Redis 数据库的编号。默认为 0。',
  ),
});
export const prepareSteps = v.array(v.union([runStep, sqlStep, buildStep, redisStep]));
export const readyRequests = v.union([requestLine, v.pipe(v.array(requestLine), v.minLength(1))]);
