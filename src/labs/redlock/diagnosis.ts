/** Finds mistakes in how a client counts the servers' votes. */

import { endOf } from '../../common/run-model/operations.ts';
import { text } from '../../common/text/text.ts';
import { type Evidence, type LabRules, mistakeAt, type Reaction } from '../../engine/diagnosis/evidence.ts';
import { commandText, phrase, resultText, taskText } from '../../engine/diagnosis/phrases.ts';
import { isBackground, isChange } from '../../engine/diagnosis/trace.ts';

export const rules: LabRules = { early: [minorityReaction] };

/** Finds an `acquire` that succeeded although most servers had not granted its last attempt. */
function minorityReaction({ cited, verdict }: Evidence): Reaction | undefined {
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
