/** Explains a call that took effect twice. */
import { hasTrait } from '../../../common/commands/traits.ts';
import { runModelOf } from '../../../common/run-model/run-model.ts';
import { type Text, text } from '../../../common/text/text.ts';
import type { RecordedDelivery, RecordedStep } from '../../run/record/recorded-run.ts';
import { firstEqual } from '../../setup/service-file/equal-requests.ts';
import { mailRoute } from '../../setup/service-file/route-patterns.ts';
import { type Cause, type Citation, cite } from '../citations.ts';
import type { RemedyName } from '../remedies.ts';
import { accumulates, alike, hasSameArguments } from '../writes.ts';
import { citeCall } from './call-citations.ts';
import { changesBetween, keyOf } from './call-keys.ts';
import { type Calls, calleeOf, isSameFlow } from './calls.ts';
import { compensationOf, reactionsTo } from './reactions.ts';

/** Two deliveries of the same work, in the order in which their calls were issued. */
export type Repeat = readonly [RecordedDelivery, RecordedDelivery];

/** An HTTP client that resends by itself does not back off. In nanoseconds. */
const immediately = 100e6;

export function findRepeat(calls: Calls): Repeat | undefined {
  const { violation, scenario } = calls.run;
  const counted = violation?.calls;
  if (counted && !counted.tooMany) return undefined;
  const contentOf = ({ attempt }: RecordedStep): number | undefined =>
    attempt && firstEqual(scenario.together, attempt.request);
  const isExtra = (call: RecordedStep, isInScope: (one: RecordedStep) => boolean): boolean => {
    const count = ({ effective }: Calls): number =>
      alike(
        call,
        effective.map((one) => one.call),
      ).filter(isInScope).length;
    return count(calls) > Math.max(1, count(calls.normal));
  };
  const isRepeat = ([first, second]: Repeat): boolean => {
    const [one, other] = [first.call, second.call];
    if (alike(one, [other]).length === 0) return false;
    if (
      !isSameFlow(one, other) &&
      contentOf(one) !== contentOf(other) &&
      changesBetween(one, other).some(({ isId }) => isId) &&
      !counted
    )
      return false;
    if (counted) return true;
    if (!isExtra(one, () => true) && !(isSameFlow(one, other) && isExtra(one, (some) => isSameFlow(some, one))))
      return false;
    const undo = compensationOf(calls, one);
    if (undo && calls.effectOf(undo) && undo.issuedAt < other.issuedAt) return false;
    const [before, after] = [calls.writesIn(first), calls.writesIn(second)];
    const isHarmless = (write: RecordedStep): boolean =>
      !calls.mayBeChecked(write) || (!accumulates(write) && before.some((same) => hasSameArguments(same, write)));
    return after.length === 0 || !after.every(isHarmless);
  };
  const candidates = calls.effective
    .filter(({ call, invoke }) => (counted ? counted.deliveries.includes(invoke.op) : calls.mayBeChecked(call)))
    .sort((a, b) => a.call.issuedAt - b.call.issuedAt);
  const distance = ([{ call: one }, { call: other }]: Repeat): number =>
    one === other
      ? -1
      : 2 * changesBetween(one, other).length + 3 * Number(!isSameFlow(one, other)) + Number(!calls.hasFailed(one));
  return candidates
    .flatMap((first, i) => candidates.slice(i + 1).map((second): Repeat => [first, second]))
    .map((pair) => ({ pair, distance: distance(pair) }))
    .sort((a, b) => a.distance - b.distance)
    .find(({ pair }) => isRepeat(pair))?.pair;
}

export function citeRepeat(calls: Calls, [first, { call: step }]: Repeat): Citation {
  const callee = calleeOf(step);
  if (first.call === step)
    return {
      role: 'repeated',
      step,
      caption: text(
        `made one call, which took effect twice at ${callee}`,
        `只调用了一次，但调用在 ${callee} 生效了两次`,
      ),
    };
  const id = changesBetween(first.call, step).find(({ isId }) => isId)?.name;
  const how =
    keyOf(step) === undefined
      ? id
        ? text(` with a different ${id}`, `（${id} 不同）`)
        : text('', '')
      : keyOf(step) === keyOf(first.call)
        ? text(' with the same key', '（幂等键相同）')
        : describeNewKey(calls, first.call, step);
  const caption = text(
    `repeated the call${how.en}, and it took effect too`,
    `重复了这次调用${how['zh-cn']}，调用同样生效了`,
  );
  return { role: 'repeated', step, caption };
}

/** A report masks credentials, so two keys that differ only in one look the same. */
function describeNewKey({ mask }: Calls, first: RecordedStep, second: RecordedStep): Text {
  const [before = '', key = ''] = [first, second].map(keyOf);
  const part = changesBetween(first, second).find(
    ({ value }) => value.length > 3 && key !== value && key.includes(value),
  );
  if (part)
    return text(
      ` with a different key, which contains the new value of "${part.name}"`,
      `（幂等键不同，因为其中含有 "${part.name}" 的新值）`,
    );
  return mask(before) === mask(key)
    ? text(' with a key that differs in its masked part', '（幂等键被隐藏的部分不同）')
    : text(' with a different key', '（幂等键不同）');
}

const isDeletion = ({ command: { operation, statement } }: RecordedStep): boolean =>
  operation === 'redis.hdel' || hasTrait(operation, 'deletes') || statement.label.startsWith('DELETE FROM');

export function repeatCause(calls: Calls, repeat: Repeat): Cause {
  const [{ call: first }, second] = repeat;
  const remedy = repeatRemedy(calls, first, second.call);
  const [repeated] = calls.writesIn(second);
  // A caller that deletes its record of the attempt loses the key with it.
  const abandoned =
    remedy === 'changedKey' && calls.hasFailed(first) ? reactionsTo(calls, first).find(isDeletion) : undefined;
  const isCallees = remedy === 'ignoredKey' || remedy === 'duplicateDelivery';
  return {
    cited: [
      ...(first === second.call ? [] : [citeCall(calls, first)]),
      ...cite({ abandoned }),
      citeRepeat(calls, repeat),
      ...cite({ repeated }),
    ],
    blamed: (isCallees ? repeated : abandoned) ?? second.call,
    remedy,
  };
}

function repeatRemedy(calls: Calls, first: RecordedStep, second: RecordedStep): RemedyName | undefined {
  if (second.command.statement.shape === mailRoute) return 'repeatedMail';
  const key = keyOf(second);
  if (key !== undefined && key === keyOf(first)) return calls.isBuiltIn(second) ? 'keylessDouble' : 'ignoredKey';
  if (first === second) return 'duplicateDelivery';
  const changes = changesBetween(first, second);
  // Calls with different content may be different work.
  if (!(first.attempt && isSameFlow(first, second)) && changes.length > 0)
    if (!calls.run.isDisrupted || changes.some(({ isId }) => !isId)) return undefined;
  if ((key ?? keyOf(first)) !== undefined || changes.some(({ isId }) => isId)) return 'changedKey';
  if (changes.length > 0) return undefined;
  const { steps, events } = calls.run;
  const next = steps.find(({ parent, issuedAt }) => parent === first.parent && issuedAt > first.issuedAt);
  const failedAt = runModelOf(events).operations.get(first.invoke?.op ?? -1)?.completion?.time ?? 0;
  const isResent = next === second && first.isUnanswered && hasSameArguments(first, second);
  return isResent && second.issuedAt - failedAt < immediately ? 'resentCall' : 'missingKey';
}
