/** The error for a scene that times out while waiting for an event. */
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';

/** @param limit The timeout in milliseconds. */
export function waitTimeoutError(what: string, limit: number): HumanError {
  const seconds = limit / 1000;
  return new HumanError(
    'scene-stuck',
    text(
      `The scene timed out after ${seconds} s while waiting for this condition: ${what}.`,
      `场景等了 ${seconds} 秒，仍未等到：${what}。`,
    ),
    text('Check the last events on the timeline.', '请在时间线上查看最后发生了什么。'),
  );
}

export function isWaitTimeout(error: unknown): boolean {
  return error instanceof HumanError && error.code === 'scene-stuck';
}
