/** Points the active configuration of a Spring Boot module at the sandbox. */

import { posix } from 'node:path';
import { isDatabase } from '../../../common/protocol/server-kinds.ts';
import { serversIn } from '../server-addresses.ts';
import { note } from './notes.ts';
import type { ProjectFiles } from './project-files.ts';
import { databasesIn, driversIn, redirect } from './redirect.ts';
import { captures, type Database, isOlder, type JavaModule, type Plan, type Service, variable } from './service.ts';
import { type Lookup, resolved } from './settings.ts';
import { parseProperties, parseYaml, springSettingsOf, variableFor } from './spring-settings.ts';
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
const standard = /^spring\.(?:datasource\.(?:username|password)|(?:data\.)?redis\.(?:host|port|password|url))$/;
const driverClasses: Readonly<Record<Database, string>> = {
  postgres: 'org.postgresql.Driver',
  mysql: 'com.mysql.jdbc.Driver',
  mariadb: 'org.mariadb.jdbc.Driver',
};
const ddlSettings = ['spring.jpa.hibernate.ddl-auto', 'spring.jpa.properties.hibernate.hbm2ddl.auto'];
/** Settings that keep two instances from sharing a database and serving plain HTTP. */
const adjustments: readonly (readonly [name: string, from: RegExp, to: string])[] = [
  ...ddlSettings.map((name) => [name, /^create/, 'update'] as const),
  ['management.server.port', /^\d/, variable('port')],
  ['management.port', /^\d/, variable('port')],
  ['server.ssl.enabled', /true/, 'false'],
];

export function springProject(files: ProjectFiles, module: JavaModule, sources: readonly string[]): SpringProject {
  const imported = captures(files.code(...sources), /@PropertySource\(.*?([\w.-]+\.(?:properties|ya?ml))/g);
  const extra = sources
    .filter(
      (path) =>
        imported.some((name) => path.endsWith(`/${name}`)) ||
        (/\.(?:ya?ml|properties)$/.test(path) && module.resources?.some((one) => path.includes(posix.join(one, '/')))),
    )
    .flatMap((path) => (path.endsWith('.properties') ? parseProperties : parseYaml)(path, files.read(path)).flat());
  const load = (profile?: string): SpringProject & { readonly written: string } => {
    const spring = springSettingsOf(files, profile ? { SPRING_PROFILES_ACTIVE: profile } : {}, module.folder);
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
  if (isKnown && usual.urls.length > 0) return usual;
  // A production profile is never chosen, because it names other real systems.
  const profiles = ['dev', 'local', 'development', 'mysql', 'postgres', 'postgresql', 'mariadb'];
  const kept = isKnown ? active.split(/ *, */).filter((name) => name && !/h2|hsql|sqlite/.test(name)) : [];
  return (
    profiles.map((name) => load([...kept, name].join(','))).find(({ urls }) => urls.length > 0) ??
    (isKnown ? usual : load('dev'))
  );
}

export function springPlan(
  { files, sources, dependencies }: Service,
  module: JavaModule,
  { profile, names, read, urls }: SpringProject,
): Omit<Plan, 'start' | 'build'> {
  const driver = databasesIn(urls[0]?.split('//')[0] ?? dependencies)[0];
  const connector = module.versionOf('mysql-connector-java') ?? (isOlder(module.boot, '1.5.11') ? '5.1' : undefined);
  const isOld = driver === 'mysql' && (isOlder(connector, '5.1.46') || connector?.startsWith('6.'));
  const database = isOld ? 'mariadb' : driver;
  const code = files.code(...sources);
  const injected = captures(code, /@Value\("\\?\$\{([\w.-]+)/g);
  const listed = [...names, ...injected].filter((name) => read(name) !== '' || !/url$/i.test(name));
  const {
    env: properties,
    servers,
    notes,
  } = redirect(listed, read, database, `jdbc:${driver?.replace('postgres', 'postgresql')}://`);

  const url = read('spring.datasource.url') ?? '';
  const replaced = serversIn(url).length === 0 && /^jdbc:(\w+)/.exec(url)?.[1];
  if (driver && replaced) {
    properties['spring.datasource.driver-class-name'] = driverClasses[driver];
    notes.push(...note('replaced', replaced));
  }
  for (const [name, from, to] of adjustments) if (from.test(read(name) ?? '')) properties[name] = to;
  if (dependencies.includes('docker-compose')) properties['spring.docker.compose.enabled'] = 'false';
  // Redisson's starter takes a YAML document, which it prefers to a file.
  for (const name of names.filter(
    (one) => /\.redisson\.(?:file|config)$/.test(one) && !/config classpath:/.test(`${one} ${read(one)}`),
  ))
    properties[name.replace(/file$/, 'config')] =
      `singleServerConfig: { address: 'redis://${variable('redis.hosts')}', password: '${variable('redis.password')}' }`;
  // Every new instance would run these scripts again, so they become steps in the service file.
  const initMode = ['spring.sql.init.mode', 'spring.datasource.initialization-mode'].find((name) =>
    /always/i.test(read(name) ?? ''),
  );
  const migrates = ['flyway', 'liquibase'].some(
    (tool) => dependencies.includes(tool) && read(`spring.${tool}.enabled`) !== 'false',
  );
  const scripts = (name: string): string[] =>
    files.paths.filter((path) => path.includes('/resources/') && path.endsWith(`/${name}.sql`));
  const recreates = !migrates && ddlSettings.some((name) => name in properties);
  if (initMode && !migrates && (recreates || scripts('schema').length > 0)) properties[initMode] = 'never';

  const unset = names
    .filter((name) => !(name in properties))
    .flatMap((name) => captures(read(name) ?? '', /\$\{([A-Z][A-Z\d_]*)\}/g))
    .filter((name) => !/^(?:SERVER_)?PORT$/.test(name));
  const secrets = unset.filter((name) => /SECRET|KEY$|PASSWORD/.test(name));
  const databases = new Set(urls.flatMap((one) => /\/\/[^/]*\/([\w-]+)(?:\?|$)/.exec(one)?.[1] ?? []));
  const contextPath = (
    ['server.servlet.context-path', 'server.context-path', 'spring.webflux.base-path']
      .map(read)
      .find((path) => /^\/[\w./-]*$/.test(path ?? '')) ?? ''
  ).replace(/\/$/, '');
  // The health check fails behind a login, and while any server outside the sandbox is down.
  const hasHealth =
    /actuator/.test(dependencies) &&
    !/security|oauth|shiro|sa-token|mail|amqp|elastic|mongo|cloud|ldap/.test(dependencies) &&
    !isOlder(module.boot, '2') &&
    !names.some((name) => /^management.*(?:path|enabled-by-default)/.test(name)) &&
    /health|\*/.test(read('management.endpoints.web.exposure.include') ?? '*');
  const creates =
    [...ddlSettings, 'spring.jpa.generate-ddl'].some((name) => /create|update|true/.test(read(name) ?? '')) ||
    /CREATE DATABASE/i.test(code);
  return {
    ...{ database, contextPath, databaseName: [...databases][0] },
    servers: [
      ...(database ? [database] : []),
      ...servers,
      ...driversIn(dependencies).filter((kind) => kind === 'redis'),
    ],
    env: {
      ...(profile && { SPRING_PROFILES_ACTIVE: profile }),
      ...variablesFor(properties),
      // HS512 needs a key of 64 bytes, which services often decode from Base64.
      ...Object.fromEntries(secrets.map((name) => [name, testSecret.repeat(3)])),
    },
    notes: [
      ...notes,
      ...note('oldDriver', isOld && connector),
      ...note('merged', ...(databases.size > 1 ? databases : [])),
      ...note('unset', ...unset.filter((name) => !secrets.includes(name))),
    ],
    seeds: recreates ? [...scripts('import'), ...(initMode ? scripts('data') : [])] : [],
    ready: hasHealth ? `GET ${contextPath}/actuator/health` : undefined,
    atStartup: migrates ? 'migrates' : creates ? 'creates-tables' : undefined,
  };
}

/** The name of a variable cannot express a map key such as `slave_1`, so such properties are passed as JSON. */
function variablesFor(properties: Readonly<Record<string, string>>): Record<string, string> {
  const { exact, plain = [] } = Object.fromEntries(
    Map.groupBy(
      Object.entries(properties).filter(([name]) => !standard.test(name)),
      ([name]) => (/[-_A-Z].*\./.test(name) ? 'exact' : 'plain'),
    ),
  );
  return {
    ...Object.fromEntries(plain.map(([name, value]) => [variableFor(name), value])),
    ...(exact && { SPRING_APPLICATION_JSON: JSON.stringify(Object.fromEntries(exact)) }),
  };
}
