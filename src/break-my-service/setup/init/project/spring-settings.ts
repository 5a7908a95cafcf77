/** Works out which settings of a Spring Boot project are in effect, given its profiles. */
import { isAbsolute, posix } from 'node:path';
import { Properties } from 'properties-file/parser';
import { isAlias, isMap, isScalar, isSeq, LineCounter, type Pair, parseAllDocuments } from 'yaml';
import { readManifest } from './manifests.ts';
import { mentions, type ProjectFiles } from './project-files.ts';
import { type Lookup, resolved, type Setting } from './settings.ts';

const importName = /^spring\.config\.import(?:\[\d+\])?$/;
/** In these lists, later entries override earlier ones. Semicolons join the locations of a group. */
const defaultLocations = 'classpath:/;classpath:/config/,./;config/;config/*/';
const extensions = ['.yaml', '.yml', '.properties'];
const usualNames = ['bootstrap', 'application'].flatMap((name) => extensions.map((extension) => name + extension));
/** YAML aliases can form a cycle, or stand for billions of settings. */
const maxAliases = 200;

/** Spring matches names regardless of case and punctuation. */
const keyOf = (name: string): string => name.toLowerCase().replace(/[^a-z\d]/g, '');

/** Returns the environment variable that overrides a property. */
export const variableFor = (name: string): string => name.replace(/[-\]]/g, '').replace(/[.[]/g, '_').toUpperCase();

/** Returns the settings of each document in a YAML file. The service itself reports any syntax error. */
export function parseYaml(path: string, content: string): Setting[][] {
  const lineCounter = new LineCounter();
  // Maven replaces @name@ during the build. YAML does not allow an unquoted value to start that way.
  const quoted = content.replace(/: +(@[\w.-]+@.*)/g, (_, value: string) => `: ${JSON.stringify(value)}`);
  return parseAllDocuments(quoted, { lineCounter, schema: 'failsafe' }).map((document) => {
    let aliases = 0;
    const follow = (node: unknown): unknown =>
      isAlias(node) && aliases++ < maxAliases ? node.resolve(document) : node;
    /** A map's own keys replace merged ones, and the first of several merged maps wins. */
    const pairsOf = (node: unknown): Pair[] => {
      if (!isMap(node)) return isSeq(node) ? node.items.map(follow).reverse().flatMap(pairsOf) : [];
      const pairs = [...pairsOf(follow(node.get('<<', true))), ...node.items.filter(({ key }) => `${key}` !== '<<')];
      return [...new Map(pairs.map((pair) => [`${pair.key}`, pair])).values()];
    };
    const flatten = (written: unknown, name: string): Setting[] => {
      const node = follow(written);
      if (isMap(node))
        return pairsOf(node).flatMap(({ key, value }) => flatten(value, name ? `${name}.${key}` : `${key}`));
      if (isSeq(node)) return node.items.flatMap((item, i) => flatten(item, `${name}[${i}]`));
      if (!isScalar(node)) return [];
      const { line } = lineCounter.linePos(node.range?.[0] ?? 0);
      return [{ name, value: String(node.value ?? ''), place: `${path}:${line}` }];
    };
    return flatten(document.contents, '');
  });
}

/** Returns the settings of each document in a properties file. */
export function parseProperties(path: string, content: string): Setting[][] {
  const documents: Setting[][] = [[]];
  // The service itself reports a malformed \u escape. The other settings are still useful.
  const wellFormed = content.replace(/(\\\\)|\\(?=u(?![\da-fA-F]{4}))/g, '$1');
  for (const node of new Properties(wellFormed).nodes) {
    if (node.type === 'comment' && /^[#!]---$/.test(node.rawLine)) documents.push([]);
    if (node.type === 'property' && node.key)
      documents.at(-1)?.push({ name: node.key, value: node.value, place: `${path}:${node.startingLineNumber}` });
  }
  return documents;
}

interface Document {
  readonly path: string;
  readonly settings: readonly Setting[];
  /** The profile expression that activates the document. */
  readonly profile: string | undefined;
}

type Source = Omit<Document, 'settings'>;

export const parseSettings = (files: ProjectFiles, path: string): Setting[][] =>
  (path.endsWith('.properties') ? parseProperties : parseYaml)(path, files.read(path));

function documentsIn(files: ProjectFiles, path: string, ofFile?: string): Document[] {
  return parseSettings(files, path).map((settings) => {
    const condition = valuesOf(settings, /^spring\.(?:config\.activate\.on-profile|profiles)(?:\[\d+\])?$/).join(',');
    return { path, settings, profile: condition || ofFile };
  });
}

const valuesOf = (settings: readonly Setting[], name: RegExp): string[] =>
  settings.filter((setting) => name.test(setting.name)).map(({ value }) => value);

/** Returns a module, followed by its dependencies. If it is not a module, any may run. */
function modulesOf(files: ProjectFiles, folder: string): string[] {
  // A module without resources can still depend on one that has them.
  const all = [...new Set(files.paths.flatMap((path) => /^(.*?)\/src\/main\//.exec(path)?.[1] ?? []))];
  const namedIn = (source: string): string[] => all.filter((module) => mentions(source, posix.basename(module)));
  const used = new Set(namedIn(folder));
  for (const module of used) {
    const pom = JSON.stringify(readManifest(files, `${module}/pom.xml`) ?? '');
    const gradle = files.read(`${module}/build.gradle`) + files.read(`${module}/build.gradle.kts`);
    for (const dependency of namedIn(pom + gradle)) used.add(dependency);
  }
  return [...(used.size > 0 ? used : all), ''];
}

/** Returns a function that lists the files of each group of locations. A bare location is relative to `folder`. */
function locatorFor(files: ProjectFiles, started: string): (list: string, folder?: string) => Source[][] {
  const classPath = modulesOf(files, started).map((module) => posix.join(module, 'src/main/resources'));
  const candidates = files.paths.filter((path) => extensions.includes(posix.extname(path)));
  const variantsOf = (file: string): Source[] => {
    const escaped = file.replace(/[^\w*]/g, '\\$&').replace(/\*+/g, '[^/]+');
    const pattern = new RegExp(`^${escaped.replace(/\\\.\w+$/, '(?:-([\\w.-]+))?$&')}$`);
    const paths = new Set([...(files.has(file) ? [file] : []), ...candidates.filter((path) => pattern.test(path))]);
    return Array.from(paths, (path) => ({ path, profile: pattern.exec(path)?.[1] }));
  };
  const sourcesAt = (location: string, folder: string): Source[] => {
    const [, prefix, file = ''] = /^(?:optional:)?(classpath:|file:)?(.*)$/s.exec(location.trim()) ?? [];
    if (file.endsWith('/')) return usualNames.flatMap((name) => sourcesAt(location.trim() + name, folder));
    if (!extensions.includes(posix.extname(file))) return [];
    if (prefix !== 'classpath:') return variantsOf(posix.join(prefix || isAbsolute(file) ? '' : folder, file));
    // Of the resources with the same name, only the first on the class path is loaded.
    const found = classPath.flatMap((root) => variantsOf(posix.join(root, file)));
    return found.filter((one) => one === found.find(({ profile }) => profile === one.profile));
  };
  return (list, folder = '') =>
    list.split(',').map((group) => group.split(';').flatMap((one) => sourcesAt(one, folder)));
}

function isActive(expression: string, profiles: ReadonlySet<string>): boolean {
  // A profile that the build or an unknown variable selects could be any profile.
  if ([...profiles].some((profile) => /[@$]/.test(profile))) return true;
  const holds = (term: string): boolean => profiles.has(term.replace(/[\s!()]/g, '')) !== term.includes('!');
  return expression.split(/[,|]/).some((alternative) => alternative.split('&').every(holds));
}

export interface SpringSettings {
  /** The settings of the active files that nothing overrides. */
  readonly effective: readonly Setting[];
  readonly lookup: Lookup;
}

/** @param active replaces the active profiles, as SPRING_PROFILES_ACTIVE would */
export function springSettingsOf(files: ProjectFiles, module: string, active?: string): SpringSettings {
  const overrides = new Map(active ? [[keyOf('spring.profiles.active'), active]] : []);
  const locate = locatorFor(files, module);
  const groups = locate(defaultLocations);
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

  /** Returns the active documents from the lowest precedence to the highest. Without profiles, only the common ones. */
  const load = (lookup: Lookup, profiles?: ReadonlySet<string>): Document[] => {
    const seen = new Set<string>();
    const applies = ({ profile }: Source): boolean => !profile || (!!profiles && isActive(profile, profiles));
    const rank = ({ profile }: Source): number => (profile ? [...(profiles ?? [])].indexOf(profile) : -2);
    const importsOf = ({ path, settings }: Document): Source[][] =>
      locate(resolved(valuesOf(settings, importName).join(), lookup), posix.dirname(path));
    const read = (group: readonly Source[]): Document[] =>
      group
        .filter((source) => applies(source) && !seen.has(source.path) && seen.add(source.path))
        .sort((a, b) => rank(a) - rank(b))
        .flatMap(({ path, profile }) => documentsIn(files, path, profile))
        .filter(applies)
        .flatMap((document) => [document, ...importsOf(document).flatMap(read)]);
    return groups.flatMap(read);
  };

  // The first pass finds the values of the placeholders in imports.
  const base = merge(load(merge(load(merge([]).lookup)).lookup));
  const chosen = [listIn(base, 'spring.profiles.active'), listIn(base, 'spring.profiles.default'), ['default']];
  const profiles = new Set([
    ...listIn(base, 'spring.profiles.include'),
    ...(chosen.find(({ length }) => length > 0) ?? []),
  ]);
  for (const profile of profiles) {
    const own = merge(load(base.lookup, profiles).filter((document) => document.profile === profile));
    for (const more of [...listIn(base, `spring.profiles.group.${profile}`), ...listIn(own, 'spring.profiles.include')])
      profiles.add(more);
  }
  const { settings, lookup } = merge(load(merge(load(base.lookup, profiles)).lookup, profiles));
  return {
    // Quarkus uses the same files, and marks the settings of other profiles with a prefix.
    effective: settings.filter(({ name }) => !name.startsWith('%')),
    lookup,
  };
}
