/** Configures a service that reads environment variables, from its `.env` files and its source code. */
import { isDatabase, protocolOf, serverName } from '../../../../common/servers/server-kinds.ts';
import { kindNamed, serversIn } from '../../service-file/server-addresses.ts';
import { composeFile, selectDatabase } from './database-choice.ts';
import { parseEnvFile } from './env-files.ts';
import { note } from './notes.ts';
import type { ProjectFiles } from './project-files.ts';
import { databasesIn, driversIn, hasCelery, redirect } from './redirect.ts';
import type { Selection } from './selection.ts';
import { type Connections, captures, type Database, type Plan, type Service, variable } from './service.ts';
import { type Lookup, lookupIn, type Setting } from './settings.ts';

const ownFile = /^(?:\.env(?:\.development)?(?:\.local)?|app\.env)$/;
const templateFile = /^(?:\.?env[.-](?:\w+\.)?(?:example|sample|template|dist)[\w.-]*|\.?(?:example|sample)\.env)$/;
const httpPort = /^(?:(?:APP|HTTP|SERVER|API|WEB|LISTEN|BIND|BACKEND|NODE|SERVICE)_)*(?:PORT|ADDR(?:ESS)?)$/;
const dialect = /(?:^|_)(?:DB|DATABASE|SQL|TYPEORM)_(?:DIALECT|TYPE|CLIENT|ENGINE|DRIVER|CONNECTION)$|^(?:DB|DIALECT)$/;
const migrationSwitch = /^(?:RUN_MIGRATIONS|AUTO_MIGRATE)$/;
const defaultUrl = /\b([A-Z][A-Z\d_]+)\b[^A-Z\n]{1,40}?["']([\w+]+:\/\/[^"'\s]+|sqlite)/g;
const brokerUrl = /\b(\w*BROKER\w*)\W{1,4}((?:amqp|redis):\/\/[^"'\s]+)/g;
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

const urlsIn = (code: string, pattern: RegExp): Omit<Setting, 'place'>[] =>
  Array.from(code.matchAll(pattern), ([, name = '', value = '']) => ({ name, value }));

export function configuredPort(files: ProjectFiles, code: string): number | undefined {
  const settings = [...settingsIn(files, ownFile), ...settingsIn(files, templateFile)];
  const configured = /\d+$/.exec(settings.find(({ name }) => httpPort.test(name))?.value ?? '')?.[0];
  return Number(configured ?? /(?:\bPORT\b\W{1,9}|listen\()(\d{4})/.exec(code)?.[1]) || undefined;
}

/** A service in a subfolder that has neither a `.env` file nor a template uses those of its parent. */
function envSettingsOf({ id, files }: Service): { own: Setting[]; template: Setting[] } {
  const [own, template] = [settingsIn(files, ownFile), settingsIn(files, templateFile)];
  if (id === '.' || own.length + template.length > 0) return { own, template };
  return { own: parseEnvFile('', files.read('../.env')), template: parseEnvFile('', files.read('../.env.example')) };
}

/** Of several installed drivers, the one that a variable or the code names is used. */
function databasesOf(service: Service, names: string[], lookup: Lookup, code: string): Selection<Database> {
  return selectDatabase(
    service,
    databasesIn(service.dependencies),
    names.flatMap((name) => (dialect.test(name) || /UR[LI]$/.test(name) ? (lookup(name)?.split(':')[0] ?? []) : [])),
    captures(code, /\b(?:dialect|type|client|ENGINE|provider)["']?(?::| =) *["']([\w.]+)/g),
  );
}

/** Hides the value of a general variable, such as DATABASE_URL, if it is the URL of another kind of database. */
function forDatabase(lookup: Lookup, database: Database): Lookup {
  return (name) => {
    const kind = serversIn(lookup(name) ?? '')[0]?.kind;
    return isDatabase(kind) && protocolOf(kind) !== protocolOf(database) && !kindNamed(name) ? undefined : lookup(name);
  };
}

interface Conventions {
  /** The database that the user chose. */
  readonly chosen?: Database | undefined;
  /** Returns the start of a URL as the driver expects it. */
  readonly url?: (database: Database | undefined) => string;
  /** Whether the start command passes the port. */
  readonly hasPort?: boolean;
}

export function connectionsOf(
  service: Service,
  { chosen, url, hasPort }: Conventions,
): Connections & Pick<Plan, 'databases'> {
  const { files, sources, dependencies } = service;
  const { own, template } = envSettingsOf(service);
  const readers = sources.map((path) => files.code(path)).filter((one) => /env|config|Settings/i.test(one));
  const code = readers.join('\n');
  const read = new Set(readers.flatMap(namesReadBy));
  const brokers = urlsIn(files.code(...files.paths.filter((path) => composeFile.test(path))), brokerUrl);
  const lookup = lookupIn([...brokers, ...urlsIn(code, defaultUrl), ...template, ...own].filter(({ value }) => value));
  const declared = [...own, ...template].map(({ name }) => name);
  const names = [...new Set([...declared, ...read])].filter((name) => !otherMode.test(name));
  const databases = databasesOf(service, names, lookup, code);
  const database = chosen ?? databases.fitting[0];
  const needed = driversIn(dependencies).filter((kind) => !isDatabase(kind) || kind === database);
  const isOwn = (name: string): boolean => own.some((setting) => setting.name === name);
  // A variable could turn on an optional feature whose driver is not installed.
  const lacksDriver = (name: string): boolean =>
    (!needed.includes('redis') && /redis/i.test(`${name} ${lookup(name)}`)) ||
    (!needed.includes('rabbitmq') && !hasCelery(dependencies) && /rabbit|amqp/i.test(name));
  const usable = names.filter((name) => isOwn(name) || !lacksDriver(name));
  const { env, servers, notes } = redirect(
    usable,
    chosen ? forDatabase(lookup, chosen) : lookup,
    database,
    url?.(database) ?? '',
  );
  const unset: string[] = [];
  const examples = lookupIn(template);
  for (const name of usable.filter((one) => !(one in env))) {
    const written = lookup(name) ?? '';
    let value: string | undefined;
    if (httpPort.test(name) && name !== 'ADDRESS') value = listenValue(name, written);
    else if (database && dialect.test(name)) value = dialectName(name, written, database, dependencies);
    else if (migrationSwitch.test(name)) value = 'true';
    else if (own.length === 0 && read.has(name)) value = requiredValue(name, examples(name), code);
    if (value === '') unset.push(name);
    if (value) env[name] = value;
  }
  const unread = Object.keys(env).filter((name) => !names.includes(name) && name !== 'PGPORT');
  notes.push(
    ...note('address', ...needed.filter((kind) => !servers.includes(kind)).map(serverName)),
    ...note('port', !hasPort && !Object.keys(env).some((name) => httpPort.test(name)) && 'PORT'),
    ...note('fixedPort', ...unread.filter((name) => env[name]?.endsWith('.port}'))),
    ...note('unset', ...unset),
  );
  return { database, databases, env, notes, servers: [...needed, ...servers] };
}

/** An address without a port only selects an interface, so it is left alone. */
function listenValue(name: string, written: string): string | undefined {
  if (name.endsWith('PORT')) return variable('port');
  return !written || written.includes(':') ? `127.0.0.1:${variable('port')}` : undefined;
}

/** Returns a value for a variable that no `.env` file sets: undefined if none is needed, and '' if none is known. */
function requiredValue(name: string, example: string | undefined, code: string): string | undefined {
  if (signingKey.test(name)) return testSecret;
  return example && !hasDefault(name, code) ? (standInFor(name, example) ?? '') : undefined;
}

/** Returns a value like the template's example, which is copied only if it cannot be a secret or a real address. */
function standInFor(name: string, example: string): string | undefined {
  if (secret.test(name) && !(quantity.test(name) && /^\d+\w?$/.test(example))) return testSecret;
  if (plainValue.test(example)) return name.endsWith('HOST') ? '127.0.0.1' : example;
  // A test double takes the mail for any host.
  if (/(?:MAIL|SMTP)_(?:HOST|SERVER)$/.test(name)) return 'smtp.mail.example';
  return /^[\w.-]+@[\w.-]+$/.test(example) ? 'test@example.com' : undefined;
}

const hasDefault = (name: string, code: string): boolean =>
  // class-validator requires a declared field, whatever the default.
  !new RegExp(`(?<!Optional\\(\\))\\n +${name}!?: \\w+;`).test(code) &&
  new RegExp(`\\b${name}\\b(?:["'\\])]*\\s*(?:\\|\\||\\?|or |===)|["'], *["'\\dTF]|.*default|: [\\w |]+ = )`).test(
    code,
  );

function dialectName(name: string, value: string, database: Database, dependencies: string): string {
  if (/^[\w.+]+$/.test(value) && databasesIn(value)[0] === database) return value;
  const isPostgres = database === 'postgres';
  if (name.endsWith('CLIENT')) return isPostgres ? 'pg' : (/mysql2/.exec(dependencies)?.[0] ?? 'mysql');
  if (name.endsWith('ENGINE') && !/^\w+$/.test(value) && /django/i.test(dependencies))
    return `django.db.backends.${isPostgres ? 'postgresql' : 'mysql'}`;
  return database;
}
