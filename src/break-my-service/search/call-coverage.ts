/** Tracks which of a scenario's calls a search has tested, and states what it left out. */
import { type Text, text } from '../../common/text/text.ts';
import { formatList } from '../../engine/checkers/core/message-formatting.ts';
import { maxCallerTimeout } from '../run/call-faults.ts';
import type { Execution } from '../run/execution.ts';
import type { CaseRun } from '../run/run-case.ts';

/** Returns a name that is equal for the same call from different instances. */
export function callName({ command: { connection, statement } }: Execution): string {
  return `${statement.label} (${[connection.gateway.service ?? [], connection.server].flat().join(' → ')})`;
}

export function lateDeliveryNotTested(calls: readonly Execution[]): Text {
  const [names, seconds] = [formatList(calls.map(callName)), maxCallerTimeout / 1000];
  return text(
    `Late delivery of ${names.en} was not tested, because the caller did not time out within ${seconds} s. Shorten its timeout, or set "gatewayTimeout" for the called service.`,
    `调用方在 ${seconds} 秒内没有超时，因此没有测试 ${names['zh-cn']} 的延迟送达。请缩短它的超时时间，或为被调用的服务设置 "gatewayTimeout"。`,
  );
}

export class CallCoverage {
  readonly #undecoded = new Set<string>();
  /** The calls whose callers did not give up, so that they could not be delivered late. */
  readonly #awaited = new Map<string, Execution>();

  constructor(serial: readonly CaseRun[]) {
    for (const run of serial) this.record(run);
  }

  record({ stage }: CaseRun): void {
    const { heldCall, deployment, callerKeptWaiting } = stage;
    for (const name of deployment.running.flatMap(({ gateway }) => gateway.undecoded)) this.#undecoded.add(name);
    if (heldCall && callerKeptWaiting) this.#awaited.set(callName(heldCall), heldCall);
  }

  isAwaited(call: Execution): boolean {
    return this.#awaited.has(callName(call));
  }

  get gaps(): Text[] {
    return Array.from(this.#undecoded, (name) =>
      text(
        `Traffic to ${name} was not plain HTTP/1, so it received no faults. Call it over plain HTTP, or mark it with "helper": true.`,
        `发往 ${name} 的流量不是明文 HTTP/1，因此没有被注入故障。请改用明文 HTTP 调用它，或为它设置 "helper": true。`,
      ),
    );
  }

  get notes(): Text[] {
    return this.#awaited.size > 0 ? [lateDeliveryNotTested([...this.#awaited.values()])] : [];
  }
}
