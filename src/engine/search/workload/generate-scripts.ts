/** Generates scripts from a workload's inputs. */

import { isDeepStrictEqual } from 'node:util';
import { formatList } from '../../../common/text/formatting.ts';
import { joinSentences, joinTexts, type Text, text } from '../../../common/text/text.ts';
import { pick, type Random } from '../random.ts';
import { type Script, type ScriptStep, same } from './script.ts';
import type { Inputs, Workload } from './workload.ts';

/** Enough requests to reach two-digit sequence numbers and to exhaust a connection pool of the default size. */
const many = 12;
const repeated = text('the same request', '同一个请求');

const inSequence = (names: readonly string[]): ScriptStep[] => names.map((name) => [name]);
const times = <T>(count: number, one: T): T[] => Array.from({ length: count }, () => one);

export const capacityOf = ({ capacity = 120 }: Workload): number => capacity;

export function allInputs({ inputs, separateInputs, boundaryInputs }: Workload): Inputs<unknown, unknown> {
  return { ...inputs, ...separateInputs, ...boundaryInputs };
}

export function baseSteps({ steps, inputs }: Workload): readonly ScriptStep[] {
  return steps ?? inSequence(Object.keys(inputs));
}

/**
 * Returns the scripts that every search runs without faults.
 * @param batchSize The largest `LIMIT` or `COUNT` that the code has sent.
 */
export function systematicScripts(workload: Workload, batchSize: number): Script[] {
  const { inputs, repeatable } = workload;
  const capacity = capacityOf(workload);
  const names = Object.keys(inputs);
  const each = Math.min(many, Math.floor(capacity / names.length));
  const burst = Math.min(capacity, Math.max(many, batchSize + 1));
  return [
    ...[...names, ...(repeatable ? [same] : [])].map((name) => ({
      id: `lockstep-${name}`,
      description: describeSteps(workload, [['ordinary', name]]),
      steps: [['ordinary', name]],
      lockstep: true,
    })),
    // Behind a load balancer, two related requests meet in one process only if there are more requests than instances.
    ...Object.entries(inputs)
      .filter(([, { dependent }]) => dependent && repeatable)
      .map(([name, { description }]) => ({
        id: `burst-${name}`,
        description: text(
          `A request arrives together with ${many - 1} related requests (${description.en}).`,
          `一个请求与 ${many - 1} 个相关请求（${description['zh-cn']}）同时到达。`,
        ),
        steps: [['ordinary', ...times(many - 1, name)]],
        lockstep: true,
      })),
    ...Object.keys(workload.separateInputs ?? {}).map((name) => ({
      ...scriptOf(workload, [[name]]),
      faultFree: true,
    })),
    {
      id: 'idle',
      description: text('Requests arrive before and after a long idle period.', '请求在长时间空闲的前后到达。'),
      steps: [...inSequence([...names, 'ordinary']), 'redeliver', 'idle', ...inSequence(names.toReversed())],
    },
    {
      id: 'sequence',
      description: text(
        `${each * names.length} requests arrive in sequence.`,
        `${each * names.length} 个请求依次到达。`,
      ),
      steps: inSequence(times(each, names).flat()),
    },
    workload.background?.length
      ? backlogScript(workload, burst)
      : {
          id: 'burst',
          description: text(`${burst} requests arrive at once.`, `${burst} 个请求同时到达。`),
          steps: [times(burst, 'ordinary')],
        },
  ];
}

/** Returns a script that queues at least `size` requests before the background processes start. */
export function backlogScript({ inputs }: Workload, size: number): Script {
  const names = Object.keys(inputs);
  const steps = inSequence([...names, ...times(Math.max(2, size - names.length), 'ordinary')]);
  const description = text(`${steps.length} requests form a backlog.`, `${steps.length} 个请求形成积压。`);
  return { id: 'backlog', description, steps, backlog: true };
}

/**
 * Returns scripts that leave more work than one batch holds, after requests of each other input. Those requests can
 * fill the first batch, or drop out of the results while the code pages through them.
 * @param batchSize The largest `LIMIT` or `COUNT` that the code has sent.
 */
export function overflowScripts(workload: Workload, batchSize: number): Script[] {
  const capacity = capacityOf(workload);
  const ordinary = Math.min(capacity - 1, Math.max(many, batchSize + 1));
  // Twice as many, because IDs that sort as text do not keep their order of arrival.
  const others = Math.min(2 * batchSize + 2, capacity - ordinary);
  const names = Object.keys(workload.inputs).filter((name) => name !== 'ordinary');
  return (names.length > 0 ? names : ['ordinary']).map((name) => {
    const steps = inSequence(['ordinary', ...times(others, name), ...times(ordinary - 1, 'ordinary')]);
    const description = text(`${steps.length} requests arrive in sequence.`, `${steps.length} 个请求依次到达。`);
    return { id: `overflow-${name}`, description, steps };
  });
}

export function scriptOf(workload: Workload, steps: readonly ScriptStep[], others?: readonly string[]): Script {
  const description = describeSteps(workload, steps, others);
  return { id: steps.flat().join('-'), description, steps, ...(others && { others }) };
}

/** @param hasPause Whether to choose the requests that arrive during a pause as well. */
export function randomScript(workload: Workload, random: Random, hasPause = false): Script {
  const names = [...Object.keys(workload.inputs), ...(workload.repeatable ? [same] : [])];
  const first = Object.keys(workload.inputs).filter((name) => !workload.inputs[name]?.dependent);
  const upTo = (max: number): unknown[] => times(1 + Math.floor(random() * max), 0);
  const step = (): ScriptStep =>
    random() < 0.25 ? pick<ScriptStep>(random, ['idle', 'redeliver']) : upTo(2).map(() => pick(random, names));
  const steps = [[pick(random, first)], ...upTo(3).map(step)];
  const others = hasPause ? upTo(4).map(() => pick(random, names)) : undefined;
  return { ...scriptOf(workload, steps, others), id: 'random' };
}

function describeSteps(workload: Workload, steps: readonly ScriptStep[], others: readonly string[] = []): Text {
  const [all, during] = [steps, inSequence(others)].map((some) => listSteps(workload, some)) as [Text, Text];
  return joinSentences([
    text(`The workload is ${all.en}.`, `工作负载是${all['zh-cn']}。`),
    others.length > 0 && text(`During the pause: ${during.en}.`, `停顿期间：${during['zh-cn']}。`),
  ]);
}

function listSteps(workload: Workload, steps: readonly ScriptStep[]): Text {
  const inputs = allInputs(workload);
  const phrases = steps.flatMap((step): Text | [] => {
    if (step === 'inject' || step === 'settle') return [];
    if (step === 'redeliver') return text('duplicates of the earlier requests', '此前请求的重复投递');
    if (typeof step === 'string') return text('an idle period', '一段空闲');
    const all = step.map((name) => inputs[name]?.description ?? repeated);
    const [en, zh] = [formatList(all.map((one) => one.en)).en, all.map((one) => one['zh-cn']).join('和')];
    return all.length > 1 ? text(`${en} at the same time`, `${zh}同时到达`) : text(en, zh);
  });
  const isRepeat = (i: number): boolean => phrases[i] !== undefined && isDeepStrictEqual(phrases[i], phrases[i - 1]);
  const counted = phrases.flatMap((one, i) => {
    if (isRepeat(i)) return [];
    let count = 1;
    while (isRepeat(i + count)) count++;
    return count > 1 ? text(`${one.en} (${count} times)`, `${one['zh-cn']}（${count} 次）`) : one;
  });
  return joinTexts(counted, ', then ', '，然后是');
}
