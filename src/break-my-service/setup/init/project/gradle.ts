/** Reads the usual declarations of Gradle build scripts, without running them. */
import { basename, posix } from 'node:path';
import type { ProjectFiles } from './project-files.ts';
import { argument, captures, type JavaModule } from './service.ts';
import { type Lookup, lookupIn } from './settings.ts';
import { parseSettings } from './spring-settings.ts';

const sharedBlock = /^(?:allprojects|subprojects|configure\(.*) *\{([\s\S]*?)^\}/gm;
const dependencyLine = /\b(?:implementation|api|compile|compileOnly|runtime|runtimeOnly)\b(.*)/g;
const warPlugin = /(?:id|plugin:)[ (]*["']war["']|^[ \t]*war\s*$/m;
const applicationPlugin = /["']application["']|^[ \t]*application\b/m;
const bootPlugin = /org\.springframework\.boot["'](?!.*apply\W+false)|plugins\.spring.?boot/i;
const bootVersion = /(?:springframework\.boot["')]+ version|springBootVersion *=|boot-gradle-plugin:)\W*(\d[\d.]+)/;
const javaVersion = /(?:JavaLanguageVersion\.of|jvmToolchain|sourceCompatibility)\D{1,30}([\d._]+)/;

const assigned = (key: string, script: string): string | undefined =>
  new RegExp(`(?:^|[{.])[ \\t]*(?:${key})(?: *= *|\\.set\\(| +)["']([^"']+)["']`, 'm').exec(script)?.[1];

export function gradleModules(workspace: ProjectFiles): JavaModule[] {
  const roots = workspace.foldersWith(/^settings\.gradle(?:\.kts)?$/);
  return workspace.foldersWith(/^build\.gradle(?:\.kts)?$/).map((id) => {
    const root = roots.findLast((one) => one === '.' || `${id}/`.startsWith(`${one}/`)) ?? id;
    return moduleOf(workspace.within(root), root, posix.relative(root, id) || '.');
  });
}

/** Returns nothing if the script computes the name. `all` also has the root project's script. */
function archiveOf(name: string, own: string, all: string, property: Lookup): string | undefined {
  const version = assigned('archiveVersion', own) ?? assigned('version', own) ?? property('version');
  if (/^[ \t]*version\b.*["'] *\+/m.test(own) || (!version && /^[ \t]*version *=/m.test(own))) return undefined;
  const stem = [assigned('archives?BaseName|archivesName|baseName', own) ?? name, version].filter(Boolean).join('-');
  const written = assigned('archiveFileName|archiveName', own) ?? `${stem}.${warPlugin.test(own) ? 'war' : 'jar'}`;
  const archive = written.replace(/\$\{?(?:project\.)?(\w+)\}?/g, (whole, key: string) =>
    key === 'name' ? name : (assigned(key, all) ?? property(key) ?? whole),
  );
  return archive.includes('$') ? undefined : archive;
}

function taskOf(script: string, boot: string | undefined): string {
  if (bootPlugin.test(script) && !boot?.startsWith('1.')) return warPlugin.test(script) ? 'bootWar' : 'bootJar';
  return applicationPlugin.test(script) ? 'installDist' : 'assemble';
}

function moduleOf(files: ProjectFiles, root: string, folder: string): JavaModule {
  const script = (path: string): string => files.code(`${path}.gradle`, `${path}.gradle.kts`);
  const own = [script(`${folder}/build`), ...(folder === '.' ? [] : captures(script('build'), sharedBlock))].join('\n');
  const all = `${own}\n${script('build')}`;
  const property = lookupIn(parseSettings(files, 'gradle.properties').flat());
  const rootName = assigned('rootProject\\.name', script('settings')) ?? basename(files.root);
  const name = folder === '.' ? rootName : posix.basename(folder);
  const [isPackaged, boot] = [bootPlugin.test(own), bootVersion.exec(all)?.[1]];
  const [task, archive] = [taskOf(own, boot), archiveOf(name, own, all, property)];
  const output = (path: string): string => argument(posix.join(folder, 'build', path));
  return {
    ...{ tool: 'gradle', root, folder, name, isPackaged, property, boot },
    dependencies: captures(own, dependencyLine).flatMap((line) => line.match(/[\w.-]+/g) ?? []),
    versionOf: (artifact) => new RegExp(`:(?:${artifact}):(\\d[\\w.]*)`).exec(all)?.[1],
    java: javaVersion.exec(all)?.[1],
    // A daemon would outlive the build step.
    build: `-q --no-daemon ${argument(posix.join('/', folder, task).replaceAll('/', ':'))}`,
    launch: (main) => {
      if (task === 'installDist') return main && `-cp ${output(`install/${name}/lib/*`)} ${main}`;
      return isPackaged && archive ? `-jar ${output(`libs/${archive}`)}` : undefined;
    },
  };
}
