/** Receives the source lines that a program's driver hooks report. src/servers/driver-hooks/channel.ts describes the channel. */

import { mkdirSync, mkdtempSync } from 'node:fs';
import type { Socket } from 'node:net';
import { join, sep } from 'node:path';
import { cacheFolder } from '../../../common/platform/files/cache-folder.ts';
import { clientSourceFile } from '../../../common/platform/node/stack-trace.ts';
import { framesOf } from '../../../common/verdicts/call-stack.ts';
import { portCopiedTo } from '../../../common/workspace/port-copies.ts';
import { channelVariable } from '../../../servers/driver-hooks/channel.ts';
import { OriginReader } from '../../../servers/driver-hooks/origin-reader.ts';
import { callerLine } from '../../../servers/instrumentation/tracer.ts';
import type { LineAt } from '../../../servers/instrumentation/wire/tracing-relay.ts';

export class ProgramLines {
  readonly #channel: string;
  readonly #labs: string;
  readonly #cache = `${cacheFolder().replaceAll(sep, '/')}/`;

  /**
   * @param parent the folder in which to create the program's channel. Its owner deletes it, because client processes
   * are usually killed.
   * @param labs the labs folder
   */
  constructor(parent: string, labs: string) {
    this.#channel = mkdtempSync(join(parent, 'program-'));
    this.#labs = labs;
  }

  /** The variable that tells the hooks where to report. */
  get environment(): Record<string, string> {
    return { [channelVariable]: this.#channel };
  }

  /** Asks the hooks to report the lines of the connections to a port. Call it before the program starts. */
  listen(port: number): void {
    mkdirSync(join(this.#channel, String(port)));
  }

  /** Returns the lines of a connection that the program has opened. */
  of(socket: Socket): LineAt {
    // The program may run behind a launcher, so the ID of the process that connects is unknown.
    const reader = new OriginReader(join(this.#channel, String(socket.localPort)), socket.remotePort ?? 0, undefined);
    socket.once('close', () => reader.close());
    return (offset, statements) => {
      const origin = reader.originAt(offset, statements);
      if (!origin?.line || !this.#fileOf(origin.line.file)) return undefined;
      return callerLine(
        framesOf(origin).flatMap((frame) => {
          const file = this.#fileOf(frame.file);
          return file ? { ...frame, file } : [];
        }),
      );
    };
  }

  #fileOf(reported: string): string | undefined {
    // A file in the cache is a copy that was made for a build, not a file that the user edits.
    const isCopy = reported.startsWith(this.#cache);
    return portCopiedTo(reported) ?? (isCopy ? undefined : clientSourceFile(reported, this.#labs));
  }
}
