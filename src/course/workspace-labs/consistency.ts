/**
 * Checks the `lab.json` rules that the schema cannot express. Every referenced name must be defined, and every fault
 * must be valid for its target.
 */

import { type FaultKind, faultKinds, faults } from '../../common/faults/faults.ts';
import type { JsonPath } from '../../common/history/json-position.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { LabFile, SceneData, SceneStep } from './schema.ts';

export interface Inconsistency {
  readonly path: JsonPath;
  /** A clause that describes the problem and completes the error message. */
  readonly why: Text;
}

/** Returns the first inconsistency, or undefined if there is none. */
export function inconsistency(lab: LabFile): Inconsistency | undefined {
  for (const found of inLab(lab)) return found;
  return undefined;
}

function* inLab(lab: LabFile): Generator<Inconsistency> {
  if (!lab.services.includes('redis')) {
    yield { path: ['services'], why: text('a lock lab requires the "redis" service', '锁需要 "redis"') };
  }
  if (lab.model && lab.services.length > 1) {
    const why = text('a model requires "redis" to be the only service', '使用模型时，服务只能有 "redis"');
    yield { path: ['model'], why };
  }
  yield* duplicates(lab.services, (i) => ['services', i]);
  const ids = lab.clients.map(({ id }) => id);
  yield* duplicates(ids, (i) => ['clients', i, 'id']);
  if (ids.includes('mine')) {
    yield {
      path: ['clients', ids.indexOf('mine'), 'id'],
      why: text('"mine" is reserved for the learner\'s code', '"mine" 留给学习者自己的代码'),
    };
  }
  yield* duplicates(
    lab.scenes.map(({ id }) => id),
    (i) => ['scenes', i, 'id'],
  );
  for (const [i, scene] of lab.scenes.entries()) yield* inScene(lab, scene, ['scenes', i]);
}

function* inScene(lab: LabFile, scene: SceneData, path: JsonPath): Generator<Inconsistency> {
  const ids = lab.clients.map(({ id }) => id);
  if (scene.id === 'exercise') {
    yield {
      path: [...path, 'id'],
      why: text('"exercise" is reserved for the guide\'s exercise section', '"exercise" 是指南里练习一节的名字'),
    };
  }
  for (const id of Object.keys(scene.expect)) yield* among(id, ids, [...path, 'expect', id]);
  for (const id of ids) {
    if (!Object.hasOwn(scene.expect, id)) {
      yield {
        path: [...path, 'expect'],
        why: text(`the expected outcome for "${id}" is missing`, `缺少 "${id}" 的预期结果`),
      };
    }
  }
  yield* duplicates(scene.clients, (i) => [...path, 'clients', i]);
  if (scene.judge.check === 'recovery' && scene.judge.dead !== undefined) {
    yield* among(scene.judge.dead, scene.clients, [...path, 'judge', 'dead']);
  }
  yield* inSteps(lab, scene, scene.play, [...path, 'play'], new Set(), new Set());
}

/**
 * @param started names of the operations that are guaranteed to have started before these steps
 * @param used all operation names used in the scene so far, including those in parallel branches
 */
function* inSteps(
  lab: LabFile,
  scene: SceneData,
  steps: readonly SceneStep[],
  path: JsonPath,
  started: Set<string>,
  used: Set<string>,
): Generator<Inconsistency> {
  for (const [i, step] of steps.entries()) {
    const here = [...path, i];
    if ('together' in step) {
      const branches = step.together.map(() => new Set(started));
      for (const [n, branch] of step.together.entries()) {
        yield* inSteps(lab, scene, branch, [...here, 'together', n], branches[n] ?? started, used);
      }
      for (const name of branches.flatMap((branch) => [...branch])) started.add(name);
    } else if ('client' in step) {
      yield* among(step.client, scene.clients, [...here, 'client']);
      if ('as' in step) {
        if (used.has(step.as)) yield { path: [...here, 'as'], why: named(step.as) };
        used.add(step.as);
        started.add(step.as);
      }
    } else if ('await' in step) {
      if (!started.has(step.await)) yield { path: [...here, 'await'], why: notStarted(step.await) };
    } else if ('asked' in step) {
      if (!started.has(step.asked)) yield { path: [...here, 'asked'], why: notStarted(step.asked) };
    } else if ('owned' in step) {
      if (step.by !== null) yield* among(step.by, scene.clients, [...here, 'by']);
    } else if ('fault' in step) {
      yield* inFault(step.fault, step.target, { lab, scene, path: here, heals: false });
    } else {
      yield* inFault(step.heal, step.target, { lab, scene, path: here, heals: true });
    }
  }
}

interface FaultContext {
  readonly lab: LabFile;
  readonly scene: SceneData;
  readonly path: JsonPath;
  readonly heals: boolean;
}

function* inFault(
  kind: FaultKind,
  target: string,
  { lab, scene, path, heals }: FaultContext,
): Generator<Inconsistency> {
  const links = scene.clients.flatMap((client) => lab.services.map((service) => `${client}>${service}`));
  const services: readonly string[] = lab.services;
  yield* among(target, [...scene.clients, ...services, ...links], [...path, 'target']);
  const what = scene.clients.includes(target) ? 'client' : services.includes(target) ? 'server' : 'link';
  const possible = faultKinds.filter((one) => faults[one][what] && !faults[one][what].needs);
  if (!possible.includes(kind)) {
    const known = possible.join(', ');
    const why = text(
      `the fault "${kind}" cannot be applied to "${target}" (supported faults: ${known})`,
      `不能对 "${target}" 注入 "${kind}"（可用：${known}）`,
    );
    yield { path: [...path, heals ? 'heal' : 'fault'], why };
  } else if (heals && faults[kind][what]?.duration !== 'heals') {
    yield { path: [...path, 'heal'], why: text(`the fault "${kind}" cannot be healed`, `"${kind}" 无法解除`) };
  }
}

function* duplicates(names: readonly string[], pathOf: (i: number) => JsonPath): Generator<Inconsistency> {
  const i = names.findIndex((name, at) => names.indexOf(name) < at);
  if (i !== -1)
    yield { path: pathOf(i), why: text(`"${names[i]}" appears more than once`, `"${names[i]}" 出现了两次`) };
}

function* among(name: string, known: readonly string[], path: JsonPath): Generator<Inconsistency> {
  if (known.includes(name)) return;
  const choices = known.join(', ');
  yield { path, why: text(`"${name}" is not one of ${choices}`, `"${name}" 不在 ${choices} 之中`) };
}

function named(name: string): Text {
  return text(`the operation name "${name}" is already in use`, `"${name}" 之前已经用过`);
}

function notStarted(name: string): Text {
  return text(`no operation named "${name}" is started before this step`, `这一步之前没有开始过 "${name}"`);
}
