/**
 * Makes a program's connection look like the built-in connector's, whichever driver it uses. The program is offered
 * neither TLS nor compression, and is identified to the server by name.
 */
import { lengthPrefixed, MessageRewriter } from '../../network/message-rewriter.ts';
import { clientTag, setClientName } from '../client-name.ts';
import { type Capabilities, type Greeting, offerOnlyPlainText, readGreeting, readLogin } from './handshake.ts';
import {
  CommandDetector,
  commandPacket,
  commands,
  framing,
  headerLength,
  maxPayload,
  Packet,
  queryPacket,
  responses,
} from './packets.ts';
import { skipAttributes } from './parameters.ts';
import { recoverAsHex, recoversAsSql, withSqlXid } from './xa-recover.ts';

/** Relies on the relay, which forwards a command only after the previous one has received its response. */
export class ProgramRewriter {
  readonly requests = new MessageRewriter(
    lengthPrefixed((header) => framing.lengthAt(header, 0)),
    (packet) => this.#onRequest(packet),
  );
  readonly replies = new MessageRewriter(
    (chunk, from) => (this.#expected || this.#isRecovering ? this.#scanPacket(chunk, from) : chunk.length),
    (bytes) => this.#onReply(bytes),
  );
  readonly #scanPacket = lengthPrefixed((header) => framing.lengthAt(header, 0));
  readonly #detector = new CommandDetector();
  readonly #client: string;
  /** The meaning of the server's next packet, if the program must not receive it unchanged. */
  #expected: 'greeting' | 'name-set' | undefined = 'greeting';
  #isNamed = false;
  #greeting: Greeting | undefined;
  #capabilities: Capabilities | undefined;
  /** Whether the current response has XIDs to convert. */
  #isRecovering = false;

  constructor(client: string) {
    this.#client = client;
  }

  #onRequest(packet: Buffer): Buffer[] {
    this.#capabilities ??= this.#greeting && readLogin(new Packet(packet), this.#greeting);
    if (!this.#detector.startsCommand(packet)) return [packet];
    this.#isRecovering = false;
    const command = packet[headerLength];
    // These commands clear the session's variables.
    if (command === commands.resetConnection || command === commands.changeUser) this.#isNamed = false;
    if (command !== commands.query && command !== commands.prepare) return [packet];
    const queryAttributes = this.#capabilities?.queryAttributes ?? false;
    const fields = new Packet(packet);
    fields.skip(1);
    if (command === commands.query && queryAttributes) skipAttributes(fields);
    const start = fields.skip(0);
    this.#isRecovering = command === commands.query && this.#greeting?.isMySql === true && recoversAsSql(fields.rest());
    const sql = this.#isRecovering ? Buffer.from(recoverAsHex) : packet.subarray(start);
    const tag = Buffer.from(clientTag(this.#client));
    const fits = packet.length + tag.length < maxPayload;
    const tagged = fits ? commandPacket(command, packet.subarray(headerLength + 1, start), tag, sql) : packet;
    if (this.#isNamed) return [tagged];
    this.#isNamed = true;
    this.#expected = 'name-set';
    return [queryPacket(setClientName(this.#client), queryAttributes), tagged];
  }

  #onReply(bytes: Buffer): Buffer[] {
    const expected = this.#expected;
    this.#expected = undefined;
    if (!expected) return [this.#isRecovering ? withSqlXid(bytes) : bytes];
    // An error at this point ends the connection, so the program needs to see it.
    if (bytes[headerLength] === responses.error) return [bytes];
    if (expected === 'name-set') return [];
    offerOnlyPlainText(new Packet(bytes));
    this.#greeting = readGreeting(new Packet(bytes));
    return [bytes];
  }
}
