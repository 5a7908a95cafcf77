/** Works out which settings of a Spring Boot project are in effect, given its profiles, variables and arguments. */
import { posix } from 'node:path';
import { isMap, isScalar, isSeq, LineCounter, parseAllDocuments } from 'yaml';
import { mentions, type ProjectFiles } from './project-files.ts';
import { type Lookup, resolved, type Setting } from './settings.ts';

const configurationFile = /(?:^|\/)(?:application|bootstrap)(?:-([\w.-]+))?\.(?:ya?ml|properties)$/;
const onClassPath = /^(?:(.*)\/)?src\/main\/resources\/(?:config\/)?[^/]+$/;
const besideProgram = /^(?:config\/(?:[^/]+\/)?)?[^/]+$/;

/** Spring matches names regardless of case and punctuation. */
const keyOf = (name: string): string => name.toLowerCase().replace(/[^a-z\d]/g, '');

/** Returns the environment variable that overrides a property. */
export const variableFor = (name: string): string => name.replace(/[-\]]/g, '').replace(/[.[]/g, '_').toUpperCase();

/** Returns the settings of each document in a YAML file. The service itself reports any syntax error. */
export function parseYaml(path: string, content: string): Setting[][] {
  const lineCounter = new LineCounter();
  const flatten = (node: unknown, name: string): Setting[] => {
    if (isMap(node)) return node.items.flatMap(({ key, value }) => flatten(value, name ? `${name}.${key}` : `${key}`));
    if (isSeq(node)) return node.items.flatMap((item, i) => flatten(item, `${name}[${i}]`));
    if (!isScalar(node)) return [];
    return [
      { name, value: String(node.value ?? ''), place: `${path}:${lineCounter.linePos(node.range?.[0] ?? 0).line}` },
    ];
  };
  // Maven replaces @name@ during the build. YAML does not allow an unquoted value to start that way.
  const quoted = content.replace(/: +(@[\w.-]+@.*)/g, (_, value: string) => `: ${JSON.stringify(value)}`);
  return parseAllDocuments(quoted, { lineCounter, schema: 'failsafe' }).map(({ contents }) => flatten(contents, ''));
}

/** Returns the settings of each document in a properties file. */
export function parseProperties(path: string, content: string): Setting[][] {
  const documents: Setting[][] = [[]];
  const lines = content.split(/\r?\n/);
  for (let i = 0; i < lines.length; i++) {
    const place = `${path}:${i + 1}`;
    let line = lines[i] ?? '';
    if (/^[#!]---$/.test(line)) documents.push([]);
    if (/^\s*[#!]/.test(line)) continue;
    while (/(?<!\\)(?:\\\\)*\\$/.test(line)) line = line.slice(0, -1) + (lines[++i] ?? '').trimStart();
    const [, name, value = ''] = /^\s*([^\s=:]+)\s*[=:]?\s*(.*)$/.exec(line) ?? [];
    if (name) documents.at(-1)?.push({ name, value: value.replace(/\\(.)/g, '$1'), place });
  }
  return documents;
}

interface Document {
  readonly path: string;
  readonly settings: readonly Setting[];
  /** The profile expression that activates the document. */
  readonly profile: string | undefined;
}

function documentsIn(files: ProjectFiles, path: string): Document[] {
  return (path.endsWith('.properties') ? parseProperties : parseYaml)(path, files.read(path)).map((settings) => {
    const condition = valuesOf(settings, /^spring\.(?:config\.activate\.on-profile|profiles)(?:\[\d+\])?$/).join(',');
    return { path, settings, profile: condition || configurationFile.exec(path)?.[1] };
  });
}

const valuesOf = (settings: readonly Setting[], name: RegExp): string[] =>
  settings.filter((setting) => name.test(setting.name)).map(({ value }) => value);

/** Returns the modules that the commands name, followed by their dependencies. If they name none, any may run. */
function modulesOf(files: ProjectFiles, commands: string): string[] {
  // A module without resources can still depend on one that has them.
  const all = [...new Set(files.paths.flatMap((path) => /^(.*?)\/src\/main\//.exec(path)?.[1] ?? []))];
  const namedIn = (source: string): string[] => all.filter((module) => mentions(source, posix.basename(module)));
  const used = new Set(namedIn(commands));
  for (const module of used) {
    const build = ['pom.xml', 'build.gradle', 'build.gradle.kts'].map((name) => files.read(`${module}/${name}`));
    for (const dependency of namedIn(build.join('\n'))) used.add(dependency);
  }
  return [...(used.size > 0 ? used : all), ''];
}

/** Returns the files that Spring can load, from the lowest precedence to the highest. */
function locationsOf(files: ProjectFiles, commands: string): string[] {
  const candidates = files.paths.filter((path) => configurationFile.test(path));
  const resources = modulesOf(files, commands).flatMap((module) =>
    candidates.filter((path) => onClassPath.test(path) && (onClassPath.exec(path)?.[1] ?? '') === module),
  );
  // Of the resources with the same name, only the first on the class path is loaded.
  const visible = [...Map.groupBy(resources, (path) => path.split('src/main/resources/')[1]).values()];
  const named = commands.split(/[\s=,"']+|file:/).filter((word) => /\.(?:ya?ml|properties)$/.test(word));
  return [
    ...visible.flatMap((same) => same.slice(0, 1)),
    ...candidates.filter((path) => besideProgram.test(path)),
    ...(/spring.config/i.test(commands) ? named : []),
  ];
}

function isActive(expression: string, profiles: ReadonlySet<string>): boolean {
  // A profile that the build or an unknown variable selects could be any profile.
  if ([...profiles].some((profile) => /[@$]/.test(profile))) return true;
  const holds = (term: string): boolean => profiles.has(term.replace(/[\s!()]/g, '')) !== term.includes('!');
  return expression.split(/[,|]/).some((alternative) => alternative.split('&').every(holds));
}

export interface SpringSettings {
  /** The settings of every file and profile. */
  readonly all: readonly Setting[];
  /** The settings of the active files that nothing overrides. */
  readonly effective: readonly Setting[];
  readonly lookup: Lookup;
}

export function springSettingsOf(
  files: ProjectFiles,
  env: NodeJS.ProcessEnv,
  commands = files.commands,
): SpringSettings {
  const options = `${env['JAVA_TOOL_OPTIONS']} ${env['JAVA_OPTS']} ${commands}`.matchAll(
    /(?:--|-D)([\w.[\]-]+)=(?!["']?-[-D])([^\s,]\S*)/g,
  );
  const overrides = new Map([
    ...Object.entries(env).map(([name, value]) => [keyOf(name), value] as const),
    ...parseYaml('', env['SPRING_APPLICATION_JSON'] ?? '').flatMap((settings) =>
      settings.map(({ name, value }) => [keyOf(name), value] as const),
    ),
    ...Array.from(
      options,
      ([, name = '', value]) =>
        [keyOf(name.replace(/^spring-boot\.run\.profiles$/, 'spring.profiles.active')), value] as const,
    ),
  ]);
  const located = locationsOf(
    files,
    `${commands} ${Object.entries(env)
      .filter(([name]) => name.startsWith('SPRING_CONFIG'))
      .flat()
      .join(' ')}`,
  ).flatMap((path) => documentsIn(files, path));
  const merge = (documents: readonly Document[]): { settings: Setting[]; lookup: Lookup } => {
    const byKey = new Map(documents.flatMap(({ settings }) => settings.map((one) => [keyOf(one.name), one] as const)));
    return {
      settings: [...byKey].flatMap(([key, setting]) => (overrides.has(key) ? [] : setting)),
      lookup: (name) => overrides.get(keyOf(name)) ?? byKey.get(keyOf(name))?.value,
    };
  };
  const listIn = ({ settings, lookup }: ReturnType<typeof merge>, name: string): string[] =>
    [
      lookup(name) ?? '',
      ...settings
        .filter((one) => one.name.startsWith(`${name}[`) && !overrides.has(keyOf(name)))
        .map(({ value }) => value),
    ]
      .flatMap((value) => resolved(value, lookup).split(','))
      .map((item) => item.trim())
      .filter(Boolean);

  const common = located.filter(({ profile }) => !profile);
  const base = merge(common);
  const chosen = [listIn(base, 'spring.profiles.active'), listIn(base, 'spring.profiles.default'), ['default']];
  const profiles = new Set([
    ...listIn(base, 'spring.profiles.include'),
    ...(chosen.find(({ length }) => length > 0) ?? []),
  ]);
  for (const profile of profiles) {
    const own = merge(located.filter((document) => document.profile === profile));
    for (const more of [...listIn(base, `spring.profiles.group.${profile}`), ...listIn(own, 'spring.profiles.include')])
      profiles.add(more);
  }
  const rank = ({ profile = '' }: Document): number => [...profiles].indexOf(profile);
  const active = [
    ...common,
    ...located.filter(({ profile }) => profile && isActive(profile, profiles)).sort((a, b) => rank(a) - rank(b)),
  ];
  const imported = listIn(merge(active), 'spring.config.import').flatMap((location) => {
    const name = `/${location.replace(/^.*:\.?\/?/, '')}`;
    const path = /\.(?:ya?ml|properties)$/.test(name) && files.paths.find((one) => `/${one}`.endsWith(name));
    return path ? documentsIn(files, path).filter(({ profile }) => !profile || isActive(profile, profiles)) : [];
  });
  const { settings, lookup } = merge([...active, ...imported]);
  const others = files.paths.filter((path) => configurationFile.test(path)).flatMap((path) => documentsIn(files, path));
  return {
    all: others.flatMap((document) => document.settings),
    // Quarkus uses the same files, and marks the settings of other profiles with a prefix.
    effective: settings.filter(({ name }) => !name.startsWith('%')),
    lookup,
  };
}
