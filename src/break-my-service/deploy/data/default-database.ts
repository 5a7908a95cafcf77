/** Points the service, later steps and the invariants at the database that the SQL files have created. */
import type { SandboxKind } from '../../../common/protocol/inspector/records.ts';
import { text } from '../../../common/text/text.ts';
import type { AppSandbox } from '../sandbox.ts';
import { listedName } from './databases.ts';

export class DefaultDatabases {
  readonly #sandbox: AppSandbox;
  readonly #initial: AppSandbox['endpoints'];
  readonly #settled = new Set<SandboxKind>();

  constructor(sandbox: AppSandbox) {
    this.#sandbox = sandbox;
    this.#initial = new Map(sandbox.endpoints);
  }

  /** Called after a command, which has received the current defaults. */
  settleChanged(): void {
    for (const [kind, endpoint] of this.#sandbox.endpoints)
      if (endpoint !== this.#initial.get(kind)) this.#settled.add(kind);
  }

  /**
   * Called after each file.
   * @param used the database that the file switched to last
   */
  async update(kind: SandboxKind, used: string | undefined): Promise<void> {
    const { app, data, endpoints, progress, log } = this.#sandbox;
    const [server, endpoint] = [data.get(kind), endpoints.get(kind)];
    if (!server?.databases || !endpoint?.database || this.#settled.has(kind)) return;
    const tables = await server.databases();
    for (const name of app.config.ownDatabases.map((one) => listedName(tables, one)))
      if (name !== endpoint.database) tables.delete(name);
    const initial = this.#initial.get(kind)?.database ?? '';
    // Once a step has relied on the default database, changing it would hide that step's work.
    if (tables.get(endpoint.database) && (used === undefined || endpoint.database === initial))
      return void this.#settled.add(kind);
    // pg_dumpall connects to every database, so in Postgres the last one means nothing.
    const database = used === initial && kind !== 'postgres' ? initial : this.#choose(kind, tables, initial, used);
    if (database === undefined || database === endpoint.database) return;
    await server.use?.(database);
    (endpoints as Map<SandboxKind, typeof endpoint>).set(kind, { ...endpoint, database });
    const message = text(`Using the database "${database}"`, `使用数据库“${database}”`);
    progress(message);
    log(message.en);
  }

  #choose(
    kind: SandboxKind,
    tables: ReadonlyMap<string, number>,
    initial: string,
    used: string | undefined,
  ): string | undefined {
    const { env, start, workers, scenarios } = this.#sandbox.app.config;
    const settings = JSON.stringify([env, start, workers]);
    const queries = JSON.stringify(Object.values(scenarios).map(({ noRows }) => noRows));
    const namesIn = (source: string, pattern: RegExp): (string | undefined)[] =>
      Array.from(source.matchAll(pattern), ([, name]) => name && listedName(tables, name));
    const qualifiers = namesIn(queries, /\b(?:FROM|JOIN) (?:`?([\w-]+)`?\.|`?\w)/gi);
    const isPinned =
      new RegExp(`(\\}/|(database|db|db_?name|database_name)(":"|=))${initial}["? ]`, 'i').test(settings) ||
      qualifiers.includes(initial);
    if (isPinned) return undefined;
    const inUrls = namesIn(settings, /\.(?:port|hosts)\}\)?\/([^"?; ]+)/g);
    // A service that also uses the default database names only its additional ones.
    const usesDefault = new RegExp(`\\{${kind}\\.(url|jdbcUrl|database)\\}`).test(settings);
    const named = usesDefault ? undefined : inUrls.find((name) => tables.has(name ?? ''));
    const additional = [...inUrls, ...(kind !== 'postgres' && qualifiers.includes(undefined) ? qualifiers : [])];
    const [largest] = [...tables]
      .filter(([name, count]) => (count > 0 || name === used) && !additional.includes(name))
      .sort(([a, inA], [b, inB]) => inB - inA || Number(b === used) - Number(a === used));
    return named ?? largest?.[0];
  }
}
