/** An operation that a scene has asked for, and the moments of it that can be waited for. */
import { isPreparation } from '../../protocol/command-classification.ts';
import { HumanError } from '../../protocol/errors.ts';
import type { Completion, Invoke, Unrecorded } from '../../protocol/history.ts';
import { text } from '../../protocol/text.ts';
import { clientError } from '../processes/client-errors.ts';
import type { Recorder, WaitBounds } from '../recording/recorder.ts';
import { isWaitTimeout } from '../recording/wait-timeout.ts';

export class Operation {
  readonly op: number;
  readonly process: string;
  /** Rejects with HumanError 'hung' when it does not come to its end. */
  readonly done: Promise<Completion>;
  readonly #who: { readonly operation: string; readonly process: string };
  readonly #bounds: WaitBounds;
  readonly #recorder: Recorder;
  /** The arrival number of its first event. */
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
    // A scene may end, or fail, before it looks at this operation.
    this.done.catch(() => {});
  }

  /**
   * Resolves when it has succeeded.
   * @throws HumanError 'threw' when the client's code did; 'operation-failed' when it was refused, or ended otherwise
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
    const what = `${process} ${operation}`;
    throw new HumanError('operation-failed', text(`${what} failed: ${error}.`, `${what} 失败：${error}。`));
  }

  /** Resolves when it has sent a command to `service`, answered or not; or when it is over. */
  async sent(service: string): Promise<void> {
    const { process, operation } = this.#who;
    const sending = this.#recorder.until(
      (event) => event.type === 'invoke' && event.parent === this.op && event.service === service,
      { what: `${process} ${operation}: a command to ${service}`, ...this.#bounds, after: this.#began },
    );
    sending.catch(() => {});
    await Promise.race([sending, this.done]);
  }

  /** Resolves when, from now on, it has asked a service for something and has the answer; or when it is over. */
  async asked(): Promise<void> {
    const after = this.#recorder.mark();
    const over = this.done.then(() => undefined);
    const asks = (event: Unrecorded): boolean =>
      event.type === 'invoke' && event.parent === this.op && !isPreparation(event.operation);
    const ask = (async () => {
      const sent = (await this.#recorder.until(asks, {
        what: `${this.#who.process} ${this.#who.operation}: a command`,
        ...this.#bounds,
        after,
      })) as Unrecorded<Invoke>;
      await this.#recorder.until((event) => isCompletion(event) && event.op === sent.op, {
        what: `${this.#who.process} ${this.#who.operation}: ${sent.operation}`,
        ...this.#bounds,
        after,
      });
    })();
    ask.catch(() => {});
    await Promise.race([ask, over]);
  }
}

export function isCompletion<E extends { type: string }>(
  event: E,
): event is Extract<E, { type: 'ok' | 'fail' | 'info' }> {
  return event.type === 'ok' || event.type === 'fail' || event.type === 'info';
}
