/** Reads Maven modules, with the properties and plugins that they inherit. */
import { delimiter, posix } from 'node:path';
import { entriesAt, readManifest, select, textAt, textsAt } from './manifests.ts';
import type { ProjectFiles } from './project-files.ts';
import { argument, type JavaModule, variable } from './service.ts';
import { type Lookup, resolved } from './settings.ts';

/** These plugins can build and push an image in the package phase, often on a remote host. */
const imagePlugins = Object.entries({
  'docker-maven-plugin': ' -Ddocker.skip -DskipDocker',
  'dockerfile-maven-plugin': ' -Ddockerfile.skip',
  'jib-maven-plugin': ' -Djib.skip',
});
const plugins = ['build/plugins/plugin', 'build/pluginManagement/plugins/plugin'];
const artifacts = ['dependencies/dependency', 'dependencyManagement/dependencies/dependency', 'parent'];
const bootPlugin = 'spring-boot-maven-plugin';

/** The elements of projects and their default profiles. The first occurrence of a value is the one in effect. */
type Model = readonly unknown[];

interface Pom {
  readonly folder: string;
  readonly name: string;
  readonly project: unknown;
  readonly model: Model;
}

const named = (model: Model, paths: readonly string[], pattern: string): unknown[] =>
  select(model, ...paths).filter((one) => new RegExp(`^(?:${pattern})$`).test(textAt(one, 'artifactId') ?? ''));
const configurationOf = (model: Model, plugin: string): unknown[] =>
  select(named(model, plugins, plugin), 'configuration', 'executions/execution/configuration');
const inheritsBoot = (model: Model): boolean =>
  textsAt(model, 'parent/artifactId').includes('spring-boot-starter-parent');
const isDefaultProfile = (profile: unknown): boolean => textAt(profile, 'activation/activeByDefault') === 'true';

export function mavenModules(workspace: ProjectFiles): JavaModule[] {
  const poms = workspace.foldersWith(/^pom\.xml$/).map((folder): Pom => {
    const [project] = select(readManifest(workspace, posix.join(folder, 'pom.xml')), 'project');
    const model = [project, ...select(project, 'profiles/profile').filter(isDefaultProfile)].reverse();
    return { folder, project, model, name: textAt(project, 'artifactId') ?? '' };
  });
  return poms
    .filter(({ project }) => textAt(project, 'packaging') !== 'pom')
    .map((pom) => moduleOf({ ...pom, model: inheritedModel(pom, poms) }, reactorOf(pom.folder, poms)));
}

function inheritedModel(pom: Pom, poms: readonly Pom[]): Model {
  const chain = new Set([pom]);
  for (const { project } of chain) {
    const parent = textAt(project, 'parent/artifactId');
    chain.add(poms.find(({ name }) => name === parent) ?? pom);
  }
  return [...chain].flatMap(({ model }) => model);
}

function reactorOf(folder: string, poms: readonly Pom[]): string {
  const aggregator = poms
    .filter((pom) => (pom.folder === '.' ? folder !== '.' : folder.startsWith(`${pom.folder}/`)))
    .find((pom) => textsAt(pom.model, 'modules/module').some((one) => posix.join(pom.folder, one, '.') === folder));
  return aggregator ? reactorOf(aggregator.folder, poms) : folder;
}

function propertiesOf({ name, project, model }: Pom): Lookup {
  const version = textAt(project, 'version', 'parent/version');
  // Of several definitions in one POM, the last is in effect.
  const declared = entriesAt(model.toReversed(), 'properties').map(([key, value]) => [key, [value].flat().at(-1)]);
  const properties = new Map<string, string | undefined>([
    ...declared.filter((entry): entry is [string, string] => typeof entry[1] === 'string'),
    ['artifactId', name],
    ['name', textAt(project, 'name') ?? name],
    ['version', version],
    ['parent.version', textAt(project, 'parent/version')],
    ['parent.artifactId', textAt(project, 'parent/artifactId')],
    ['build.finalName', textAt(model, 'build/finalName') ?? `${name}-${version}`],
  ]);
  return (key) => properties.get(key) ?? properties.get(key.replace(/^(?:project|pom)\./, ''));
}

const isPackaged = (model: Model): boolean =>
  textsAt(model, 'build/plugins/plugin/artifactId').includes(bootPlugin) &&
  textAt(configurationOf(model, bootPlugin), 'skip') !== 'true';

/** Returns nothing for an unusual layout, which runs from the class path whatever the name or content of its archive. */
function executableArchive(model: Model, expand: (value: string) => string): string | undefined {
  const boot = configurationOf(model, bootPlugin);
  const executions = select(named(model, plugins, bootPlugin), 'executions/execution');
  const finalName = expand(variable('build.finalName'));
  const archive = expand([finalName, ...textsAt(boot, 'classifier').slice(0, 1)].join('-'));
  const isUsual =
    (inheritsBoot(model) || textsAt(executions, 'id', 'goals/goal').includes('repackage')) &&
    textsAt(boot, 'finalName').every((name) => expand(name) === finalName) &&
    select(boot, 'includes', 'outputDirectory').length === 0 &&
    select(configurationOf(model, 'maven-jar-plugin'), 'excludes', 'outputDirectory').length === 0;
  return isPackaged(model) && isUsual && !archive.includes('$') ? archive : undefined;
}

/** Tests are compiled only if a module needs the test classes of another. */
function skipTests(model: Model): string {
  const goals = textsAt(select(model, ...plugins), 'executions/execution/goals/goal');
  const types = textsAt(select(model, ...artifacts), 'type');
  return [...goals, ...types].includes('test-jar') ? '-DskipTests' : '-Dmaven.test.skip=true';
}

/** Looks in every profile, because the JDK, the system or a file can activate one. */
function skipImages(model: Model): string {
  const all = [...model, ...select(model, 'profiles/profile')];
  return imagePlugins.flatMap(([name, option]) => (named(all, plugins, name).length > 0 ? option : [])).join('');
}

const resourceFolders = (model: Model): string[] =>
  textsAt([...select(model, 'build'), ...configurationOf(model, '.*')], '*/resource/directory');

const javaVersion = (model: Model, property: Lookup): string | undefined =>
  ['java.version', 'maven.compiler.release', 'maven.compiler.source'].map(property).find(Boolean) ??
  textAt(configurationOf(model, 'maven-compiler-plugin'), 'source');

function lombokProperty(model: Model): string | undefined {
  const version = textAt(named(model, artifacts, 'lombok'), 'version');
  return version ? /^\$\{([\w.-]+)\}$/.exec(version)?.[1] : inheritsBoot(model) ? 'lombok.version' : undefined;
}

function moduleOf(pom: Pom, root: string): JavaModule {
  const { name, model } = pom;
  const folder = posix.relative(root, pom.folder) || '.';
  const property = propertiesOf(pom);
  const expand = (value = ''): string => resolved(value, property);
  const versionOf: Lookup = (pattern) => expand(textAt(named(model, artifacts, pattern), 'version')) || undefined;
  const packaging = expand(textAt(pom.project, 'packaging')) || 'jar';
  const archive = executableArchive(model, expand);
  const target = (path: string): string => posix.join(folder, 'target', path);
  const modules = folder === '.' ? '' : ` -pl ${argument(folder)} -am`;
  const copy = ` dependency:copy-dependencies${packaging === 'war' ? '' : ' -DincludeScope=runtime'}`;
  return {
    ...{ tool: 'mvn', root, folder, name, property, versionOf, isPackaged: isPackaged(model) },
    dependencies: select(model, 'dependencies/dependency')
      .filter((one) => textAt(one, 'scope') !== 'test')
      .flatMap((one) => textsAt(one, 'artifactId').map(expand)),
    resources: resourceFolders(model).flatMap((one) => /src\/main\/(?!java|resources\/?$).*/.exec(expand(one)) ?? []),
    boot: versionOf('spring-boot(?:-starter-parent|-dependencies|-starter-web)?'),
    java: expand(javaVersion(model, property)),
    lombokProperty: lombokProperty(model),
    build: `-B -q ${skipTests(model)}${skipImages(model)}${modules} package${archive ? '' : copy}`,
    launch: (main) =>
      archive
        ? `-jar ${argument(target(`${archive}.${packaging}`))}`
        : main && `-cp ${argument(target('classes') + delimiter + target('dependency/*'))} ${main}`,
  };
}
