/** Keeps a statement outside a transaction from committing. Its sender sees only that the reply takes longer. */
import { lengthPrefixed, MessageRewriter } from '../../network/message-rewriter.ts';
import { encode, framing, typeOf } from './messages.ts';

const name = 'dlab_held_commit';

/** A simple query would destroy the unnamed statement, which the program may have prepared already. */
const command = (sql: string): Buffer =>
  Buffer.concat([
    encode('C', `S${name}\0`),
    encode('P', `${name}\0${sql}\0\0\0`),
    encode('B', `${name}\0${name}\0\0\0\0\0\0\0`),
    encode('E', `${name}\0\0\0\0\0`),
    encode('C', `P${name}\0`),
    encode('S'),
  ]);

export function heldCommit(write: (bytes: Buffer) => void, hold: () => Promise<void>): MessageRewriter {
  // The server is answering the first of these.
  const phases = ['begin', 'statement', 'commit'];
  write(command('BEGIN'));
  return new MessageRewriter(
    lengthPrefixed((header) => framing.lengthAt(header, 0)),
    (message) => {
      const [phase, type] = [phases[0], typeOf(message)];
      // The commit can fail, as the statement's own would have.
      if (type !== 'Z') return (phase === 'begin' || phase === 'commit') && '123C'.includes(type) ? [] : [message];
      phases.shift();
      if (phase === 'statement') void hold().then(() => write(command('COMMIT')));
      return phase === 'begin' || phase === 'statement' ? [] : [message];
    },
  );
}
