import assert from 'node:assert/strict';
import { text } from '../../../../src/common/text/text.ts';
import { randomFrom } from '../../../../src/engine/search/random.ts';
import {
  baseSteps,
  overflowScripts,
  randomScript,
  systematicScripts,
} from '../../../../src/engine/search/workload/generate-scripts.ts';
import type { Script } from '../../../../src/engine/search/workload/script.ts';
import type { Input, Workload } from '../../../../src/engine/search/workload/workload.ts';

const input = (en: string, zh: string): Input<number> => ({ description: text(en, zh), generate: (n) => n });
const workload: Workload = {
  inputs: { ordinary: input('a payment', '一笔付款'), refund: { ...input('a refund', '一笔退款'), dependent: true } },
  separateInputs: { audit: input('an audit', '一次审计') },
  horizon: 0,
  contract: {},
  start: () => assert.fail('This test does not run a workload.'),
};

function scriptFor(id: string, changes: Partial<Workload> = {}, batchSize = 0): Script | undefined {
  return systematicScripts({ ...workload, ...changes }, batchSize).find((script) => script.id === id);
}

describe('generated scripts', () => {
  it('default to one request of each input as the base script', () => {
    assert.deepEqual(baseSteps(workload), [['ordinary'], ['refund']]);
    assert.deepEqual(baseSteps({ ...workload, steps: ['idle'] }), ['idle']);
  });

  it('run each input in lockstep with an ordinary request', () => {
    assert.partialDeepStrictEqual(scriptFor('lockstep-refund'), {
      steps: [['ordinary', 'refund']],
      lockstep: true,
      description: text(
        'The workload is a payment and a refund at the same time.',
        '工作负载是一笔付款和一笔退款同时到达。',
      ),
    });
  });

  it('overflow a batch both with ordinary requests and with each other input, within the capacity', () => {
    const countsFor = (batchSize: number): number[] => {
      const names = overflowScripts(workload, batchSize).flatMap(({ steps }) => steps.flat());
      return ['ordinary', 'refund'].map((name) => names.filter((one) => one === name).length);
    };
    assert.deepEqual([0, 20, 100, 1000].map(countsFor), [
      [12, 2],
      [21, 42],
      [101, 19],
      [119, 1],
    ]);
  });

  it('repeat a request only if the workload allows it', () => {
    assert.equal(scriptFor('lockstep-same'), undefined);
    assert.deepEqual(scriptFor('lockstep-same', { repeatable: true })?.steps, [['ordinary', 'same']]);
  });

  it('send a burst of related requests only if the workload allows repeats', () => {
    assert.equal(scriptFor('burst-refund'), undefined);
    assert.equal(scriptFor('burst-ordinary', { repeatable: true }), undefined);
    assert.deepEqual(scriptFor('burst-refund', { repeatable: true })?.steps, [
      ['ordinary', ...Array(11).fill('refund')],
    ]);
  });

  it('run a separate input once, alone and without faults', () => {
    const audits = systematicScripts(workload, 0).filter(({ steps }) => steps.flat().includes('audit'));
    assert.deepEqual(
      audits.map(({ steps, faultFree }) => [steps, faultFree]),
      [[[['audit']], true]],
    );
  });

  it('send every input before and after an idle period', () => {
    assert.match(String(scriptFor('idle')?.steps), /ordinary,refund,.*idle,refund,ordinary/);
  });

  it("exceed the code's batch size, but not the workload's capacity", () => {
    assert.deepEqual(
      [0, 50, 5000].map((size) => scriptFor('burst', {}, size)?.steps[0]?.length),
      [12, 51, 120],
    );
    assert.deepEqual(
      [120, 9].map((capacity) => scriptFor('sequence', { capacity })?.steps.length),
      [24, 8],
    );
  });

  it('queue a backlog for background processes', () => {
    const script = scriptFor('backlog', { background: ['relay'] }, 50);
    assert.deepEqual([script?.backlog, script?.steps.length], [true, 51]);
  });

  it('depend only on the seed when they are random, and begin with an independent request', () => {
    const generate = (): Script[] => Array.from({ length: 100 }, (_, seed) => randomScript(workload, randomFrom(seed)));
    const scripts = generate();
    assert.deepEqual(generate(), scripts);
    for (const { steps } of scripts) assert.deepEqual(steps[0], ['ordinary']);
    assert.deepEqual(
      new Set(scripts.flatMap(({ steps }) => steps.flat())),
      new Set(['ordinary', 'refund', 'idle', 'redeliver']),
    );
  });
});
