/** Tracks which of a scenario's calls a search has tested, and states what it left out. */
import { type Text, text } from '../../common/text/text.ts';
import { formatList } from '../../engine/checkers/core/message-formatting.ts';
import { maxCallerTimeout } from '../run/call-faults.ts';
import type { Execution } from '../run/execution.ts';
import type { CaseRun } from '../run/run-case.ts';
import type { AppConfig } from '../service-file/config.ts';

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

const duplicatesOff = text(
  'No call was delivered twice. To test that, list "duplicate" in "faults".',
  '没有重复送达任何调用。如需测试，请在 "faults" 中列出 "duplicate"。',
);

export class CallCoverage {
  #hasSerialCall = false;
  readonly #callees = new Set<string>();
  readonly #undecoded = new Set<string>();
  /** The calls whose callers did not give up, so that they could not be delivered late. */
  readonly #awaited = new Map<string, Execution>();
  #hasDuplicated = false;

  constructor(serial: readonly CaseRun[]) {
    for (const run of serial) this.record(run);
  }

  record({ stage }: CaseRun): void {
    const { trace, injected, deployment, callerKeptWaiting } = stage;
    for (const { command } of trace.steps) if (command.call) this.#callees.add(command.connection.server);
    this.#hasSerialCall ||= injected.length === 0 && trace.steps.some(({ command, before }) => command.call && before);
    for (const name of deployment.running.flatMap(({ gateway }) => gateway.undecoded)) this.#undecoded.add(name);
    const [first] = injected;
    if (first && callerKeptWaiting) this.#awaited.set(callName(first.step), first.step);
    this.#hasDuplicated ||= first?.fault.fault === 'duplicate';
  }

  isAwaited(call: Execution): boolean {
    return this.#awaited.has(callName(call));
  }

  /** @param tested the servers and services at which a fault was injected */
  limits({ services }: AppConfig, tested: ReadonlySet<string | undefined>): Text[] {
    const about = (names: readonly string[], sentence: (en: string, zh: string) => Text): Text[] =>
      names.length > 0 ? [sentence(formatList(names).en, formatList(names)['zh-cn'])] : [];
    const spared = Object.keys(services).filter(
      (name) => !services[name]?.helper && !tested.has(name) && !this.#undecoded.has(name),
    );
    const groups = Map.groupBy(spared, (name) => (this.#callees.has(name) ? 'excluded' : 'uncalled'));
    return [
      ...about(groups.get('excluded') ?? [], (en, zh) =>
        text(`Calls to ${en} received no faults.`, `对 ${zh} 的调用没有被注入故障。`),
      ),
      ...about(groups.get('uncalled') ?? [], (en, zh) =>
        text(
          `No call to ${en} was observed. If you expected one, pass the address in "env".`,
          `没有观察到对 ${zh} 的调用。如果应当有调用，请在 "env" 中传入其地址。`,
        ),
      ),
      ...about([...this.#undecoded], (en, zh) =>
        text(
          `Traffic to ${en} that was not plain HTTP/1 received no faults. HTTPS, gRPC and streams are not decoded.`,
          `发往 ${zh} 的流量中，明文 HTTP/1 以外的部分没有被注入故障。HTTPS、gRPC 和流式传输不会被解析。`,
        ),
      ),
      ...(this.#awaited.size > 0 ? [lateDeliveryNotTested([...this.#awaited.values()])] : []),
      ...(this.#hasSerialCall && !this.#hasDuplicated ? [duplicatesOff] : []),
    ];
  }
}
