/** Writes to standard output or standard error without blocking the event loop, which also runs the sandbox's proxies. */
import { fstatSync, write } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';

const writeAsync = promisify(write);
const maxPendingBytes = 256 * 1024;

export interface TextOutput {
  /** Whether the reader has fallen behind, in which case optional output should be skipped. */
  readonly congested: boolean;
  write(text: string): void;
}

/**
 * A non-blocking output stream. `process.stdout` blocks when the terminal is paused, or when a pipe shared with a child
 * process is full.
 */
export class Output implements TextOutput {
  readonly isPipe: boolean;
  readonly #stream: typeof process.stdout | typeof process.stderr;
  readonly #onClosed: () => void;
  #pendingBytes = 0;
  #written: Promise<void> = Promise.resolve();

  /** @param onClosed called when a write fails */
  constructor(stream: typeof process.stdout | typeof process.stderr, onClosed: () => void = () => {}) {
    const stats = fstatSync(stream.fd);
    this.isPipe = stats.isFIFO() || stats.isSocket();
    this.#stream = stream;
    this.#onClosed = onClosed;
  }

  get congested(): boolean {
    return this.#pendingBytes > maxPendingBytes;
  }

  write(text: string): void {
    const bytes = Buffer.from(text);
    this.#pendingBytes += bytes.length;
    this.#written = this.#written.then(async () => {
      await this.#send(bytes).catch(this.#onClosed);
      this.#pendingBytes -= bytes.length;
    });
  }

  flushed(): Promise<void> {
    return this.#written;
  }

  async #send(bytes: Buffer): Promise<void> {
    // On a Windows console, write through Node's stream, which converts UTF-8 to the console's encoding.
    if (process.platform === 'win32' && this.#stream.isTTY) {
      return new Promise((resolve) => this.#stream.write(bytes, () => resolve()));
    }
    for (let sent = 0; sent < bytes.length; ) {
      try {
        sent += (await writeAsync(this.#stream.fd, bytes, sent)).bytesWritten;
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') throw error;
        await delay(10);
      }
    }
  }
}
