/** What came of playing each pattern with each client, as a table in Markdown; and what is not played, with the reason. */
import { globSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { Fault } from './faulty-clients.ts';

/** Clients that people choose between. */
const kinds: readonly (readonly string[])[] = [
  ['new Redis()', 'Redis Cluster'],
  ['pg.Pool', 'pg.Client'],
  ['node-zookeeper-client', 'zookeeper'],
];

/** Why a pattern is not played at all, or not with one of the clients. */
const reasons: Readonly<Record<string, string>> = {
  'api-composition': 'It speaks to no server: it asks by functions that its caller hands in.',
  postgres: 'It is how all others are handed `pg.Pool` and `pg.Client`.',
  'redlock · Redis Cluster': 'Its masters must know nothing of one another; a cluster is one Redis to it.',
};

const columns: Readonly<Record<Fault, string>> = {
  none: 'undisturbed',
  lost: 'the reply of a command lost',
  silent: 'silence from a command on',
};

/** What became of a pattern with a client under each fault. */
export type Row = Record<Fault, string>;

export class Table {
  readonly #rows: { readonly patterns: readonly string[]; readonly client: string; readonly row: Row }[] = [];

  /** A row whose cells are to be filled in by what runs. */
  row(patterns: readonly string[], client: string): Row {
    const row = { none: '✗', lost: '✗', silent: '✗' };
    this.#rows.push({ patterns, client, row });
    return row;
  }

  /** What has neither a row nor a reason. */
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
    return [line(head), line(head.map(() => '---')), ...rows, '', 'Not played:', '', ...left, ''].join('\n');
  }
}
