/** Shared code for claiming an external server, which reserves it for one editor window. */

import { hostAndPort } from '../../common/inspector/server-url.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import type { Endpoint } from './admin.ts';

/** Prefix of the keys, znodes and connection names that Distributed Lab uses for itself. */
export const claimMark = 'distributed-lab';

/**
 * Creates the error for a server that contains data of unknown origin. The message lists the first few items in
 * `found`.
 */
export function notEmpty(name: string, endpoint: Endpoint, found: readonly string[]): HumanError {
  const at = hostAndPort(endpoint) + (endpoint.database ? `/${endpoint.database}` : '');
  const shown = found.slice(0, 3).map((item) => `"${item.slice(0, 80).replace(/[\p{C}[\]<>`]/gu, '?')}"`);
  const list = shown.join(', ') + (found.length > shown.length ? ', …' : '');
  return new HumanError(
    'not-empty',
    text(
      `${name} at ${at} contains data that Distributed Lab cannot identify as its own: ${list}. The data was not deleted.`,
      `${at} 上的 ${name} 中有无法确认属于 Distributed Lab 的数据：${list}。这些数据未被删除。`,
    ),
    text(
      'Remove the data if you do not need it, use an empty server, or choose another runtime.',
      '如果不再需要这些数据，请手动删除；也可以改用空的服务器，或换一种运行方式。',
    ),
  );
}

/** Creates the error for a server that is in use by another window, possibly on another machine. */
export function inUse(name: string, endpoint: Endpoint, owner: string): HumanError {
  const at = hostAndPort(endpoint);
  return new HumanError(
    'in-use',
    text(
      `${name} at ${at} is in use by another window (${owner}).`,
      `${at} 上的 ${name} 正被另一个窗口（${owner}）使用。`,
    ),
    text('Close the lab in that window, or use a different address.', '请先关闭该窗口中的实验，或换一个地址。'),
  );
}

/** Creates the error for a server that rejects the credentials. */
export function accessDenied(name: string, endpoint: Endpoint, cause: Error): HumanError {
  const at = hostAndPort(endpoint);
  return new HumanError(
    'access-denied',
    text(
      `${name} at ${at} rejected the username or password: ${cause.message}`,
      `${at} 上的 ${name} 拒绝了用户名或密码：${cause.message}`,
    ),
    text('Check the username and password in the server address.', '请检查地址中的用户名和密码。'),
    { cause },
  );
}

/** Notifies each listener once when a claim is lost, including listeners that are added afterward. */
export class ClaimLoss {
  #reason: string | undefined;
  #over = false;
  readonly #listeners: ((reason: string) => void)[] = [];

  /** Marks the claim as lost. Does nothing if it has already been lost or released. */
  lose(reason: string): void {
    if (this.#over) return;
    this.#over = true;
    this.#reason = reason;
    for (const listener of this.#listeners) listener(reason);
  }

  /**
   * Marks the claim as released, so that `onLost` listeners are not called afterward. Returns whether the claim was
   * still active.
   */
  giveUp(): boolean {
    const held = !this.#over;
    this.#over = true;
    return held;
  }

  readonly onLost = (listener: (reason: string) => void): void => {
    this.#listeners.push(listener);
    if (this.#reason !== undefined) listener(this.#reason);
  };
}
