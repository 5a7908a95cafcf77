/** Writes the origin records for one connection. See ../channel.ts for the format. */
import { closeSync, existsSync, openSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { channelVersion, maxRecordBytes, type Origin, segmentBytes, segmentName } from '../channel.ts';

export class OriginWriter {
  readonly #folder: string;
  readonly #clientPort: number;
  #segment = 0;
  #size = 0;
  #descriptor: number | undefined;

  /** @throws if the folder does not exist */
  constructor(folder: string, clientPort: number) {
    this.#folder = folder;
    this.#clientPort = clientPort;
    this.#descriptor = this.#create(0);
  }

  write(from: number, to: number, origin: Origin): void {
    if (this.#descriptor === undefined) return;
    if (this.#size >= segmentBytes) {
      if (existsSync(this.#path(this.#segment))) return;
      const full = this.#descriptor;
      this.#descriptor = this.#create(this.#segment + 1);
      this.#segment++;
      this.#size = 0;
      try {
        writeSync(full, '{"continued":true}\n');
      } finally {
        closeSync(full);
      }
    }
    const record = `${JSON.stringify({ from, to, file: origin.file, line: origin.line, task: origin.task })}\n`;
    if (Buffer.byteLength(record) <= maxRecordBytes) this.#size += writeSync(this.#descriptor, record);
  }

  close(): void {
    if (this.#descriptor !== undefined) closeSync(this.#descriptor);
    this.#descriptor = undefined;
  }

  #create(segment: number): number {
    const descriptor = openSync(this.#path(segment), 'w', 0o600);
    try {
      writeSync(descriptor, `${JSON.stringify({ version: channelVersion, pid: process.pid })}\n`);
      return descriptor;
    } catch (error) {
      closeSync(descriptor);
      throw error;
    }
  }

  #path(segment: number): string {
    return join(this.#folder, segmentName(this.#clientPort, segment));
  }
}
