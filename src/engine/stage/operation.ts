/** An operation invoked by a scene, with methods for waiting on its progress. */

import type { Completion, Invoke, Unrecorded } from '../../common/protocol/history.ts';
import { isPreparation } from '../../common/run-model/command-classification.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { clientError } from '../processes/client-errors.ts';
import type { Recorder, WaitBounds } from '../recording/recorder.ts';
import { isWaitTimeout } from '../recording/wait-timeout.ts';

export class Operation {
  readonly op: number;
  readonly process: string;
  /** The operation's completion. Rejects with HumanError 'hung' if the operation times out. */
  readonly done: Promise<Completion>;
  readonly #who: { readonly operation: string; readonly process: string };
  readonly #bounds: WaitBounds;
  readonly #recorder: Recorder;
  /** The recorder's position in the event sequence when the operation began. */
  readonly #began: number;

  constructor(
    { op, ...who }: { readonly op: number; readonly operation: string; readonly process: string },
    bounds: WaitBounds,
    recorder: Recorder,
  ) {
    this.op = op;
    this.process = who.process;
    this.#who = who;
    this.#bounds = bounds;
    this.#recorder = recorder;
    this.#began = recorder.mark();
    const ended = recorder.until((event) => isCompletion(event) && event.op === op, { what: '', ...bounds });
    this.done = ended.catch((error) => {
      throw isWaitTimeout(error) ? clientError({ kind: 'hung', ...who, error: '', stack: '' }) : error;
    }) as Promise<Completion>;
    // The scene may end or fail before it awaits this operation.
    this.done.catch(() => {});
  }

  /**
   * Resolves when the operation succeeds.
   * @throws HumanError 'threw' if the client's code threw, or 'operation-failed' for any other failure.
   */
  async ok(): Promise<Completion> {
    const end = await this.done;
    if (end.type === 'ok') return end;
    const { process, operation } = this.#who;
    const error = end.error ?? end.type;
    const gone = this.#recorder.last(
      (event) => event.type === 'life' && event.of === process && event.phase === 'exit',
    );
    if (!gone && end.type === 'info')
      throw clientError({ kind: 'threw', ...this.#who, error, stack: '', line: end.line });
    throw new HumanError(
      'operation-failed',
      text(`${process}'s ${operation} failed: ${error}.`, `${process} 的 ${operation} 失败：${error}。`),
    );
  }

  /** Resolves when the operation has sent a command to `service` or has completed. Does not wait for the response. */
  async sent(service: string): Promise<void> {
    const { process, operation } = this.#who;
    const sending = this.#recorder.until(
      (event) => event.type === 'invoke' && event.parent === this.op && event.service === service,
      { what: `${process}'s ${operation} sends a command to ${service}`, ...this.#bounds, after: this.#began },
    );
    sending.catch(() => {});
    await Promise.race([sending, this.done]);
  }

  /**
   * Resolves when the operation's next command receives a response or the operation completes. Setup commands are
   * ignored.
   */
  async asked(): Promise<void> {
    const after = this.#recorder.mark();
    const over = this.done.then(() => undefined);
    const isRequest = (event: Unrecorded): boolean =>
      event.type === 'invoke' && event.parent === this.op && !isPreparation(event.operation);
    const roundTrip = (async () => {
      const sent = (await this.#recorder.until(isRequest, {
        what: `${this.#who.process}'s ${this.#who.operation} sends a command`,
        ...this.#bounds,
        after,
      })) as Unrecorded<Invoke>;
      await this.#recorder.until((event) => isCompletion(event) && event.op === sent.op, {
        what: `${this.#who.process}'s ${this.#who.operation} gets a response to ${sent.operation}`,
        ...this.#bounds,
        after,
      });
    })();
    roundTrip.catch(() => {});
    await Promise.race([roundTrip, over]);
  }
}

export function isCompletion<E extends { type: string }>(
  event: E,
): event is Extract<E, { type: 'ok' | 'fail' | 'info' }> {
  return event.type === 'ok' || event.type === 'fail' || event.type === 'info';
}
