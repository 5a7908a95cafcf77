/** Finds the Java modules that can be started, and the tools that build and run them. */
import { realpath } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join, posix } from 'node:path';
import {
  expandGlob,
  firstExecutable,
  inProgramFiles,
  onPath,
} from '../../../../common/platform/executables/find-executable.ts';
import { gradleModules } from './gradle.ts';
import { mavenModules } from './maven.ts';
import { note } from './notes.ts';
import type { ProjectFiles } from './project-files.ts';
import { argument, isInstalled, isOlder, isWindows, type JavaModule, type Plan, type Service } from './service.ts';
import type { Lookup } from './settings.ts';
import { springPlan, springProject } from './spring.ts';
import { connectionsOf } from './variables.ts';

const bootMain = /SpringApplication(?:\.run|Builder|\()|runApplication|@SpringBootApplication/;
const mainFile = /(?:App|Application|Main|Server|Service)\.\w+$/;
const wrapperFiles = { mvn: '.mvn/wrapper/maven-wrapper.properties', gradle: 'gradle/wrapper/gradle-wrapper.jar' };
const opens = (prefix: string, packages: string): string =>
  packages
    .split(' ')
    .map((name) => `--add-opens=${prefix}.${name}=ALL-UNNAMED`)
    .join(' ');

function sourcesOf({ paths }: ProjectFiles, { folder }: JavaModule): string[] {
  const prefix = posix.join(folder, 'src/main/');
  return paths.filter((path) => path.startsWith(prefix) && /\.(?:java|kt|ya?ml|properties|xml)$/.test(path));
}

/** Returns a module and the modules of the same build that it needs, directly or not. */
function modulesUsedBy(module: JavaModule, modules: readonly JavaModule[]): JavaModule[] {
  const used = new Set([module]);
  for (const { dependencies } of used)
    for (const other of modules) if (other.root === module.root && dependencies.includes(other.name)) used.add(other);
  return [...used];
}

export function javaServices(workspace: ProjectFiles): Service[] {
  const modules = [...mavenModules(workspace), ...gradleModules(workspace)];
  return modules.flatMap((module) => {
    const files = workspace.within(module.root);
    const own = sourcesOf(files, module);
    const mains = own.filter((path) => /\b(?:void|fun) main *\(/.test(files.code(path)));
    const boot = mains.find((path) => bootMain.test(files.code(path)));
    const isWar = files.has(`${module.folder}/src/main/webapp/WEB-INF/web.xml`);
    const main = boot ?? (isWar ? undefined : mains.find((path) => mainFile.test(path)));
    if (!main && !isWar && !(module.folder === '.' && own.length > 0)) return [];
    const used = modulesUsedBy(module, modules);
    const sources = used.flatMap((one) => sourcesOf(files, one));
    const spring = boot ? springProject(files, module, sources) : undefined;
    const service: Service = {
      ...{ id: posix.join(module.root, module.folder), files, sources },
      spring: spring && { names: spring.names, read: spring.read, boot: module.boot },
      description: boot ? 'Spring Boot' : 'Java',
      dependencies: used.flatMap(({ dependencies }) => dependencies).join('\n'),
      port: spring && (Number(spring.read('server.port')) || 8080),
      isUnlikely:
        !boot || (!module.isPackaged && modules.some(({ dependencies }) => dependencies.includes(module.name))),
      async plan(chosen) {
        const versionOf: Lookup = (name) => used.map((one) => one.versionOf(name)).find(Boolean);
        const whole = { ...module, versionOf };
        const settings = spring ? springPlan(service, whole, spring, chosen) : connectionsOf(service, { chosen });
        const { env, notes, ...commands } = await commandsOf(service, whole, main);
        return { ...settings, ...commands, env: { ...settings.env, ...env }, notes: [...notes, ...settings.notes] };
      },
    };
    return service;
  });
}

const majorOf = (version = ''): number => Number(/^(?:1[._])?(\d+)/.exec(version)?.[1] ?? 0);

/** The first is the default. Versions come from `release` files, so that nothing is run. An unknown version is 0. */
async function installedJdks(files: ProjectFiles): Promise<{ home: string; version: number }[]> {
  const java = await firstExecutable(onPath('java'));
  const patterns = [
    '/usr/lib/jvm/*',
    '/Library/Java/JavaVirtualMachines/*/Contents/Home',
    ...['.jdks/*', '.sdkman/candidates/java/*'].map((path) => join(homedir(), path)),
    ...['Java/*', 'Eclipse Adoptium/*'].map(inProgramFiles),
  ];
  const others = [process.env['JAVA_HOME'] ?? [], ...(await Promise.all(patterns.map(expandGlob)))].flat();
  return [
    java ? join(await realpath(java), '../..').replace(/[/\\]jre$/, '') : '',
    ...others.filter((home) => files.has(join(home, isWindows ? 'bin/javac.exe' : 'bin/javac'))),
  ].map((home) => {
    const declared = majorOf(/JAVA_VERSION="(.*)"/.exec(files.read(join(home, 'release')))?.[1]);
    // Several distributions of JDK 8 have no such file.
    return { home, version: declared || (files.has(join(home, 'jre/lib/rt.jar')) ? 8 : 0) };
  });
}

/** Any recent Maven will do and needs no download, but a Gradle build depends on its wrapper's version. */
async function toolOf(files: ProjectFiles, tool: JavaModule['tool']): Promise<string> {
  const wrapper = `${tool}w`;
  if (!files.has(wrapper) || !files.has(wrapperFiles[tool]) || (tool === 'mvn' && isInstalled(tool))) return tool;
  if (isWindows) return `./${wrapper}.${tool === 'mvn' ? 'cmd' : 'bat'}`;
  return (await firstExecutable([join(files.root, wrapper)])) ? `./${wrapper}` : `bash ${wrapper}`;
}

/** Lets a legacy project use a later JDK. A Lombok that is too old for it is upgraded, or given access to the compiler. */
function legacyOptions(module: JavaModule, dependencies: string): { jdk: string; build?: string } {
  const jdk = opens('java.base/java', 'lang lang.invoke util');
  const lombok = module.versionOf('lombok');
  const isOld = lombok ? isOlder(lombok, '1.18.22') : isOlder(module.boot, '2.6');
  if (!isOld || !/^lombok$/m.test(dependencies)) return { jdk };
  if (module.lombokProperty) return { jdk, build: `${module.build} -D${module.lombokProperty}=1.18.36` };
  const compiler = 'code comp file jvm main model parser processing tree util';
  return { jdk: `${jdk} ${opens('jdk.compiler/com.sun.tools.javac', compiler)}` };
}

function classNameOf(files: ProjectFiles, path: string): string {
  const name = posix.basename(path).replace('.java', '').replace('.kt', 'Kt');
  return [/^package +([\w.]+)/m.exec(files.code(path))?.[1], name].filter(Boolean).join('.');
}

async function commandsOf(
  { files, dependencies }: Service,
  module: JavaModule,
  main: string | undefined,
): Promise<Pick<Plan, 'start' | 'build' | 'env' | 'notes'>> {
  const wanted = majorOf(module.java) || (isOlder(module.boot, '3') ? 8 : 0);
  // Libraries of that age rely on internals and modules that later JDKs close or omit.
  const isLegacy = wanted > 0 && wanted <= 11;
  const jdks = await installedJdks(files);
  const suitable = jdks.find(({ version }) => (isLegacy ? version === wanted : version >= wanted));
  const other = suitable === jdks[0] ? undefined : suitable;
  const legacy = isLegacy && !suitable ? legacyOptions(module, dependencies) : undefined;
  const tool = await toolOf(files, module.tool);
  const launch = module.launch(main && classNameOf(files, main));
  return {
    // Without the optimizing compiler, an instance starts much sooner.
    start: launch && `${other ? argument(join(other.home, 'bin/java')) : 'java'} -XX:TieredStopAtLevel=1 ${launch}`,
    build: [`${tool} ${legacy?.build ?? module.build}`],
    // Java 8 ignores JDK_JAVA_OPTIONS, so the file also works there.
    env: { ...(other && { JAVA_HOME: other.home }), ...(legacy && { JDK_JAVA_OPTIONS: legacy.jdk }) },
    notes: [
      ...note('tool', tool === module.tool && !isInstalled(tool) && tool),
      ...note('jdk', !suitable && String(wanted)),
      ...note('localJdk', other && String(other.version)),
    ],
  };
}
