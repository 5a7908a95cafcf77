/** Summarizes the payment that failed, or the last payment that succeeded despite a failed command. */

import type { ComparedValue } from '../../common/protocol/run-summary.ts';
import { activeFaults } from '../../common/run-model/history-indexes.ts';
import type { RunOperation } from '../../common/run-model/model-types.ts';
import { endOf, succeeded } from '../../common/run-model/operations.ts';
import { formatDuration } from '../../common/text/duration.ts';
import { formatList } from '../../common/text/formatting.ts';
import { type Text, text } from '../../common/text/text.ts';
import { type CheckedRun, type Claim, claim, type Explanation, type Summarizer } from '../../course/summarize-run.ts';
import { ap } from '../../course/workloads/registry/lookup-context.ts';
import { compared, none } from '../../course/workloads/summaries/compared-values.ts';
import { isCall, isDuring, restartIn, unpaidIn } from './checker.ts';
import type { Failure } from './failed-commands.ts';
import { failureOf } from './failed-commands.ts';
import { instances, servers } from './harness.ts';

interface Payment {
  readonly id: string;
  readonly request: RunOperation;
  /** The successful registry lookups. */
  readonly lists: readonly RunOperation[];
  readonly calls: readonly RunOperation[];
  /** The first command that failed. */
  readonly failed: RunOperation | undefined;
}

export const summarize: Summarizer = (run) => {
  const { model, verdict } = run;
  const payments = model.named('pay').flatMap((request): Payment[] => {
    if (!request.completion) return [];
    const commands = model.childrenOf(request);
    const { id } = request.invoke.value as { id: string };
    const lists = commands.filter((one) => !isCall(one) && succeeded(one));
    return [{ id, request, lists, calls: commands.filter(isCall), failed: commands.find((one) => !succeeded(one)) }];
  });
  if (verdict.outcome === 'holds') {
    const planned = explainPlannedRestart(run, payments);
    if (planned) return planned;
    const paid = payments.filter(({ calls }) => calls.some(succeeded));
    const payment = paid.findLast(({ failed }) => failed) ?? paid.at(-1);
    const charge = payment?.calls.find(succeeded);
    if (!payment || !charge) return undefined;
    const { service } = charge.invoke;
    const consequence = text(
      `${payment.id} was paid through ${service}, a live instance.`,
      `${payment.id} 通过可用的实例 ${service} 付款成功。`,
    );
    const list = payment.lists.find(
      (one) => Array.isArray(one.reply) && one.reply.includes(service) && endOf(one) <= charge.from,
    );
    const reason = [...explainFailure(run, payment), claim(explainRecovery(payment, charge, list), list)];
    return { consequence, reason, decisive: charge.completion, values: valuesOf(run, payment, 1) };
  }
  const payment = payments.find(({ request }) => verdict.operations.includes(request.invoke.op));
  if (payment && verdict.name === 'needless-refusal')
    return { ...explainUnpaid(run, payment), values: valuesOf(run, payment, 0) };
  const charges = payment?.calls.filter(succeeded) ?? [];
  if (!payment || verdict.name !== 'duplicate-effect' || charges.length < 2) return undefined;
  const { en, 'zh-cn': zh } = formatList(charges.map(({ invoke }) => invoke.service ?? ''));
  const sentence = text(
    `checkout sent the payment to ${en}, and each call charged it.`,
    `checkout 把这笔付款发给了 ${zh}，每次调用都扣了款。`,
  );
  const values = valuesOf(run, payment, charges.length);
  return { reason: claim(sentence, charges[0]), decisive: charges[1]?.completion, values };
};

/** Explains a restart that followed a change to OUT_OF_SERVICE, if no command of any payment failed. */
function explainPlannedRestart(run: CheckedRun, payments: readonly Payment[]): Explanation | undefined {
  const restart = restartIn(run.model);
  const [withdrawal, restoration] = run.model.named('eureka.status').filter(succeeded);
  const payment = restart && payments.find(({ request }) => isDuring(restart, request));
  const charge = payment?.calls.find(succeeded);
  if (!restart || !withdrawal || !payment || !charge || payments.some(({ failed }) => failed)) return undefined;
  const { target, from, begin } = restart.kill;
  const calls = payments.flatMap((one) => one.calls).filter(({ service }) => service === target);
  const late = calls.findLast((call) => call.from > withdrawal.from && call.from < from);
  const back = restoration && calls.find((call) => call.from > restoration.from);
  const since = (time: number): string => formatDuration(time - withdrawal.from);
  const marked = text(
    `The operator marked ${target} OUT_OF_SERVICE ${since(from)} before the restart.`,
    `运维人员在重启前 ${since(from)} 把 ${target} 标记为 OUT_OF_SERVICE。`,
  );
  const stopped = late
    ? text(
        `checkout last called it ${since(late.from)} after that change, while it was still running.`,
        `checkout 最后一次调用它是在标记之后 ${since(late.from)}，那时它还在运行。`,
      )
    : text('checkout stopped calling it.', 'checkout 不再调用它。');
  const returned = text('Once it was marked UP, it took payments again.', '重新标记为 UP 之后，它又开始处理付款。');
  return {
    consequence: text(
      `${payment.id} was paid through ${charge.service} while ${target} restarted, and no payment failed.`,
      `${target} 重启期间，${payment.id} 通过 ${charge.service} 付款成功，没有一笔付款失败。`,
    ),
    reason: [claim(marked, withdrawal, begin), claim(stopped, late), back && claim(returned, restoration, back)],
    decisive: charge.completion,
    values: valuesOf(run, payment, 1),
  };
}

const tradeOffs: Partial<Record<Failure['kind'], Text>> = {
  'stale-list': text(`Eureka is ${ap.en}, not CP.`, `Eureka 是 ${ap['zh-cn']}，不是 CP。`),
  'expired-lease': text(
    'This is self-preservation: Eureka is AP, so it prefers a stale list to an empty one.',
    '这是自我保护：Eureka 是 AP，宁可给出过时的列表，也不给空列表。',
  ),
};

function explainFailure(run: CheckedRun, { failed, lists }: Payment): (Claim | undefined)[] {
  if (!failed) return [];
  const { kind, cause, state } = failureOf(run, failed);
  const { process, service = '', time } = failed.invoke;
  const faultAt = activeFaults(run.events);
  const faults = [service, `${process}>${service}`, ...servers].map((target) => faultAt(target, time));
  return [claim(cause, ...faults, state, lists[0], failed), tradeOffs[kind]];
}

/** @param list the lookup that returned the instance, if any */
function explainRecovery({ failed }: Payment, { service }: RunOperation, list: RunOperation | undefined): Text {
  const source = list
    ? text(`${list.service}'s list`, ` ${list.service} 的列表`)
    : text('its cached instance list', '本地缓存的实例列表');
  const { en, 'zh-cn': zh } = source;
  if (!failed)
    return text(
      `checkout chose ${service} from ${en}, and the first call succeeded.`,
      `checkout 从${zh}中选了 ${service}，一次调用就成功了。`,
    );
  if (isCall(failed))
    return text(
      `When the call failed, checkout retried on ${service} from ${en}.`,
      `调用失败后，checkout 改用${zh}中的 ${service} 重试。`,
    );
  return text(
    `It fell back to ${en}. That is the AP choice: stay available with data that may be stale, where CP would fail.`,
    `它改用了${zh}。这是 AP 的取舍：数据可能过时，但服务仍然可用；换作 CP 则会直接失败。`,
  );
}

const listAt = ({ model }: CheckedRun, server: string, at: number): string | null | undefined =>
  model.statesOf('payments').findLast(({ service, time }) => service === server && time <= at)?.value;

function explainUnpaid(run: CheckedRun, payment: Payment): Explanation {
  const { id, request, calls, failed } = payment;
  const decisive = request.completion;
  const faultAt = activeFaults(run.events);
  const { process, time } = request.invoke;
  const untried = instances.find(
    (one) =>
      !faultAt(one, decisive?.time ?? time) &&
      calls.every(({ invoke }) => invoke.service !== one) &&
      servers.some((server) => listAt(run, server, time)?.includes(one)),
  );
  if (!untried || !failed || (calls.length === 0 && payment.lists.length > 0))
    return { reason: explainFailure(run, payment), decisive };
  const reaction =
    calls.length > 0
      ? text(
          `When the call failed, checkout gave up without trying ${untried}.`,
          `调用失败后，checkout 没有改试 ${untried} 就放弃了。`,
        )
      : text(
          `It gave up, although ${untried} was running. An AP client stays available by falling back to a cached, possibly stale instance list.`,
          `${untried} 明明还在运行，它却放弃了。AP 的客户端会改用缓存的实例列表，即使列表可能过时，也要保持可用。`,
        );
  const after = (failed.completion ?? failed.invoke).index;
  const missing = [{ from: process, to: untried, label: text(`charge ${id}`, `为 ${id} 扣款`), after }];
  return { reason: [...explainFailure(run, payment), reaction], decisive, missing };
}

function valuesOf(run: CheckedRun, { id, request }: Payment, charges: number): ComparedValue[] {
  const [first = request] = run.model.named('pay');
  const lists = servers.map((server) => {
    const label = text(`${server}'s list for ${id}`, `支付 ${id} 时 ${server} 的列表`);
    const [before, after] = [first, request].map(({ from }) => listAt(run, server, from));
    return compared(label, before || none, after || none, text('may be stale', '允许过时'), false);
  });
  const unpaid = compared(text('Failed payments', '失败的付款笔数'), 0, unpaidIn(run.events).length, 0);
  const confirmed = compared(text(`Confirmed charges for ${id}`, `${id} 已确认的扣款次数`), 0, charges, 1);
  return [confirmed, ...(restartIn(run.model) ? [unpaid] : []), ...lists];
}
