/** Reads Maven modules, with the properties and plugins that they inherit. */
import { delimiter, posix } from 'node:path';
import type { ProjectFiles } from './project-files.ts';
import { argument, captures, type JavaModule } from './service.ts';
import { type Lookup, resolved } from './settings.ts';

const elements = (xml: string, name: string): string[] =>
  captures(xml, new RegExp(`<${name}(?: [^<>/]*)?>([\\s\\S]*?)</${name}>`, 'g')).map((one) => one.trim());
const element = (xml: string, name: string): string | undefined => elements(xml, name)[0];
const without = (xml: string, names: string): string =>
  xml.replace(new RegExp(`<(${names})>[\\s\\S]*?</\\1>`, 'g'), '');

/** These plugins can build and push an image in the package phase, often on a remote host. */
const imagePlugins = Object.entries({
  'docker-maven-plugin': ' -Ddocker.skip -DskipDocker',
  'dockerfile-maven-plugin': ' -Ddockerfile.skip',
  'jib-maven-plugin': ' -Djib.skip',
});

interface Pom {
  readonly folder: string;
  /** The default profiles come first, because they take precedence. Other profiles are omitted. */
  readonly xml: string;
  /** The elements that describe the project itself. */
  readonly head: string;
  readonly name: string;
  readonly parent: string;
}

function readPom(files: ProjectFiles, folder: string): Pom {
  const source = files.read(`${folder}/pom.xml`).replace(/<!--[\s\S]*?-->/g, '');
  const active = (/<profiles>([\s\S]*)<\/profiles>/.exec(source)?.[1] ?? '')
    .split(/(?=<profile>\s*<)/)
    .filter((one) => element(one, 'activeByDefault') === 'true');
  const own = source.replace(/<profiles>[\s\S]*<\/profiles>/, '');
  const head = without(
    own,
    'parent|dependencyManagement|dependencies|build|reporting|properties|licenses|developers|organization|\\w*[rR]epositories',
  );
  return {
    folder,
    xml: active.join('') + own,
    head,
    name: element(head, 'artifactId') ?? '',
    parent: element(own, 'parent') ?? '',
  };
}

export function mavenModules(workspace: ProjectFiles): JavaModule[] {
  const poms = workspace.foldersWith(/^pom\.xml$/).map((folder) => readPom(workspace, folder));
  const reactorOf = (folder: string): string => {
    const lists = (pom: Pom): boolean =>
      elements(pom.xml, 'module').some((one) => posix.join(pom.folder, one, '.') === folder);
    const aggregator = poms.find(
      (pom) => (pom.folder === '.' ? folder !== '.' : folder.startsWith(`${pom.folder}/`)) && lists(pom),
    );
    return aggregator ? reactorOf(aggregator.folder) : folder;
  };
  return poms
    .filter(({ head }) => element(head, 'packaging') !== 'pom')
    .map((pom) => {
      const chain = new Set([pom]);
      for (const { parent } of chain) chain.add(poms.find(({ name }) => name === element(parent, 'artifactId')) ?? pom);
      return moduleOf(pom, [...chain].map(({ xml }) => xml).join(''), reactorOf(pom.folder));
    });
}

/** @param xml the POM followed by its parents, so that the first occurrence of an element is the one in effect */
function moduleOf(pom: Pom, xml: string, root: string): JavaModule {
  const folder = posix.relative(root, pom.folder) || '.';
  const declared = [
    ...elements(xml, 'properties')
      .join('')
      .matchAll(/<([\w.-]+)>([^<]*)</g),
  ];
  const properties = new Map<string | undefined, string | undefined>([
    ...declared.reverse().map(([, name, value]) => [name, value?.trim().replaceAll('&amp;', '&')] as const),
    ['artifactId', pom.name],
    ['name', element(pom.head, 'name') ?? pom.name],
    ['version', element(pom.head, 'version') ?? element(pom.parent, 'version')],
    ['parent.version', element(pom.parent, 'version')],
    ['parent.artifactId', element(pom.parent, 'artifactId')],
  ]);
  const property: Lookup = (name) => properties.get(name) ?? properties.get(name.replace(/^(?:project|pom)\./, ''));
  const expand = (value: string | undefined): string | undefined => value && resolved(value, property);
  const named = (source: string, tag: string, name: string): string =>
    elements(source, tag)
      .filter((one) => new RegExp(`^(?:${name})$`).test(element(one, 'artifactId') ?? ''))
      .join('');
  const versionOf = (name: string): string | undefined =>
    expand(element(named(xml, 'dependency', name) + named(xml, 'parent', name), 'version'));
  const inheritsBoot = named(xml, 'parent', 'spring-boot-starter-parent') !== '';
  const plugin = named(xml, 'plugin', 'spring-boot-maven-plugin');
  const finalName = element(without(xml, 'plugins'), 'finalName') ?? `${pom.name}-${property('version')}`;
  properties.set('build.finalName', finalName);
  const packaging = expand(element(pom.head, 'packaging')) ?? 'jar';
  const archive = expand([finalName, ...elements(plugin, 'classifier').slice(0, 1)].join('-')) ?? '';
  const isPackaged =
    without(xml, 'pluginManagement').includes('spring-boot-maven-plugin') && element(plugin, 'skip') !== 'true';
  // Any unusual layout runs from the class path, which does not depend on the name or content of an archive.
  const isExecutable =
    isPackaged &&
    (inheritsBoot || plugin.includes('repackage')) &&
    !archive.includes('$') &&
    elements(plugin, 'finalName').every((name) => expand(name) === expand(finalName)) &&
    !/<(?:includes|outputDirectory)>/.test(plugin) &&
    !/<(?:excludes|outputDirectory)>/.test(named(xml, 'plugin', 'maven-jar-plugin'));
  const target = (path: string): string => posix.join(folder, 'target', path);
  const copy = ` dependency:copy-dependencies${packaging === 'war' ? '' : ' -DincludeScope=runtime'}`;
  const skips = imagePlugins.flatMap(([name, option]) => (xml.includes(name) ? option : [])).join('');
  const lombok = element(named(xml, 'dependency', 'lombok'), 'version');
  return {
    ...{ tool: 'mvn', root, folder, name: pom.name, isPackaged, property, versionOf },
    dependencies: elements(without(xml, 'dependencyManagement|build|exclusions'), 'dependency')
      .filter((one) => element(one, 'scope') !== 'test')
      .map((one) => expand(element(one, 'artifactId')) ?? ''),
    resources: elements(xml, 'resource').flatMap(
      (one) => /src\/main\/(?!java|resources\/?$).*/.exec(expand(element(one, 'directory')) ?? '')?.[0] ?? [],
    ),
    boot: versionOf('spring-boot(?:-starter-parent|-dependencies|-starter-web)?'),
    java: expand(
      ['java.version', 'maven.compiler.release', 'maven.compiler.source'].map(property).find(Boolean) ??
        element(xml, 'source'),
    ),
    lombokProperty: lombok ? /^\$\{([\w.-]+)\}$/.exec(lombok)?.[1] : inheritsBoot ? 'lombok.version' : undefined,
    build: `-B -q ${xml.includes('test-jar') ? '-DskipTests' : '-Dmaven.test.skip=true'}${skips}${folder === '.' ? '' : ` -pl ${argument(folder)} -am`} package${isExecutable ? '' : copy}`,
    launch: (main) =>
      isExecutable
        ? `-jar ${argument(target(`${archive}.${packaging}`))}`
        : main && `-cp ${argument(target('classes') + delimiter + target('dependency/*'))} ${main}`,
  };
}
