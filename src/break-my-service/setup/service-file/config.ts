/** A service file with every default applied and every shorthand expanded. All durations are in milliseconds. */
import type { AppFaultKind } from '../../../common/protocol/app/cases.ts';
import type { SandboxKind } from '../../../common/protocol/inspector/records.ts';
import type { Route } from './route-schema.ts';
import type { AppFile, AppRequest, OutcomeRule, SqlStep } from './schema.ts';

export type { OutcomeRule };

type Named<T> = Readonly<Record<string, T>>;

/** A program and its arguments, or a Redis command and its arguments. Variables are not expanded yet. */
export type Command = readonly string[];
export type HttpRequest = Omit<AppRequest, 'times'>;
export type RedisCommand = { readonly redis: Command; readonly db: number };
export type DoubleRoute = Route & Required<Pick<Route, 'status' | 'headers' | 'where'>>;

/** Chooses a database. An undefined service is the main one, and an undefined server is the service's `sqlServer`. */
export interface SqlTarget {
  readonly server?: SandboxKind | undefined;
  readonly service?: string | undefined;
}
export type SqlFile = SqlTarget & Pick<SqlStep, 'sql'>;
export type Query = SqlTarget & { readonly query: string };

export type Step = (HttpRequest | RedisCommand | { readonly run: Command }) &
  Pick<HttpRequest, 'name' | 'perInstance'> &
  Required<Pick<HttpRequest, 'save' | 'expect'>>;

export interface Invariants {
  readonly noRows: Named<Query>;
  readonly responses: Named<string>;
  readonly calls: Named<string>;
  /** Each lists the tables, columns and keys that are not compared. */
  readonly serial: Named<readonly string[]>;
}

export interface Scenario extends Invariants {
  readonly before: readonly (Step | SqlFile)[];
  /** Has one entry for each copy of a request. */
  readonly together: readonly HttpRequest[];
  readonly after: readonly Step[];
  readonly commands: Named<Command>;
  /** If it is empty, the next search fills it. */
  proposed: Invariants | undefined;
  /** Whether the file has `proposed.calls`, even if the user has deleted all of them. */
  readonly hasCallProposals: boolean;
  /** Whether its requests are steps of `users`, and few enough to propose a comparison with every serial order. */
  readonly proposesSerial: boolean;
  readonly faults: readonly AppFaultKind[];
  /** The faults that a named service may select with its own `faults`. */
  readonly allowedFaults: readonly AppFaultKind[];
  /** The number of `commands`, and of `after` steps that state a requirement. They can check any data. */
  readonly opaqueChecks: number;
  /** Whether it has a requirement other than its proposals. */
  readonly canFailBuild: boolean;
}

/** What the main service and the entries of `services` have in common. */
export interface Service {
  /** Undefined for the main service. */
  readonly name: string | undefined;
  /** The absolute path of the folder in which its commands run. */
  readonly root: string;
  readonly start: Command | undefined;
  /** Includes the inherited top-level variables. */
  readonly env: Named<string | number | boolean>;
  readonly ready: readonly string[];
  readonly prepare: readonly (SqlFile | RedisCommand | { readonly run: Command } | { readonly build: Command })[];
  /** The name of its own database. */
  readonly database: string | undefined;
  /** The server that its `DATABASE_URL` and its SQL refer to. */
  readonly sqlServer: SandboxKind | undefined;
  /** The servers that its own `start`, `env` and `database` give it. */
  readonly servers: readonly SandboxKind[];
}

export interface Worker {
  readonly name: string;
  readonly start: Command;
  /** The name of the second copy, which runs if the first uses a server. Undefined if there must be only one. */
  readonly copy: string | undefined;
}

export interface NamedService extends Service, Pick<Worker, 'copy'> {
  readonly name: string;
  readonly url: string | undefined;
  readonly host: string | undefined;
  readonly routes: Named<DoubleRoute> | undefined;
  readonly reset: { readonly send: string } | { readonly run: Command } | undefined;
  readonly helper: boolean;
  /** If it is undefined, the scenario's faults apply. */
  readonly faults: readonly AppFaultKind[] | undefined;
  readonly gatewayTimeout: number | undefined;
  readonly hasAddress: boolean;
  /** Whether it listens on a known port. A helper may have a fixed port, or none. */
  readonly listens: boolean;
  /** The services that must start before it. */
  readonly dependencies: readonly string[];
}

/** The main service, and the settings of the whole file. */
export interface AppConfig extends Service {
  /** The top-level fields that the file sets, even to an empty or default value. */
  readonly written: ReadonlySet<keyof AppFile>;
  readonly start: Command;
  readonly workers: readonly Worker[];
  readonly services: Named<NamedService>;
  /** Whether the file uses the address of {@link selfName}. */
  readonly callsSelf: boolean;
  /** The entries of `services` that have `start`, each after its dependencies. */
  readonly startOrder: readonly string[];
  /** The names of the services' own databases. Each exists on every SQL server. */
  readonly ownDatabases: readonly string[];
  readonly scenarios: Named<Scenario>;
  /** 0 stands for a free port. */
  readonly recordPort: number;
  readonly redisPassword: boolean;
  readonly lowerCaseTableNames: boolean;
  lazy: readonly SandboxKind[];
  readonly outside: readonly string[];
  readonly unneeded: readonly string[];
  readonly unfenced: readonly string[];
  /** Absolute paths. */
  readonly readOnly: readonly string[];
  outcome: OutcomeRule | undefined;
  readonly ignore: readonly string[];
  readonly settle: number;
  readonly skipTime: readonly number[];
  /** The names of the advisory warnings that fail a run. */
  readonly failOn: readonly string[];
  /** The names of the failures and warnings that the user accepts. */
  readonly allow: readonly string[];
  readonly secondFaults: boolean;
  readonly allPauses: boolean;
  readonly spare: boolean;
  readonly startTimeout: number;
  readonly requestTimeout: number;
  /** `requestTimeout` in the user's unit, for messages. */
  readonly requestTimeoutLabel: string;
}

/** The name under which programs call the main service, unless an entry of `services` has it. */
export const selfName = 'self';

/** Returns the entry of `services` that a process runs. */
export const entryOf = ({ services }: AppConfig, process: string): NamedService | undefined =>
  Object.values(services).find(({ name, copy }) => name === process || copy === process);

/** Returns a named service, or else the main one. */
export const serviceOf = (config: AppConfig, name: string | undefined): Service =>
  config.services[name ?? ''] ?? config;
