/** A wait of a scene that did not end. */
import { HumanError } from '../../protocol/errors.ts';
import { text } from '../../protocol/text.ts';

/** @param limit how long it was waited for, ms */
export function waitTimeoutError(what: string, limit: number): HumanError {
  const seconds = limit / 1000;
  return new HumanError(
    'scene-stuck',
    text(
      `The scene waited ${seconds} s for this, and it did not come: ${what}.`,
      `场景等了 ${seconds} 秒，仍未等到：${what}。`,
    ),
    text('Look at the timeline for the last thing that happened.', '请在时间线上查看最后发生了什么。'),
  );
}

export function isWaitTimeout(error: unknown): boolean {
  return error instanceof HumanError && error.code === 'scene-stuck';
}
