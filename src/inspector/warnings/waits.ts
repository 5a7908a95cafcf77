/** Indexes the edges of one wait-for graph. */

import { isCandidate, type Party, serverOf, type WaitEdge } from '../../common/inspector/wait-graph.ts';
import type { TransactionRecord } from '../../common/protocol/inspector/records.ts';
import { type Analysis, analyze } from '../../common/sql/analyze.ts';

export const sessionKey = (party: Party): string => `${serverOf(party)} ${party.actor.session}`;

export const transactionOf = (party: Party): TransactionRecord | undefined =>
  party.role === 'transaction' ? party.actor : undefined;

export const analysisOf = ({ server }: TransactionRecord, sql = ''): Analysis =>
  analyze(sql, server.startsWith('postgres') ? 'postgres' : 'mariadb');

/** The permits of a semaphore are also shared. Curator calls them leases. */
export const isReader = (party: Party): boolean =>
  party.role === 'holder' &&
  party.actor.shared === true &&
  party.lock.kind !== 'semaphore' &&
  !/lease-\d{10}$/.test(party.actor.token ?? '');

export class Waits {
  readonly edges: readonly WaitEdge[];
  readonly #outgoing: ReadonlyMap<Party, WaitEdge[]>;
  readonly #incoming: ReadonlyMap<Party, WaitEdge[]>;

  constructor(edges: readonly WaitEdge[]) {
    this.edges = edges;
    this.#outgoing = Map.groupBy(edges, ({ from }) => from);
    this.#incoming = Map.groupBy(edges, ({ to }) => to);
  }

  get waiters(): Party[] {
    return [...this.#outgoing.keys()];
  }

  of(party: Party): readonly WaitEdge[] {
    return this.#outgoing.get(party) ?? [];
  }

  on(party: Party): readonly WaitEdge[] {
    return this.#incoming.get(party) ?? [];
  }

  /** Returns whether the blocker is one of several candidates. */
  isAmbiguous(edge: WaitEdge): boolean {
    return edge.inferred && isCandidate(edge) && this.of(edge.from).some(({ resource }) => resource !== edge.resource);
  }

  /** Returns one edge for each of these waiters and for each party behind them, nearest first. */
  queue(first: readonly WaitEdge[]): WaitEdge[] {
    const found = new Map(first.map((edge) => [edge.from, edge]));
    for (const party of found.keys()) {
      for (const edge of this.on(party)) {
        const isSameServer = serverOf(edge.from) === serverOf(party);
        if (isSameServer && !found.has(edge.from)) found.set(edge.from, edge);
      }
    }
    return [...found.values()];
  }

  /** Returns the shortest chain of blocked transactions from a waiter to a wanted edge. The search is bounded. */
  path(start: Party, isWanted: (edge: WaitEdge) => boolean): WaitEdge[] | undefined {
    const paths = new Map<Party, WaitEdge[]>([[start, []]]);
    for (const [party, path] of paths) {
      for (const edge of this.of(party)) {
        if (isWanted(edge)) return [...path, edge];
        const isBlocked = edge.to === edge.resource && this.#outgoing.has(edge.to);
        if (isBlocked && paths.size < 16 && !paths.has(edge.to)) paths.set(edge.to, [...path, edge]);
      }
    }
    return undefined;
  }
}
