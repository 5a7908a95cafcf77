/** How the protocol of a kind of server is read: what `connector/wire.ts` in its folder exports. */
import type { ClientLink } from '../../protocol/client-messages.ts';
import type { DecodedCommand, Decoder, DecoderListener } from './decoder.ts';

export interface WireProtocol {
  /** Where a program finds the server, by how the names of its variables end: `{ URL: 'redis://…' }`. */
  addresses(link: ClientLink, client: string): Readonly<Record<string, string>>;
  /** Creates the decoder for one connection. */
  decoder(listener: DecoderListener): Decoder;
  /**
   * Finds the first request, which contains at most one command. Returns undefined if it is incomplete.
   * @throws Error when the bytes belong to another protocol
   */
  frameRequest(bytes: Buffer): Frame | undefined;
  /** Likewise for the server's messages. Needed only if some of them must not be held back. */
  frameReply?(bytes: Buffer): Frame | undefined;
  /** The command as labs record it, or undefined to omit it. By default it is unchanged. */
  recorded?(command: DecodedCommand): DecodedCommand | undefined;
}

export interface Frame {
  readonly end: number;
  /** It only keeps a session alive, so it overtakes a paused command. */
  readonly isHeartbeat?: boolean;
  /** A published message, which does not wait for the reply to a blocking command. */
  readonly isPublication?: boolean;
  /** Sent after the request, where the server would otherwise buffer its reply. */
  readonly prompt?: Buffer;
}
