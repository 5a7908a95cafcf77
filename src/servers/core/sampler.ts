/** A sampler reads one server over its own connection and never changes anything on it. */
import type { Text } from '../../protocol/text.ts';
import type { Sample, SampleScope } from './sample-types.ts';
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
}

/** Calls must not overlap, except for `close`. After any failure the sampler must be closed. */
export interface Sampler {
  /** Empty when the server does not reveal it. */
  readonly version: string;
  /** True until an incremental scan has covered the server once. */
  readonly inFirstPass?: boolean;
  /**
   * Minimum pause before the next sample while a caller is waiting for the first pass. Limits the load on the server.
   */
  readonly scanPauseMs?: number;
  /** Runs before each `read`. Its duration does not count toward the sample's time span. */
  prepare?(): Promise<void>;
  read(): Promise<Sample>;
  limitations(): Limitation[];
  close(): Promise<void>;
}

export type OpenSampler = (endpoint: SecureEndpoint, options: SamplerOptions) => Promise<Sampler>;

/** Maps in batches, so that a long list never becomes one long burst of requests. */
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
