/** Checks, before anything starts, where inherited variables and the project's files would direct the service. */

import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import { registerPasswordsIn } from '../../common/redaction/process-secrets.ts';
import { isDatabase, protocolOf } from '../../common/servers/server-kinds.ts';
import { type Text, text } from '../../common/text/text.ts';
import { startsJava } from '../../servers/driver-hooks/java-launchers.ts';
import { AppFileError } from '../service-file/app-file-error.ts';
import { serviceOf } from '../service-file/config.ts';
import { type EnvFile, envFilesOf, isLoaded, isOverriding, modeOf } from '../service-file/project/env-files.ts';
import { mentions, ProjectFiles } from '../service-file/project/project-files.ts';
import {
  type Lookup,
  lookupIn,
  pairOf,
  resolved,
  type Setting,
  serversNamedBy,
} from '../service-file/project/settings.ts';
import { springSettingsOf, variableFor } from '../service-file/project/spring-settings.ts';
import type { App } from '../service-file/read.ts';
import { isForbidden } from '../service-file/server-addresses.ts';
import { ownLaunchOf } from '../system/environment.ts';
import { describeServer, describeSetting, howToAllow, howToRedirect, type OutsideServer } from './bypass.ts';

/** A variable of a `.env` file that names an outside server, but that the service may never use. */
export interface DoubtfulVariable extends OutsideServer {
  readonly setting: string;
  /** Returns the variables that direct the setting to a local port instead. */
  redirect(port: number): Record<string, string>;
}

export interface Configuration {
  /** Every outside server that a setting names, whether or not the setting is in effect. */
  readonly servers: readonly OutsideServer[];
  /** The inherited variables that must not be passed on. */
  readonly withheld: readonly string[];
  readonly doubtful: readonly DoubtfulVariable[];
}

/** The sandbox has no ports yet, so this one stands for all of them. */
const sandboxPort = 1;

/** @throws AppFileError if a setting that is in effect names a server outside the sandbox. */
export function checkConfiguration(app: App, inherited: NodeJS.ProcessEnv = process.env): Configuration {
  const started = Object.values(app.config.services).flatMap(({ name, start }) => (start ? name : []));
  const projects = [undefined, ...started].map((service) => projectOf(app, service));
  const all = projects.map((project) => checkProject(app, project, projects, inherited));
  return {
    servers: all.flatMap(({ servers }) => servers),
    withheld: [...new Set(all.flatMap(({ withheld }) => withheld))],
    doubtful: all.flatMap(({ doubtful }) => doubtful),
  };
}

/** The main service or a named one. */
interface Project {
  readonly service: string | undefined;
  readonly root: string;
  readonly commands: readonly string[];
  /** The variables that the sandbox and the service file set. */
  readonly own: NodeJS.ProcessEnv;
}

function projectOf(app: App, service: string | undefined): Project {
  const { config } = app;
  const { root, start = [], prepare } = serviceOf(config, service);
  const address = { host: '127.0.0.1', port: sandboxPort };
  const endpoints = new Map(app.servers.map((kind) => [kind, address]));
  const addresses = Object.keys(config.services).flatMap((name) =>
    Object.entries(address).map(([property, value]) => [`${name}.${property}`, value]),
  );
  const steps = prepare.flatMap((step) => ('run' in step ? [step.run] : []));
  const launches = [start, ...(service ? [] : config.workers), ...steps].map((command) =>
    ownLaunchOf(app, command, endpoints, { ...Object.fromEntries(addresses), port: 0 }, service),
  );
  const commands = launches.map(({ argv }) => argv.join(' '));
  return { service, root, commands, own: launches[0]?.env ?? {} };
}

/** Omits the folders of other services, whose settings are checked against their own variables. */
function filesOf({ root, commands }: Project, projects: readonly Project[]): ProjectFiles {
  return new ProjectFiles(root, commands, (folder, own) => {
    if (mentions(own, basename(folder))) return false;
    const isModuleOf = (other: Project): boolean =>
      mentions(other.commands[0] ?? '', basename(folder)) && existsSync(join(folder, 'src', 'main'));
    return projects.some((other) => other.root === folder || isModuleOf(other));
  });
}

/** The project under check. `env` has the variables that its commands will receive. */
interface Check extends Project {
  readonly app: App;
  readonly projects: readonly Project[];
  readonly files: ProjectFiles;
  readonly env: NodeJS.ProcessEnv;
}

function checkProject(
  app: App,
  project: Project,
  projects: readonly Project[],
  inherited: NodeJS.ProcessEnv,
): Configuration {
  const fromShell = Object.keys(inherited).flatMap((name) => outside(app, name, (one) => inherited[one]));
  const withheld = [...new Set(fromShell.flatMap(({ setting = '' }) => (setting in project.own ? [] : setting)))];
  const passed = Object.fromEntries(Object.entries(inherited).filter(([name]) => !withheld.includes(name)));
  const check = { ...project, app, projects, files: filesOf(project, projects), env: { ...passed, ...project.own } };
  const inSpring = checkSpring(check);
  const envFiles = envFilesOf(check.files);
  const servers = [...fromShell, ...inSpring, ...envFiles.flatMap(({ settings }) => serversOf(app, settings))];
  return { servers, withheld, doubtful: envFiles.flatMap((file) => checkEnvFile(check, file)) };
}

/** Returns the outside servers of all profiles, after checking that none of them is in effect. */
function checkSpring({ app, service, root, files, env }: Check): OutsideServer[] {
  const spring = springSettingsOf(files, env);
  // A script in the main service's folder does not load that service's Spring settings.
  const mayUseSpring = !service || root !== app.root || files.commands.split(/\s+/).some(startsJava);
  for (const { name, place } of mayUseSpring ? spring.effective : []) {
    const [server] = outside(app, name, spring.lookup, place);
    if (server) throw refusal(app, service, server, howToRedirect(app, server, variableFor(name)));
  }
  return serversOf(app, spring.all);
}

function checkEnvFile({ app, service, root, projects, files, env }: Check, file: EnvFile): DoubtfulVariable[] {
  const inFile = lookupIn(file.settings);
  const lookup: Lookup = (name) => env[name] ?? inFile(name);
  const mode = modeOf(lookup);
  const [first] = serversOf(app, file.settings);
  if (!first || !isLoaded(file, files, mode)) return [];
  registerPasswordsIn(file.settings.map(({ value }) => value));
  if (isOverriding(file, files) || env['DOTENV_CONFIG_OVERRIDE'] === 'true')
    throw refusal(app, service, first, howToStopOverriding(first));
  return file.settings.flatMap(({ name, place }) => {
    const [server] = env[name] === undefined ? outside(app, name, lookup, place) : [];
    if (!server) return [];
    const redirect = (port: number): Record<string, string> => redirected(name, lookup, port);
    const trial = redirect(sandboxPort);
    const isRedirectable = outside(app, name, (one) => trial[one] ?? lookup(one)).length === 0;
    // The code that reads the variable may belong to a service that replaces it.
    const isReplaced = projects.some((other) => other.root === root && name in other.own);
    if (!isRedirectable || (!isReplaced && isInUse(app, server, name, files, mode)))
      throw refusal(app, service, server, howToRedirect(app, server, name));
    return { ...server, setting: name, redirect };
  });
}

/** Returns the servers that a setting names, except the sandbox's and those that the service file allows. */
const outside = ({ config, servers }: App, setting: string, lookup: Lookup, place?: string): OutsideServer[] =>
  serversNamedBy(setting, lookup)
    .filter((server) => server.port !== sandboxPort && isForbidden(server, config.outside, servers))
    .map((server) => ({ ...server, setting, place }));

function serversOf(app: App, settings: readonly Setting[]): OutsideServer[] {
  const lookup = lookupIn(settings);
  return settings.flatMap(({ name, value, place }) =>
    outside(app, name, (one) => (one === name ? value : lookup(one)), place),
  );
}

/** Returns whether the source code makes it likely that the service connects to a variable's server. */
function isInUse(app: App, { kind }: OutsideServer, name: string, files: ProjectFiles, mode: string): boolean {
  const isRead = (variable: string): boolean => files.sources.some((source) => mentions(source, variable));
  if (!isRead(name) || (/(?:^|_)(?:TEST|SHADOW)_|_TEST$/i.test(name) && mode !== 'test')) return false;
  const pair = pairOf(name);
  const isListed = kind
    ? app.servers.some((own) => protocolOf(own) === protocolOf(kind))
    : app.servers.some(isDatabase);
  // A host and a port are often a fallback for the URL that the sandbox sets.
  return !(isListed && pair && isRead(pair.port));
}

function redirected(name: string, lookup: Lookup, port: number): Record<string, string> {
  const pair = pairOf(name);
  const value = resolved(lookup(name) ?? '', lookup);
  if (pair && !value.includes(':')) return { [pair.host]: '127.0.0.1', [pair.port]: String(port) };
  const host = /^((?:[^\s?]*@|[^\s/]*\/\/)?(?:tcp\()?)[^\s/?;)]*/;
  return { [name]: value.replace(host, (_, start: string) => `${start}127.0.0.1:${port}`) };
}

function howToStopOverriding(server: OutsideServer): Text {
  const allow = howToAllow(server);
  return text(
    `The project lets this file override the environment, so the sandbox address would be ignored. Load the file without overriding, or remove the setting. ${allow.en}`,
    `项目会用这个文件覆盖环境变量，因此沙箱地址不会生效。请改为以不覆盖的方式加载该文件，或删除这项设置。${allow['zh-cn']}`,
  );
}

function refusal(app: App, service: string | undefined, server: OutsideServer, next: Text): AppFileError {
  const [setting, target] = [describeSetting(server) ?? text('', ''), describeServer(server)];
  return new AppFileError(
    app,
    service
      ? ['services', service]
      : [(['env', 'servers'] as const).find((one) => app.config.written.has(one)) ?? 'start'],
    text(
      `${setting.en} points to ${target.en}, outside the sandbox, so nothing was started`,
      `${setting['zh-cn']} 指向沙箱之外${target['zh-cn']}，因此没有启动任何程序`,
    ),
    next,
  );
}
