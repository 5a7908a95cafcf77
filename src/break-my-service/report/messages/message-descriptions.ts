/** Describes what the consumers did from a run's first fault on. */

import { formatList } from '../../../common/text/formatting.ts';
import { type Text, text } from '../../../common/text/text.ts';
import type { RecordedHandling } from '../../run/record/recorded-run.ts';
import { settlementOf } from '../../run/record/steps.ts';
import type { Calls } from '../calls/calls.ts';

const maxListed = 3;

function endingOf({ run }: Calls, handling: RecordedHandling): Text | undefined {
  const settlement = settlementOf(run.steps, handling);
  if (!settlement?.reply) return undefined;
  if (settlement.command.operation === 'rabbitmq.ack') return text('acknowledged it', '确认了它');
  return settlement.command.amqp?.requeue ? text('requeued it', '让它重新入队') : text('rejected it', '拒绝了它');
}

/** @param overtaking whether to describe the handlers that ran wholly during a pause, or the others */
export function describeHandlings(calls: Calls, overtaking: boolean): Text[] {
  const { injected, handlings } = calls.run;
  const [first] = injected;
  const isInvolved = (one: RecordedHandling): boolean =>
    !one.isReply && (one === first?.step.handling || one.arrival.issuedAt > (first?.step.issuedAt ?? 0));
  const involved = handlings.filter((one) => one.arrival.invoke && isInvolved(one));
  const timeOf = ({ step, arrival }: RecordedHandling): number => (step ?? arrival).time ?? 0;
  const prefix = overtaking ? text('During the pause, ', '暂停期间，') : text('', '');
  return involved
    .slice(0, maxListed)
    .filter(({ step }) => (step?.overtakes === true) === overtaking)
    .sort((a, b) => timeOf(a) - timeOf(b))
    .map((handling) => {
      const { arrival, previous, queue } = handling;
      const effects = calls.effects.filter((step) => step.handling === handling && !step.within);
      const labels = formatList(
        [...new Set(effects.map(({ command }) => command.statement.label))].slice(0, maxListed),
      );
      const [who, ending] = [arrival.invoke?.process, endingOf(calls, handling)];
      const what = previous?.arrival.invoke
        ? text('the message again', '再次收到该消息')
        : text(`a message from ${queue}`, `收到来自 ${queue} 的消息`);
      const did =
        effects.length > 0
          ? text(`applied ${labels.en}`, `执行了 ${labels['zh-cn']}`)
          : text('changed nothing', '没有改动任何数据');
      return text(
        `${prefix.en}${who} received ${what.en}${ending ? `, ${did.en}, and ${ending.en}` : ` and ${did.en}`}.`,
        `${prefix['zh-cn']}${who} ${what['zh-cn']}，${did['zh-cn']}${ending ? `，并${ending['zh-cn']}` : ''}。`,
      );
    });
}
