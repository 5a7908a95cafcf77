/** Tracks which of a scenario's calls and retries a search has tested, and states what it left out. */
import { type Text, text } from '../../common/text/text.ts';
import { formatList } from '../../engine/checkers/core/message-formatting.ts';
import { maxCallerTimeout } from '../run/call-faults.ts';
import type { CaseRun } from '../run/run-case.ts';
import { type Execution, pointKey } from '../run/trace.ts';
import type { AppConfig } from '../service-file/config.ts';
import { firstEqual } from './baseline.ts';

/** Returns a name that is equal for the same call from different instances. */
function callName({ command: { connection, statement } }: Execution): string {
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

/** The most commands that one sentence names. Calls are always named. */
const maxNamed = 8;

export class CallCoverage {
  /** The injection points of the serial runs. No other point receives a failure. */
  readonly #serial = new Set<string>();
  /** The names of what followed only from a fault, and whether each is a call or a request rather than a command. */
  readonly #followers = { retries: new Map<string, boolean>(), others: new Map<string, boolean>() };
  #hasSerialCall = false;
  readonly #callees = new Set<string>();
  readonly #undecoded = new Set<string>();
  /** The calls whose callers did not give up, so that they could not be delivered late. */
  readonly #awaited = new Map<string, Execution>();
  #hasDuplicated = false;

  constructor(serial: readonly CaseRun[]) {
    for (const run of serial) this.record(run);
  }

  record(run: CaseRun): void {
    const { trace, injected, deployment, callerKeptWaiting } = run.stage;
    for (const { command } of trace.steps) if (command.call) this.#callees.add(command.connection.server);
    this.#recordPoints(run);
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
      ...about(namesOf(this.#followers.retries), (en, zh) =>
        text(
          `The retry or repetition of ${en} received no fault, because it followed only from another fault. A failure of both attempts was not tested.`,
          `${zh} 的重试或重复执行仅在另一个故障之后才发生，因此没有被注入故障。两次尝试都失败的情况未经测试。`,
        ),
      ),
      ...about(namesOf(this.#followers.others), (en, zh) =>
        text(
          `Calls and commands that followed only from a fault received none themselves: ${en}. To test them, add a scenario that makes them without a fault.`,
          `仅在故障之后才发出的调用和命令本身没有被注入故障：${zh}。如需测试，请添加一个不注入故障也会发出它们的场景。`,
        ),
      ),
      ...(this.#awaited.size > 0 ? [lateDeliveryNotTested([...this.#awaited.values()])] : []),
      ...(this.#hasSerialCall && !this.#hasDuplicated ? [duplicatesOff] : []),
    ];
  }

  #recordPoints({ planned, stage: { trace, injected, deployment } }: CaseRun): void {
    const together = deployment.scenario(planned.scenario).together;
    const untested = new Set<Execution | undefined>();
    for (const step of trace.steps) {
      const { before, attempt, within, command } = step;
      // Transaction control and health checks name no data.
      if (!before || (!command.call && command.statement.subjects.length === 0)) continue;
      const point = { ...before, request: before.request && firstEqual(together, before.request) };
      if (injected.length === 0) this.#serial.add(pointKey(point));
      this.#hasSerialCall ||= injected.length === 0 && command.call !== undefined;
      if (this.#serial.has(pointKey(point))) continue;
      untested.add(step);
      // The name of a call stands for the callee's commands, and that of a request for the commands that it repeats.
      if (untested.has(within?.call) && !command.call) continue;
      const isRetry = this.#serial.has(pointKey({ ...point, occurrence: 1 }));
      const isResent = isRetry && attempt !== trace.attempts.find(({ request }) => request === attempt?.request);
      const name = command.call ? callName(step) : isResent ? attempt?.invoke.operation : undefined;
      this.#followers[isRetry ? 'retries' : 'others'].set(name ?? command.statement.label, name !== undefined);
    }
  }
}

function namesOf(followers: ReadonlyMap<string, boolean>): string[] {
  const calls = [...followers.keys()].filter((name) => followers.get(name));
  const commands = [...followers.keys()].filter((name) => !followers.get(name));
  return [...calls, ...commands.slice(0, maxNamed), ...(commands.length > maxNamed ? ['…'] : [])];
}
