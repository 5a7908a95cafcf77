/** What the readers of each language find in a project. */
import { existsSync } from 'node:fs';
import { posix } from 'node:path';
import { onPath } from '../../../../common/platform/executables/find-executable.ts';
import type { SandboxKind } from '../../../../common/protocol/inspector/records.ts';
import type { Text } from '../../../../common/text/text.ts';
import type { ProjectFiles } from './project-files.ts';
import type { Selection } from './selection.ts';
import type { Lookup } from './settings.ts';

export type Database = 'postgres' | 'mysql' | 'mariadb';

export interface Service {
  /** The folder of the service or its module, relative to the workspace. */
  readonly id: string;
  readonly description: string;
  /** The folder in which the commands run. All other paths are relative to it. */
  readonly files: ProjectFiles;
  /** The source and configuration files of the service and the modules that it uses. */
  readonly sources: readonly string[];
  /** Text that names the libraries. */
  readonly dependencies: string;
  /** The port on which the service normally listens. */
  readonly port?: number | undefined;
  /** Whether this is probably a library or a tool that merely can be started. */
  readonly isUnlikely?: boolean;
  readonly spring?: SpringFacts | undefined;
  /** @param database the user's choice among the plan's `databases` */
  plan(database?: Database): Plan | Promise<Plan>;
}

/** The active configuration of a Spring Boot service. */
export interface SpringFacts {
  readonly names: readonly string[];
  /** Expands the placeholders of Spring and of the build. */
  readonly read: Lookup;
  /** The version of Spring Boot. */
  readonly boot: string | undefined;
}

export interface Connections {
  readonly database: Database | undefined;
  readonly servers: readonly SandboxKind[];
  readonly env: Record<string, string>;
  readonly notes: Text[];
}

export interface Plan extends Connections {
  /** The databases that the service supports. */
  readonly databases: Selection<Database>;
  /** The servers that the service connects to on first use. */
  readonly lazy?: readonly SandboxKind[];
  /** Notes on what the user must change before the service file can work. */
  readonly blockers?: readonly Text[];
  readonly start: string | undefined;
  readonly build: readonly string[];
  readonly migrate?: string | undefined;
  /** What the service does at startup. Migrations would fail on the tables of a dump, but an ORM accepts them. */
  readonly atStartup?: 'migrates' | 'creates-tables' | undefined;
  /** SQL files that fill the tables which the service creates. */
  readonly seeds?: readonly string[];
  readonly databaseName?: string | undefined;
  readonly ready?: string | undefined;
  readonly contextPath?: string;
}

export interface JavaModule {
  readonly tool: 'mvn' | 'gradle';
  /** The folder of the whole build, relative to the workspace. */
  readonly root: string;
  /** Relative to `root`. */
  readonly folder: string;
  readonly name: string;
  readonly dependencies: readonly string[];
  /** Whether the Spring Boot plugin applies. */
  readonly isPackaged: boolean;
  /** Folders of resources besides the standard one, which a Maven profile often selects. */
  readonly resources?: readonly string[];
  readonly boot: string | undefined;
  readonly java: string | undefined;
  readonly property: Lookup;
  /** Takes a pattern for the name of an artifact. */
  readonly versionOf: Lookup;
  /** The property that selects the version of Lombok. */
  readonly lombokProperty?: string | undefined;
  /** The arguments of the build tool. */
  readonly build: string;
  /** Returns the arguments of `java`. */
  launch(mainClass: string | undefined): string | undefined;
}

export const isWindows = process.platform === 'win32';
export const variable = (name: string): string => `\${${name}}`;
export const argument = (word: string): string => (/[\s'&|<>$]/.test(word) ? `"${word}"` : word);
export const isInstalled = (tool: string): boolean =>
  onPath(tool).some((path) => existsSync(path) || existsSync(path.replace(/\.exe$/, '.cmd')));

/** Returns whether other Spring Cloud services know a service by this name. */
export const isNamed = ({ id, spring }: Service, name: string): boolean =>
  !!spring && (spring.read('spring.application.name') ?? posix.basename(id)).toLowerCase() === name.toLowerCase();

/** Returns the first group of every match. */
export const captures = (source: string, pattern: RegExp): string[] =>
  Array.from(source.matchAll(pattern), ([, group = '']) => group);

export const { compare: compareNaturally } = new Intl.Collator('en', { numeric: true });
export const isOlder = (version: string | undefined, than: string): boolean =>
  /^\d/.test(version ?? '') && compareNaturally(version ?? '', than) < 0;
