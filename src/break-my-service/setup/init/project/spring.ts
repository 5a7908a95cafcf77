/** Points the active configuration of a Spring Boot module at the sandbox. */

import { posix } from 'node:path';
import { isDatabase, protocolOf } from '../../../../common/servers/server-kinds.ts';
import { serversIn } from '../../service-file/server-addresses.ts';
import { selectDatabase } from './database-choice.ts';
import { note } from './notes.ts';
import type { ProjectFiles } from './project-files.ts';
import { databasesIn, driversIn, redirect } from './redirect.ts';
import type { Selection } from './selection.ts';
import { captures, type Database, isOlder, type JavaModule, type Plan, type Service, variable } from './service.ts';
import { type Lookup, resolved, type Setting } from './settings.ts';
import { parseSettings, springSettingsOf, variableFor } from './spring-settings.ts';
import { testSecret } from './variables.ts';

interface SpringProject {
  /** Set if the project's own choice of profiles cannot be used as it is. */
  readonly profile: string | undefined;
  readonly names: readonly string[];
  /** Expands the placeholders of Spring and of the build. */
  readonly read: Lookup;
  /** The URLs of the databases that the sandbox can replace. */
  readonly urls: readonly string[];
}

/** The sandbox sets these for every command. */
const standard =
  /^spring\.(?:datasource\.(?:username|password)|(?:data\.)?redis\.(?:host|port|password|url)|rabbitmq\.(?:host|port|addresses|username|password|virtual-?[hH]ost))$/;
const rabbitListener = /@RabbitListener|@StreamListener|MessageListenerContainer/;
const driverClasses: Readonly<Record<Database, string>> = {
  postgres: 'org.postgresql.Driver',
  mysql: 'com.mysql.jdbc.Driver',
  mariadb: 'org.mariadb.jdbc.Driver',
};
const ddlSettings = ['spring.jpa.hibernate.ddl-auto', 'spring.jpa.properties.hibernate.hbm2ddl.auto'];
const initModes = ['spring.sql.init.mode', 'spring.datasource.initialization-mode'];
const contextPaths = ['server.servlet.context-path', 'server.context-path', 'spring.webflux.base-path'];
const redissonConfig = `singleServerConfig: { address: 'redis://${variable('redis.hosts')}', password: '${variable('redis.password')}' }`;
/** Settings that keep two instances from sharing a database and serving plain HTTP. */
const adjustments: readonly (readonly [name: string, from: RegExp, to: string])[] = [
  ...ddlSettings.map((name) => [name, /^create/, 'update'] as const),
  ['management.server.port', /^\d/, variable('port')],
  ['management.port', /^\d/, variable('port')],
  ['server.ssl.enabled', /true/, 'false'],
];

/** Returns the settings of `@PropertySource` files and of the build's additional resource folders. */
function extraSettings(files: ProjectFiles, { resources }: JavaModule, sources: readonly string[]): Setting[] {
  const imported = captures(files.code(...sources), /@PropertySource\(.*?([\w.-]+\.(?:properties|ya?ml))/g);
  const isExtra = (path: string): boolean =>
    imported.some((name) => path.endsWith(`/${name}`)) ||
    (/\.(?:ya?ml|properties)$/.test(path) && !!resources?.some((one) => path.includes(posix.join(one, '/'))));
  return sources.filter(isExtra).flatMap((path) => parseSettings(files, path).flat());
}

const usesDatabase = ({ urls }: SpringProject, database: Database | undefined): boolean =>
  urls.some((url) => !database || protocolOf(serversIn(url)[0]?.kind) === protocolOf(database));

/** @param database selects the profile, if the project has one for each database */
export function springProject(
  files: ProjectFiles,
  module: JavaModule,
  sources: readonly string[],
  database?: Database,
): SpringProject {
  const extra = extraSettings(files, module, sources);
  const load = (profile?: string): SpringProject & { readonly written: string } => {
    const spring = springSettingsOf(files, module.folder, profile);
    const lookup: Lookup = (name) =>
      (spring.lookup(name) ?? extra.find((one) => one.name === name)?.value)?.replace(
        /@([\w.-]+)@/g,
        (whole, key: string) => module.property(key) ?? whole,
      );
    const read: Lookup = (name) =>
      lookup(name) && resolved(lookup(name) ?? '', (key) => lookup(key) ?? module.property(key)).trim();
    const names = [...spring.effective, ...extra].map(({ name }) => name);
    const urls = names.map((name) => read(name) ?? '').filter((value) => isDatabase(serversIn(value)[0]?.kind));
    return { profile, names, read, urls, written: spring.lookup('spring.profiles.active') ?? '' };
  };
  const first = load();
  const active = first.read('spring.profiles.active') ?? '';
  const isKnown = !/[@$#]/.test(active);
  const usual = isKnown && active !== first.written ? load(active) : first;
  if (isKnown && usesDatabase(usual, database)) return usual;
  // A production profile is never chosen, because it names other real systems.
  const profiles = ['dev', 'local', 'development', 'mysql', 'postgres', 'postgresql', 'mariadb'];
  const kept = isKnown
    ? active.split(/ *, */).filter((name) => name && !/h2|hsql|sqlite|^(?:mysql|mariadb|postgres(?:ql)?)$/.test(name))
    : [];
  return (
    profiles.map((name) => load([...kept, name].join(','))).find((one) => usesDatabase(one, database)) ??
    (isKnown ? usual : load('dev'))
  );
}

/** A profile that is named after a database, and that the project does not activate itself, is no evidence. */
function databasesOf(service: Service, module: JavaModule, project: SpringProject): Selection<Database> {
  const { files, sources, dependencies } = service;
  const drivers = databasesIn(dependencies);
  const configured = databasesIn(project.urls[0]?.split('//')[0] ?? '').slice(0, 1);
  const hasProfile = (kind: Database): boolean =>
    !configured.some((one) => protocolOf(one) === protocolOf(kind)) &&
    usesDatabase(springProject(files, module, sources, kind), kind);
  const available = configured.length > 0 ? [...configured, ...drivers.filter(hasProfile)] : drivers;
  const isOwn = databasesIn(project.profile ?? '').length === 0;
  return selectDatabase(service, available, isOwn ? configured : []);
}

/** Returns the version of Connector/J if it cannot connect to MySQL 8.4. */
function oldConnector({ versionOf, boot }: JavaModule): string | undefined {
  const version = versionOf('mysql-connector-java') ?? (isOlder(boot, '1.5.11') ? '5.1' : undefined);
  return isOlder(version, '5.1.46') || version?.startsWith('6.') ? version : undefined;
}

/** Returns the kind of a data source that the sandbox does not provide, such as H2. */
const foreignDataSource = (url = ''): string | undefined =>
  serversIn(url).length === 0 ? /^jdbc:(\w+)/.exec(url)?.[1] : undefined;

/** Redisson's starter takes a YAML document, which it prefers to a file. */
const redissonSettings = ({ names, read }: SpringProject): string[] =>
  names
    .filter((one) => /\.redisson\.(?:file|config)$/.test(one) && !/config classpath:/.test(`${one} ${read(one)}`))
    .map((name) => name.replace(/file$/, 'config'));

const runsMigrations = (dependencies: string, read: Lookup): boolean =>
  ['flyway', 'liquibase'].some((tool) => dependencies.includes(tool) && read(`spring.${tool}.enabled`) !== 'false');

const createsTables = (code: string, read: Lookup): boolean =>
  [...ddlSettings, 'spring.jpa.generate-ddl'].some((name) => /create|update|true/.test(read(name) ?? '')) ||
  /CREATE DATABASE/i.test(code);

/** Every new instance would run these scripts again, so they become steps in the service file. */
function initScripts({ paths }: ProjectFiles, read: Lookup): { seeds: string[]; turnOff?: string | undefined } {
  const mode = initModes.find((name) => /always/i.test(read(name) ?? ''));
  const scripts = (name: string): string[] =>
    paths.filter((path) => path.includes('/resources/') && path.endsWith(`/${name}.sql`));
  if (ddlSettings.some((name) => read(name)?.startsWith('create')))
    return { seeds: [...scripts('import'), ...(mode ? scripts('data') : [])], turnOff: mode };
  return { seeds: [], turnOff: scripts('schema').length > 0 ? mode : undefined };
}

/** Returns the variables that the settings refer to without a default. */
const requiredVariables = (names: readonly string[], read: Lookup): string[] =>
  names
    .flatMap((name) => captures(read(name) ?? '', /\$\{([A-Z][A-Z\d_]*)\}/g))
    .filter((name) => !/^(?:SERVER_)?PORT$/.test(name));

const contextPathOf = (read: Lookup): string =>
  (contextPaths.map(read).find((path) => /^\/[\p{L}\p{M}\p{N}_./-]*$/u.test(path ?? '')) ?? '').replace(/\/$/, '');

/** The health check fails behind a login, and while any server outside the sandbox is down. */
const hasHealthCheck = (dependencies: string, { boot }: JavaModule, { names, read }: SpringProject): boolean =>
  /actuator/.test(dependencies) &&
  !/security|oauth|shiro|sa-token|mail|amqp|elastic|mongo|cloud|ldap/.test(dependencies) &&
  !isOlder(boot, '2') &&
  !names.some((name) => /^management.*(?:path|enabled-by-default)/.test(name)) &&
  /health|\*/.test(read('management.endpoints.web.exposure.include') ?? '*');

export function springPlan(
  service: Service,
  module: JavaModule,
  usual: SpringProject,
  chosen: Database | undefined,
): Omit<Plan, 'start' | 'build'> {
  const { files, sources, dependencies } = service;
  const selection = databasesOf(service, module, usual);
  const driver = chosen ?? selection.fitting[0];
  const project = selection.all.length > 1 ? springProject(files, module, sources, driver) : usual;
  const { profile, names, read, urls } = project;
  const oldDriver = driver === 'mysql' && oldConnector(module);
  const database = oldDriver ? 'mariadb' : driver;
  const code = files.code(...sources);
  const injected = captures(code, /@Value\("\\?\$\{([\w.-]+)/g);
  const listed = [...names, ...injected].filter((name) => read(name) !== '' || !/url$/i.test(name));
  const usualUrl = `jdbc:${driver?.replace('postgres', 'postgresql')}://`;
  const { env: properties, servers, notes } = redirect(listed, read, database, usualUrl);

  // A direct connection would lack the logical tables, so ShardingSphere's driver is kept.
  const shards = /^jdbc:shardingsphere:(?:\w+:)?([^?]*)/.exec(read('spring.datasource.url') ?? '')?.[1];
  const replaced = driver && !shards && foreignDataSource(read('spring.datasource.url'));
  if (replaced) properties['spring.datasource.driver-class-name'] = driverClasses[driver];
  for (const [name, from, to] of adjustments) if (from.test(read(name) ?? '')) properties[name] = to;
  if (dependencies.includes('docker-compose')) properties['spring.docker.compose.enabled'] = 'false';
  for (const name of redissonSettings(project)) properties[name] = redissonConfig;
  const migrates = runsMigrations(dependencies, read);
  const { seeds, turnOff } = migrates ? { seeds: [] } : initScripts(files, read);
  if (turnOff) properties[turnOff] = 'never';

  const unchanged = names.filter((name) => !(name in properties));
  const unset = requiredVariables(unchanged, read);
  const secrets = unset.filter((name) => /SECRET|KEY$|PASSWORD/.test(name));
  const databases = new Set(urls.flatMap((one) => /\/\/[^/]*\/([\w-]+)(?:\?|$)/.exec(one)?.[1] ?? []));
  const contextPath = contextPathOf(read);
  const clients = driversIn(dependencies).filter((kind) => kind === 'redis' || kind === 'rabbitmq');
  // Since Spring Boot 4.2, this starter has a client for AMQP 1.0.
  const isAmqp1 =
    dependencies.includes('spring-boot-starter-amqp') && /^\d/.test(module.boot ?? '') && !isOlder(module.boot, '4.2');
  return {
    ...{ database, contextPath, seeds, databaseName: [...databases][0] },
    databases: selection,
    servers: [...(database ? [database] : []), ...servers, ...clients],
    lazy: [...servers, ...clients].filter((kind) => kind === 'rabbitmq' && !rabbitListener.test(code)),
    blockers: note('sharding', shards && posix.basename(shards)),
    env: {
      ...(profile && { SPRING_PROFILES_ACTIVE: profile }),
      ...variablesFor(properties),
      // HS512 needs a key of 64 bytes, which services often decode from Base64.
      ...Object.fromEntries(secrets.map((name) => [name, testSecret.repeat(3)])),
    },
    notes: [
      ...notes,
      ...note('replaced', replaced),
      ...note('oldDriver', oldDriver),
      ...note('unsupported', isAmqp1 && 'AMQP 1.0 (spring-boot-starter-amqp)'),
      ...note('merged', ...(databases.size > 1 ? databases : [])),
      ...note('unset', ...unset.filter((name) => !secrets.includes(name))),
    ],
    ready: hasHealthCheck(dependencies, module, project) ? `GET ${contextPath}/actuator/health` : undefined,
    atStartup: migrates ? 'migrates' : createsTables(code, read) ? 'creates-tables' : undefined,
  };
}

/** The name of a variable cannot express a map key such as `slave_1`, so such properties are passed as JSON. */
function variablesFor(properties: Readonly<Record<string, string>>): Record<string, string> {
  const custom = Object.entries(properties).filter(([name]) => !standard.test(name));
  const exact = custom.filter(([name]) => /[-_A-Z].*\./.test(name));
  const plain = custom.filter((one) => !exact.includes(one));
  return {
    ...Object.fromEntries(plain.map(([name, value]) => [variableFor(name), value])),
    ...(exact.length > 0 && { SPRING_APPLICATION_JSON: JSON.stringify(Object.fromEntries(exact)) }),
  };
}
