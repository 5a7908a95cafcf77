/**
 * Compiles `lab.json` into a runnable lab. Scene steps are interpreted as data. The only workspace files that run as
 * code are the lab's clients.
 */
import { join } from 'node:path';
import { clients } from '../../engine/processes/process-spec.ts';
import type { Operation } from '../../engine/stage/operation.ts';
import type { Stage } from '../../engine/stage/stage.ts';
import type { Lab, Scene } from '../lab.ts';
import { lockSearch } from '../workloads/locks/lock-search.ts';
import { checkerOf } from './checkers.ts';
import type { LabFile, SceneData, SceneStep } from './schema.ts';

/** @param folder absolute path of the lab's folder. File paths in the lab definition are relative to this folder. */
export function compileLab(id: string, folder: string, lab: LabFile): Lab {
  return {
    id,
    folder,
    track: lab.track,
    services: lab.services.map((kind) => ({ id: kind, kind })),
    clients: lab.clients.map((client) => ({ ...client, file: join(folder, client.file) })),
    exercise: { file: join(folder, lab.exercise.file), solution: join(folder, lab.exercise.solution) },
    scenes: lab.scenes.map((scene) => compileScene(scene, lab)),
    ...searchOf(lab),
  };
}

/**
 * Enables the built-in fault search if the lab implements a lock on a single Redis server. The invariants for that kind
 * of lab are known in advance.
 */
function searchOf({ role, services, key, model }: LabFile): Pick<Lab, 'search'> {
  if (role !== 'lock' || services.join() !== 'redis') return {};
  return { search: lockSearch({ key, services, survivesRestart: true, promises: [], ...model }) };
}

function compileScene(scene: SceneData, lab: LabFile): Scene {
  return {
    id: scene.id,
    processes: clients(lab.role, ...scene.clients),
    watch: [...new Set([lab.key, ...keysOf(scene.play), ...(scene.judge.key === undefined ? [] : [scene.judge.key])])],
    expect: scene.expect,
    run: (stage) => runSteps(scene.play, { stage, lab, operations: new Map() }),
    check: checkerOf(scene.judge, lab.key),
  };
}

interface StepContext {
  readonly stage: Stage;
  readonly lab: LabFile;
  /** Started operations, by name. */
  readonly operations: Map<string, Operation>;
}

async function runSteps(steps: readonly SceneStep[], context: StepContext): Promise<void> {
  for (const step of steps) await runStep(step, context);
}

async function runStep(step: SceneStep, context: StepContext): Promise<void> {
  const { stage, operations } = context;
  if ('do' in step) await invoke(step, step.do, context).ok();
  else if ('start' in step) operations.set(step.as, invoke(step, step.start, context));
  else if ('await' in step) await operations.get(step.await)?.ok();
  else if ('asked' in step) await operations.get(step.asked)?.asked();
  else if ('fault' in step) await stage.fault(step.fault, step.target);
  else if ('heal' in step) await stage.heal(step.heal, step.target);
  else if ('owned' in step) await stage.owned(step.owned, step.by);
  else await Promise.all(step.together.map((branch) => runSteps(branch, context)));
}

interface OperationRequest {
  readonly client: string;
  readonly key?: string | undefined;
  readonly ttl?: number | undefined;
  readonly ms?: number | undefined;
}

function invoke({ client, key, ttl, ms }: OperationRequest, operation: string, { stage, lab }: StepContext): Operation {
  const values: Readonly<Record<string, number>> = { acquire: ttl ?? lab.ttl, work: ms ?? lab.work };
  return stage.client(client).invoke(operation, key ?? lab.key, values[operation]);
}

function keysOf(steps: readonly SceneStep[]): string[] {
  return steps.flatMap((step) => {
    if ('together' in step) return step.together.flatMap(keysOf);
    if ('owned' in step) return [step.owned];
    return 'client' in step && step.key !== undefined ? [step.key] : [];
  });
}
