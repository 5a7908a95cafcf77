/** Finds mistakes in how a lock client counts and deletes Redis keys. */

import { text } from '../../common/protocol/text.ts';
import { endOf, observerLag } from '../../common/run-model/operations.ts';
import { type Evidence, mistakeAt, type Reaction } from './evidence.ts';
import { commandText, phrase, quote, resultText, sentences, taskText } from './phrases.ts';
import { isBackground, isChange } from './trace.ts';

/** Finds an `acquire` that succeeded although most servers had not granted its last attempt. */
export function minorityReaction({ cited, verdict }: Evidence): Reaction | undefined {
  if (!/held-by-two|without-majority/.test(verdict.name ?? '')) return undefined;
  for (const task of cited) {
    const sent = task.commands.filter((one) => !isBackground(one));
    const last = sent.at(-1);
    if (task.name !== 'acquire' || task.completion?.type !== 'ok' || last?.name !== 'SET') continue;
    const votes = new Map(sent.filter(({ name }) => name === last.name).map((one) => [one.service, one]));
    const answered = [...votes.values()].filter((one) => endOf(one) <= endOf(task));
    const granted = answered.filter(isChange).length;
    const refused = answered.filter(({ outcome }) => outcome === 'empty').length;
    if (votes.size < 3 || granted > votes.size / 2 || refused === votes.size) continue;
    return {
      ...mistakeAt(last),
      reaction: phrase(
        'In its last attempt, {0} sent {1} to {2} servers: {3} granted the lock, {4} refused, and {5} failed or had not responded. It still {6}.',
        '{0} 最后一次尝试时向 {2} 台服务器发送了 {1}：{3} 台同意，{4} 台拒绝，{5} 台出错或尚未响应。它却仍然{6}。',
        taskText(task),
        commandText(last),
        votes.size,
        granted,
        refused,
        votes.size - granted - refused,
        resultText(task),
      ),
      advice: text(
        'Count only the servers that granted the current attempt, and return only if they are a majority of all servers.',
        '只统计同意了本次尝试的服务器，并且只在它们超过全部服务器的半数时才返回。',
      ),
    };
  }
  return undefined;
}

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
        /^(DEL|UNLINK|EVAL|EVALSHA)$/.test(one.name) &&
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
