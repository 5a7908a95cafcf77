/**
 * Builds a Markdown table of each pattern's results with each client, and lists the untested combinations with reasons.
 */
import { globSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { Fault } from './faulty-clients.ts';

/** Groups of clients that are alternatives to each other. */
const kinds: readonly (readonly string[])[] = [
  ['new Redis()', 'Redis Cluster'],
  ['pg.Pool', 'pg.Client'],
  ['node-zookeeper-client', 'zookeeper'],
];

/** The reason why a pattern, or a combination of a pattern and a client, is not tested. */
const reasons: Readonly<Record<string, string>> = {
  'api-composition': 'It uses no server directly. Requests go through functions that the caller provides.',
  postgres: 'It is the adapter through which the other patterns use `pg.Pool` and `pg.Client`.',
  'redis-migration': 'It runs once and never retries. Its upgrade tests use both clients and interrupt it.',
  'redlock · Redis Cluster': 'Redlock needs independent masters, and a cluster counts as a single Redis server.',
};

const columns: Readonly<Record<Fault, string>> = {
  none: 'no fault',
  lost: 'one response lost',
  silent: 'server stops responding',
};

/** The result of running one pattern with one client under each fault. */
export type Row = Record<Fault, string>;

export class Table {
  readonly #rows: { readonly patterns: readonly string[]; readonly client: string; readonly row: Row }[] = [];

  /** Adds a row and returns it for the tests to fill in. */
  row(patterns: readonly string[], client: string): Row {
    const row = { none: '✗', lost: '✗', silent: '✗' };
    this.#rows.push({ patterns, client, row });
    return row;
  }

  /**
   * Lists the patterns and pattern-client combinations that have not been tested. Gaps that are explained in `reasons`
   * are excluded.
   */
  get gaps(): string[] {
    const files = globSync('*.ts', { cwd: join(import.meta.dirname, '../../../src/patterns') });
    return files
      .map((file) => basename(file, '.ts'))
      .flatMap((pattern) => {
        const clients = this.#rows.filter(({ patterns }) => patterns.includes(pattern)).map(({ client }) => client);
        const missing = kinds
          .filter((kind) => kind.some((client) => clients.includes(client)))
          .flatMap((kind) => kind.filter((client) => !clients.includes(client)))
          .map((client) => `${pattern} · ${client}`);
        return clients.length === 0 ? [pattern] : missing;
      })
      .filter((gap) => !(gap in reasons));
  }

  toString(): string {
    const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
    const faults = Object.keys(columns) as Fault[];
    const rows = this.#rows.map(({ patterns, client, row }) =>
      line([patterns.map((name) => `\`${name}\``).join(', '), `\`${client}\``, ...faults.map((fault) => row[fault])]),
    );
    const head = ['pattern', 'client', ...Object.values(columns)];
    const left = Object.entries(reasons).map(([what, why]) => `- \`${what}\`: ${why}`);
    return [line(head), line(head.map(() => '---')), ...rows, '', 'Not tested:', '', ...left, ''].join('\n');
  }
}
