/** Finds mistakes in how a lock client deletes Redis keys. */

import { hasTrait, isWritingScript } from '../../common/commands/traits.ts';
import { isZnodeCommand } from '../../common/run-model/command-classification.ts';
import { endOf, observerLag } from '../../common/run-model/operations.ts';
import { text } from '../../common/text/text.ts';
import { type Evidence, mistakeAt, type Reaction } from './evidence.ts';
import { commandText, phrase, quote, sentences, taskText } from './phrases.ts';

/** Finds a command that deleted the key of another client, which still held the lock. */
export function foreignKeyReaction({ run, commands, cited, verdict, end }: Evidence): Reaction | undefined {
  if (verdict.name !== 'held-by-two') return undefined;
  for (const { service, key, time } of run.states.filter((one) => one.cause === 'del' && one.time <= end)) {
    const changes = run.statesOf(key).filter((one) => one.service === service && one.time < time);
    const owner = changes.at(-1)?.owner;
    if (!owner || !cited.some((one) => one.process === owner && endOf(one) < time)) continue;
    // Redis does not report who deleted a key, so exactly one command must fit.
    const [command, ...others] = commands.filter(
      (one) =>
        (hasTrait(one.operation, 'deletes') || isWritingScript(one.operation)) &&
        !isZnodeCommand(one.operation) &&
        one.outcome !== 'empty' &&
        one.service === service &&
        one.key === key &&
        one.from <= time &&
        time <= endOf(one) + observerLag,
    );
    if (!command || others.length > 0 || command.process === owner) continue;
    const own = changes.findLastIndex((one) => one.owner === command.process);
    const hasExpired = own !== -1 && changes[own + 1]?.cause === 'expired';
    return {
      ...mistakeAt(command),
      reaction: sentences(
        hasExpired && phrase("{0}'s own key had expired.", '{0} 自己的键已经过期。', command.process),
        phrase(
          'In {0}, {1} deleted {2} while it belonged to {3}.',
          '在 {0} 中，{1} 删除了当时属于 {3} 的 {2}。',
          taskText(command.task),
          commandText(command),
          quote(key),
          owner,
        ),
      ),
      advice: text(
        'Delete the key only if it contains this client’s value, which no other client may use. Compare and delete in one script.',
        '只有键里是本客户端的值时才能删除，而且这个值不能与其他客户端相同。请在同一个脚本里比较并删除。',
      ),
    };
  }
  return undefined;
}
