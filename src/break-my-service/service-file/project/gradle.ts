/** Reads the usual declarations of Gradle build scripts, without running them. */
import { basename, posix } from 'node:path';
import type { ProjectFiles } from './project-files.ts';
import { argument, captures, type JavaModule } from './service.ts';
import { parseProperties } from './spring-settings.ts';

export function gradleModules(workspace: ProjectFiles): JavaModule[] {
  const roots = workspace.foldersWith(/^settings\.gradle(?:\.kts)?$/);
  return workspace.foldersWith(/^build\.gradle(?:\.kts)?$/).map((id) => {
    const root = roots.findLast((one) => one === '.' || `${id}/`.startsWith(`${one}/`)) ?? id;
    return moduleOf(workspace.within(root), root, posix.relative(root, id) || '.');
  });
}

function moduleOf(files: ProjectFiles, root: string, folder: string): JavaModule {
  const script = (path: string): string => files.code(`${path}.gradle`, `${path}.gradle.kts`);
  const shared =
    folder === '.' ? [] : captures(script('build'), /^(?:allprojects|subprojects|configure\(.*) *\{([\s\S]*?)^\}/gm);
  const own = [script(`${folder}/build`), ...shared].join('\n');
  const all = `${own}\n${script('build')}`;
  const properties = parseProperties('', files.read('gradle.properties')).flat();
  const assigned = (key: string, source = own): string | undefined =>
    new RegExp(`(?:^|[{.])[ \\t]*(?:${key})(?: *= *|\\.set\\(| +)["']([^"']+)["']`, 'm').exec(source)?.[1];
  const property = (key: string): string | undefined => properties.find((one) => one.name === key)?.value;
  const name =
    folder === '.'
      ? (assigned('rootProject\\.name', script('settings')) ?? basename(files.root))
      : posix.basename(folder);
  const type = /(?:id|plugin:)[ (]*["']war["']|^[ \t]*war\s*$/m.test(own) ? 'War' : 'Jar';
  const stem = [
    assigned('archives?BaseName|archivesName|baseName') ?? name,
    assigned('archiveVersion') ?? assigned('version') ?? property('version'),
  ];
  const archive = (
    assigned('archiveFileName|archiveName') ?? `${stem.filter(Boolean).join('-')}.${type.toLowerCase()}`
  ).replace(/\$\{?(?:project\.)?(\w+)\}?/g, (whole, key: string) =>
    key === 'name' ? name : (assigned(key, all) ?? property(key) ?? whole),
  );
  const isPackaged = /org\.springframework\.boot["'](?!.*apply\W+false)|plugins\.spring.?boot/i.test(own);
  const isApplication = /["']application["']|^[ \t]*application\b/m.test(own);
  const boot = /(?:springframework\.boot["')]+ version|springBootVersion *=|boot-gradle-plugin:)\W*(\d[\d.]+)/.exec(
    all,
  )?.[1];
  const task = isPackaged && !boot?.startsWith('1.') ? `boot${type}` : isApplication ? 'installDist' : 'assemble';
  const output = (path: string): string => argument(posix.join(folder, 'build', path));
  const isComputed =
    archive.includes('$') || /^[ \t]*version\b.*["'] *\+/m.test(own) || (!stem[1] && /^[ \t]*version *=/m.test(own));
  return {
    ...{ tool: 'gradle', root, folder, name, isPackaged, property, boot },
    dependencies: captures(own, /\b(?:implementation|api|compile|compileOnly|runtime|runtimeOnly)\b(.*)/g).flatMap(
      (line) => line.match(/[\w.-]+/g) ?? [],
    ),
    versionOf: (artifact) => new RegExp(`:(?:${artifact}):(\\d[\\w.]*)`).exec(all)?.[1],
    java: /(?:JavaLanguageVersion\.of|jvmToolchain|sourceCompatibility)\D{1,30}([\d._]+)/.exec(all)?.[1],
    // A daemon would outlive the build step.
    build: `-q --no-daemon ${argument(posix.join('/', folder, task).replaceAll('/', ':'))}`,
    launch: (main) => {
      if (task === 'installDist') return main && `-cp ${output(`install/${name}/lib/*`)} ${main}`;
      return isPackaged && !isComputed ? `-jar ${output(`libs/${archive}`)}` : undefined;
    },
  };
}
