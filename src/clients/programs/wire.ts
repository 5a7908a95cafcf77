/** How the protocol of a kind of server is read: what `connector/wire.ts` in its folder exports. */
import type { ClientLink } from '../../protocol/client.ts';
import type { Command, Notice } from '../tracer.ts';

export interface Wire {
  /** Where a program finds the server, by how the names of its variables end: `{ URL: 'redis://…' }`. */
  addresses(link: ClientLink, client: string): Readonly<Record<string, string>>;
  /**
   * Makes a reader for each connection of one program.
   * @param session to be told the name by which the server knows the program
   */
  readers(session: (id: string) => void): () => Reader;
}

/** Each method throws when the bytes are not of the protocol. */
export interface Reader {
  /** Where the first request ends; undefined: it is not there to its end. */
  frame(bytes: Buffer): Frame | undefined;
  /** Reads a request when its turn has come: all before it are answered. undefined: no reply is waited for. */
  request(bytes: Buffer): Request | undefined;
  /** Reads the first message of the server; undefined: it is not there to its end. */
  hear(bytes: Buffer): Heard | undefined;
}

export interface Frame {
  readonly end: number;
  /** It only keeps a session alive, and does not wait behind a command that stands. */
  readonly isHeartbeat?: boolean;
}

export interface Request {
  /** As the history has it; absent: a library's greeting. */
  readonly command?: Pick<Command<unknown>, 'operation' | 'key' | 'args'>;
  /** Sent after it, where the server would keep its reply back otherwise. */
  readonly prompt?: Buffer;
  /** After its reply nothing of the connection is read any more. */
  readonly isLast?: boolean;
  /** Is handed what tells the history of a watch that it sets. */
  watches?(notice: Notice): void;
}

export interface Heard extends Frame {
  /** What came of the request; absent: more follows, or nobody has asked. */
  readonly reply?: { readonly value: unknown } | { readonly refusal: string };
}

/** undefined: nobody reads this kind. */
export async function wireOf(kind: string): Promise<Wire | undefined> {
  try {
    // The bundler takes in every file that this can name.
    return await import(`../../servers/${kind}/connector/wire.ts`);
  } catch {
    return undefined;
  }
}
