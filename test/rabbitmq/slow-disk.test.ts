/** A quorum queue delivers a message only after it has written it to disk, which a run must wait for. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { withAppSession } from '../../src/break-my-service/session/session.ts';
import { releaseAll } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { scratchFolder } from '../support/scratch-folder.ts';
import { limits, messageOptions, scenario } from './support.ts';

/** Erlang sets EMU, so that only the broker is slow. */
const slowSync = (marker) => `
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdlib.h>
#include <unistd.h>
int fdatasync(int file) {
  if (getenv("EMU") && !access(${JSON.stringify(marker)}, F_OK)) usleep(600000);
  return ((int (*)(int))dlsym(RTLD_NEXT, "fdatasync"))(file);
}`;

describe('a quorum queue on a slow disk @posix', () => {
  const folder = scratchFolder();
  after(releaseAll);
  afterEach(() => void delete process.env.LD_PRELOAD);

  it('does not hide what its last delivery does', () => {
    const [library, marker] = [folder.path('slow.so'), folder.path('slow')];
    execFileSync('gcc', ['-shared', '-fPIC', '-o', library, '-x', 'c', '-', '-ldl'], { input: slowSync(marker) });
    process.env.LD_PRELOAD = library;
    const untouched = { noRows: { untouched: 'SELECT taken FROM stock WHERE taken > 0' } };
    const config = { scenarios: { one: scenario('persist/limited', untouched, 'drop-reply') }, env: { LIMIT: 1 } };
    return withAppSession(messageOptions(folder.path('.'), config), async (session) => {
      writeFileSync(marker, '');
      const { search } = await session.search('one', limits).finally(() => rmSync(marker));
      assert.deepEqual([search.verdict?.finding.invariant, search.faults], ['untouched', []]);
    });
  });
});
