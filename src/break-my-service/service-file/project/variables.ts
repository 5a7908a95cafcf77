/** Configures a service that reads environment variables, from its `.env` files and its source code. */
import { isDatabase, serverName } from '../../../common/protocol/server-kinds.ts';
import { parseEnvFile } from './env-files.ts';
import { note } from './notes.ts';
import type { ProjectFiles } from './project-files.ts';
import { databasesIn, driversIn, redirect } from './redirect.ts';
import { type Connections, captures, type Database, type Service, variable } from './service.ts';
import type { Setting } from './settings.ts';

const ownFile = /^(?:\.env(?:\.development)?(?:\.local)?|app\.env)$/;
const templateFile = /^(?:\.?env[.-](?:\w+\.)?(?:example|sample|template|dist)[\w.-]*|\.?(?:example|sample)\.env)$/;
const httpPort = /^(?:(?:APP|HTTP|SERVER|API|WEB|LISTEN|BIND|BACKEND|NODE|SERVICE)_)*(?:PORT|ADDR(?:ESS)?)$/;
const dialect = /(?:^|_)(?:DB|DATABASE|SQL|TYPEORM)_(?:DIALECT|TYPE|CLIENT|ENGINE|DRIVER|CONNECTION)$|^(?:DB|DIALECT)$/;
const otherMode = /(?:^|_)(?:TEST|TESTING|SHADOW|CI|STAGING)(?:_|$)/;
const secret = /(?:SECRET|PASS(?:WORD|WD|PHRASE)?|PWD|TOKEN|KEY|SALT|PIN|CREDENTIALS?)(?:_|$)/;
const quantity = /EXPIR|TTL|MINUTES|DAYS|ROUNDS|LENGTH|DURATION|TIME/;
const signingKey =
  /^(?:\w+_)?(?:JWT|SESSION|COOKIE|TOKEN)_(?:SECRET|KEY|SECRET_KEY)$|^(?:DJANGO_|APP_)?SECRET(?:_KEY)?$/;
const plainValue = /^(?:[\w /*-]{1,20}|127\.0\.0\.1|http:\/\/localhost[:\d/]*)$/;

/** Stands in for a secret. It has the 32 characters that many signing libraries require. */
export const testSecret = 'DistributedLabPlaceholder0000000';

const settingsIn = (files: ProjectFiles, name: RegExp): Setting[] =>
  files.paths.filter((path) => name.test(path)).flatMap((path) => parseEnvFile(path, files.read(path)));

function namesReadBy(code: string): string[] {
  const prefix = /env_prefix\s*=\s*["'](\w+)/.exec(code)?.[1] ?? '';
  const fields = /^class \w+\(\w*Settings\)/m.test(code) ? captures(code, /^ {4}(\w+): /gm) : [];
  return [
    ...captures(code, /\benv\.([A-Z][A-Z\d_]+)\b/g),
    ...captures(code, /["']([A-Z][A-Z\d_]+)["',](?!: *[\w"'])/g),
    ...captures(code, /\{([^{}]*)\}\s*=\s*process\.env/g).flatMap((list) => list.match(/\b[A-Z]\w+/g) ?? []),
    ...(code.includes('process.env') ? captures(code, /^[ \t]+([A-Z][A-Z\d_]+): [\w.]+\(/gm) : []),
    ...fields.map((field) => (prefix + field).toUpperCase()),
  ];
}

export function configuredPort(files: ProjectFiles, code: string): number | undefined {
  const setting = [...settingsIn(files, ownFile), ...settingsIn(files, templateFile)].find(({ name }) =>
    httpPort.test(name),
  );
  return (
    Number(/\d+$/.exec(setting?.value ?? '')?.[0] ?? /(?:\bPORT\b\W{1,9}|listen\()(\d{4})/.exec(code)?.[1]) || undefined
  );
}

interface Conventions {
  /** Returns the start of a URL as the driver expects it. */
  readonly url?: (database: Database | undefined) => string;
  /** Whether the start command passes the port. */
  readonly hasPort?: boolean;
}

export function connectionsOf(
  { id, files, sources, dependencies }: Service,
  { url, hasPort }: Conventions = {},
): Connections {
  const [own, template] = [settingsIn(files, ownFile), settingsIn(files, templateFile)];
  if (id !== '.' && own.length + template.length === 0) {
    own.push(...parseEnvFile('', files.read('../.env')));
    template.push(...parseEnvFile('', files.read('../.env.example')));
  }
  const readers = sources.map((path) => files.code(path)).filter((one) => /env|config|Settings/i.test(one));
  const code = readers.join('\n');
  const read = new Set(readers.flatMap(namesReadBy));
  const defaults = code.matchAll(/\b([A-Z][A-Z\d_]+)\b[^A-Z\n]{1,40}?["']([\w+]+:\/\/[^"'\s]*|sqlite)/g);
  const values = new Map([
    ...Array.from(defaults, ([, name = '', value = '']) => [name, value] as const),
    ...[...template, ...own].filter(({ value }) => value).map(({ name, value }) => [name, value] as const),
  ]);
  const names = [...new Set([...[...own, ...template].map(({ name }) => name), ...read])].filter(
    (name) => !otherMode.test(name),
  );
  const available = databasesIn(dependencies);
  const hints = [
    names.flatMap((name) => (dialect.test(name) || /UR[LI]$/.test(name) ? values.get(name)?.split(':')[0] : [])),
    captures(code, /\b(?:dialect|type|client|ENGINE)["']?: *["']([\w.]+)/g),
  ].flatMap((words) => databasesIn(words.join(' ')));
  const database = hints.find((kind) => available.includes(kind)) ?? available[0];
  const needed = driversIn(dependencies).filter((kind) => !isDatabase(kind) || kind === database);
  const isOwn = (name: string): boolean => own.some((setting) => setting.name === name);
  // A variable could turn on an optional feature whose driver is not installed.
  const usable = names.filter(
    (name) => isOwn(name) || needed.includes('redis') || !/redis/i.test(`${name} ${values.get(name)}`),
  );
  const { env, servers, notes } = redirect(usable, (name) => values.get(name), database, url?.(database) ?? '');
  const unset: string[] = [];
  for (const name of usable.filter((one) => !(one in env))) {
    const value = values.get(name) ?? '';
    if (httpPort.test(name) && name !== 'ADDRESS') {
      if (name.endsWith('PORT')) env[name] = variable('port');
      else if (!value || value.includes(':')) env[name] = `127.0.0.1:${variable('port')}`;
    } else if (database && dialect.test(name)) {
      const isRight = /^[\w.+]+$/.test(value) && databasesIn(value)[0] === database;
      env[name] = isRight ? value : dialectName(name, value, database, dependencies);
    } else if (/^(?:RUN_MIGRATIONS|AUTO_MIGRATE)$/.test(name)) env[name] = 'true';
    else if (own.length === 0 && read.has(name)) {
      const example = template.findLast((setting) => setting.name === name)?.value;
      if (signingKey.test(name)) env[name] = testSecret;
      else if (!example || hasDefault(name, code)) continue;
      else if (secret.test(name) && !(quantity.test(name) && /^\d+\w?$/.test(example))) env[name] = testSecret;
      else if (plainValue.test(example)) env[name] = name.endsWith('HOST') ? '127.0.0.1' : example;
      else if (/^[\w.-]+@[\w.-]+$/.test(example)) env[name] = 'test@example.com';
      else unset.push(name);
    }
  }
  notes.push(
    ...note('address', ...needed.filter((kind) => !servers.includes(kind)).map(serverName)),
    ...note('port', !hasPort && !Object.keys(env).some((name) => httpPort.test(name)) && 'PORT'),
    ...note(
      'fixedPort',
      ...Object.keys(env).filter((name) => env[name]?.endsWith('.port}') && !names.includes(name) && name !== 'PGPORT'),
    ),
    ...note('unset', ...unset),
  );
  return { database, env, notes, servers: [...needed, ...servers] };
}

const hasDefault = (name: string, code: string): boolean =>
  // class-validator requires a declared field, whatever the default.
  !new RegExp(`(?<!Optional\\(\\))\\n +${name}!?: \\w+;`).test(code) &&
  new RegExp(`\\b${name}\\b(?:["'\\])]*\\s*(?:\\|\\||\\?|or |===)|["'], *["'\\dTF]|.*default|: [\\w |]+ = )`).test(
    code,
  );

function dialectName(name: string, value: string, database: Database, dependencies: string): string {
  const isPostgres = database === 'postgres';
  if (name.endsWith('CLIENT')) return isPostgres ? 'pg' : (/mysql2/.exec(dependencies)?.[0] ?? 'mysql');
  if (name.endsWith('ENGINE') && !/^\w+$/.test(value) && /django/i.test(dependencies))
    return `django.db.backends.${isPostgres ? 'postgresql' : 'mysql'}`;
  return database;
}
