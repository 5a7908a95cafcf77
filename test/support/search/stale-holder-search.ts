/**
 * A fault search for the `redis-lock` lab that freezes the lock holder after a GET. The lab's regular workload depends
 * on timing: a third client must arrive during the few hundred milliseconds in which the second client is working. The
 * workload in this file waits for events instead, so it is reliable even on a busy machine.
 */
import assert from 'node:assert/strict';
import type { Lab } from '../../../src/course/lab.ts';
import type { InjectionPoint } from '../../../src/engine/search/injection-points.ts';
import type { Workload } from '../../../src/engine/search/workload/workload.ts';
import type { Stage } from '../../../src/engine/stage/stage.ts';
import { redisLock } from '../../../src/labs/redis-lock/lab.ts';
import { narrowSearch } from './narrow-search.ts';

const shortLease = 4000;
const longLease = 60_000;

/** Resolves with the response to a process's next SET. */
function nextSet(stage: Stage, process: string): Promise<unknown> {
  return new Promise((resolve) => {
    stage.signal.addEventListener('abort', resolve, { once: true });
    stage.listen((event) => {
      if (event.type === 'ok' && event.process === process && event.operation === 'redis.set') resolve(event.value);
    });
  });
}

/**
 * Returns a lab in which client A acquires the lock and client B takes it over. After A calls release, client C tries
 * to acquire the lock while B still holds it.
 */
export function staleHolderSearch({ renews }: { readonly renews: boolean }): Lab {
  const { search } = narrowSearch(redisLock, 'stands-still');
  assert.ok(search?.faultCases);
  const [key = ''] = search.watch;
  const each = search.faultCases.each.map((faultCase) => ({
    ...faultCase,
    until: { ...faultCase.until, most: longLease },
    appliesAt: ({ command }: InjectionPoint) => command === 'GET',
  }));
  const run = async (stage: Stage): Promise<void> => {
    const acquire = (name: string, lease: number) => stage.client(name).invoke('acquire', key, lease).done;
    const release = (name: string) => stage.client(name).invoke('release', key).done;
    await acquire('A', shortLease);
    const renewal = renews ? nextSet(stage, 'A') : Promise.resolve();
    await Promise.all([acquire('B', longLease), renewal.then(() => release('A'))]);
    const [firstAttempt, acquired] = [nextSet(stage, 'C'), acquire('C', longLease)];
    if ((await firstAttempt) === 'OK') await acquired;
    await Promise.all([release('B'), acquired]);
    await release('C');
  };
  assert.ok(search.workload);
  const workload: Workload = {
    ...search.workload,
    steps: [['ordinary']],
    start({ stage }) {
      let running: Promise<void> | undefined;
      return { send: () => (running ??= run(stage)) };
    },
  };
  const { partitions: _, ...rest } = search;
  return {
    ...redisLock,
    search: { ...rest, workload, generateScripts: false, faultCases: { visited: [{ process: 'A' }], each } },
  };
}
