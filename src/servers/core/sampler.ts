/** A sampler reads one server over its own connection and never changes anything on it. */
import type { Discovery, InspectedKind } from '../../common/protocol/inspector/records.ts';
import type { Text } from '../../common/text/text.ts';
import type { Sample, SampleScope } from './sample-types.ts';
import type { StatementGuard } from './statement-guard.ts';
import type { SecureEndpoint } from './tls-socket.ts';

/** Statements are truncated to this many characters. */
export const maxStatementLength = 2000;

export interface Limitation {
  readonly code: string;
  readonly text: Text;
}

export interface SamplerOptions {
  readonly mode: 'sandbox' | 'attach';
  /** The usual interval between samples. The sampler uses this interval to limit the work that it does per sample. */
  readonly intervalMs: number;
  readonly scope: SampleScope;
  /** Shared by the successive samplers of one server. */
  readonly guard: StatementGuard;
}

/**
 * A sampler's methods must be called one at a time, although `close` may be called at any time. If a call fails, the
 * caller must close the sampler, unless the server canceled a statement or is still running one.
 */
export interface Sampler {
  /** The product that answered, if several share the protocol. */
  readonly kind?: InspectedKind;
  /** The server's version, or an empty string if the version is unavailable. */
  readonly version: string;
  /** Set after the first sample if the server knows other nodes that hold locks. */
  readonly deployment?: Discovery['kind'] | undefined;
  /** True until the first incremental scan of the server is complete. */
  readonly inFirstPass?: boolean;
  /**
   * The minimum delay between samples while a caller is waiting for the first scan to finish. The delay limits the load
   * on the server.
   */
  readonly scanPauseMs?: number;
  /** A hook that runs before each call to `read`. Time spent in the hook is excluded from the sample's duration. */
  prepare?(): Promise<void>;
  read(): Promise<Sample>;
  limitations(): Limitation[];
  close(): Promise<void>;
}

export type OpenSampler = (endpoint: SecureEndpoint, options: SamplerOptions) => Promise<Sampler>;

/** Applies `map` to the items in batches, to avoid flooding the server with requests. */
export async function inBatches<Item, Result>(
  items: readonly Item[],
  map: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const size = 250;
  const results: Result[] = [];
  for (let from = 0; from < items.length; from += size) {
    results.push(...(await Promise.all(items.slice(from, from + size).map(map))));
  }
  return results;
}
