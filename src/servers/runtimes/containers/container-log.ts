/** Streams a container's output line by line. */
import { createInterface } from 'node:readline';
import { Transform } from 'node:stream';
import { unlessAborted } from '../../../common/platform/timeouts.ts';
import type { DockerApi } from './docker-api.ts';

const keptLines = 20;

export class ContainerLog {
  readonly #log: (line: string) => void;
  readonly #lines: string[] = [];
  #following: Promise<void> = Promise.resolve();

  constructor(log: (line: string) => void) {
    this.#log = log;
  }

  /**
   * Follows a container's log from its latest start until it exits or the signal is aborted. An error ends the stream
   * silently.
   */
  follow(engine: DockerApi, id: string, since: Date, signal: AbortSignal): void {
    const from = (since.getTime() / 1000).toFixed(3);
    this.#following = this.#read(
      engine,
      `/containers/${id}/logs?follow=1&stdout=1&stderr=1&since=${from}`,
      signal,
    ).catch(() => {});
  }

  /**
   * Returns the most recent log lines. To capture an exited container's final output, this method first waits for the
   * log stream to end. Aborting `limit` ends the wait early.
   */
  async lastLines(limit: AbortSignal): Promise<string> {
    await unlessAborted(limit, this.#following).catch(() => {});
    return this.#lines.join('\n');
  }

  async #read(engine: DockerApi, path: string, signal: AbortSignal): Promise<void> {
    const response = await engine.stream(path, 'GET', signal);
    const text = demultiplexed();
    response.on('error', () => text.end());
    response.pipe(text);
    for await (const line of createInterface({ input: text })) {
      this.#lines.push(line);
      if (this.#lines.length > keptLines) this.#lines.shift();
      this.#log(line);
    }
  }
}

/**
 * Decodes the container engine's log frames. Each frame starts with an eight-byte header. The last four bytes of the
 * header contain the payload length.
 * Source: Engine API, "Attach to a container", stream format.
 */
function demultiplexed(): Transform {
  let rest: Buffer = Buffer.alloc(0);
  return new Transform({
    transform(chunk: Buffer, _encoding, done) {
      rest = Buffer.concat([rest, chunk]);
      while (rest.length >= 8) {
        const end = 8 + rest.readUInt32BE(4);
        if (rest.length < end) break;
        this.push(rest.subarray(8, end));
        rest = rest.subarray(end);
      }
      done();
    },
  });
}
