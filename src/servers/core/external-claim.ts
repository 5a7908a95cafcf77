/** What all kinds of servers have in common when a server of the user's is taken for a window. */
import { HumanError } from '../../protocol/errors.ts';
import { hostAndPort } from '../../protocol/inspector/server-url.ts';
import { text } from '../../protocol/text.ts';
import type { Endpoint } from './admin.ts';

/** Prefix of the keys, znodes and connection names that Distributed Lab uses for itself. */
export const claimMark = 'distributed-lab';

/** The server contains data that the lab is not known to have created. The first few names are listed. */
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

/** Another window, perhaps on another machine, is using the server. */
export function inUse(name: string, endpoint: Endpoint, owner: string): HumanError {
  const at = hostAndPort(endpoint);
  return new HumanError(
    'in-use',
    text(
      `The ${name} at ${at} is in use by another window (${owner}).`,
      `${at} 上的 ${name} 正被另一个窗口（${owner}）使用。`,
    ),
    text('Close the lab there, or give another address.', '请先关闭那边的实验，或换一个地址。'),
  );
}

/** The server does not let us in. */
export function accessDenied(name: string, endpoint: Endpoint, cause: Error): HumanError {
  const at = hostAndPort(endpoint);
  return new HumanError(
    'access-denied',
    text(
      `The ${name} at ${at} refuses the user or the password: ${cause.message}`,
      `${at} 上的 ${name} 拒绝了用户名或密码：${cause.message}`,
    ),
    text('Check the user and the password in the address.', '请检查地址中的用户名和密码。'),
    { cause },
  );
}

/** The loss of a claim: told once, to all that want to know, also to those that ask afterwards. */
export class ClaimLoss {
  #reason: string | undefined;
  #over = false;
  readonly #listeners: ((reason: string) => void)[] = [];

  /** The claim cannot be kept. Nothing happens if it is over already. */
  lose(reason: string): void {
    if (this.#over) return;
    this.#over = true;
    this.#reason = reason;
    for (const listener of this.#listeners) listener(reason);
  }

  /** The claim is given up; nothing is lost any more. @returns whether it was still held */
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
