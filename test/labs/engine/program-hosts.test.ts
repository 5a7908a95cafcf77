/** Searches Java and Python solutions that leak state, and checks that none of it reaches a later run. */
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { labsFolder } from '../../../src/common/platform/package-paths.ts';
import { redisLock } from '../../../src/labs/redis-lock/lab.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { testLabSession } from '../../support/labs/lab-session.ts';
import { treeOf } from '../../support/processes.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';
import { narrowSearch, onlyAt } from '../../support/search/narrow-search.ts';
import { runSearch } from '../../support/search/search-runs.ts';

const never = new AbortController().signal;

/** Adds statements to the Java solution's `main`. They can call `note`, and use the static fields in `fields`. */
const java = (statements: string, fields = '') => ({
  extension: '.java',
  edit: (solution: string, log: string) =>
    solution.replace(
      'public static void main(String[] args) {',
      `static final String ID = UUID.randomUUID().toString();
      static final String RUN = "run" + new java.io.File(System.getenv("DISTRIBUTED_LAB_SOURCE_LINES")).getParent().hashCode();
      ${fields}
      static void note(String what) {
          try (var log = new java.io.FileWriter(${JSON.stringify(log)}, true)) {
              log.write(what + " " + ProcessHandle.current().pid() + " " + ID + "\\n");
          } catch (java.io.IOException error) {
              throw new IllegalStateException(error);
          }
      }
      public static void main(String[] args) {
          note("start");
          ${statements}`,
    ),
});

const ticker = (onInterrupt: string) => `new Thread(() -> {
    while (true) {
        note("tick");
        try { Thread.sleep(20); } catch (InterruptedException interrupted) { ${onInterrupt} }
    }
}).start();`;
const executor = 'java.util.concurrent.Executors.newScheduledThreadPool(1)';
const every20Ms = 'scheduleAtFixedRate(() -> note("tick"), 0, 20, java.util.concurrent.TimeUnit.MILLISECONDS);';

describe('a program in a search', function () {
  this.timeout(180_000);
  const scratch = scratchFolder();

  /**
   * Each line of the log names an event, the process that may be reused, and one start of the program.
   * @returns the largest number of programs that one process started
   */
  async function search({ extension, edit }: ReturnType<typeof java>): Promise<number> {
    const [file, log] = [scratch.path(`leaky${extension}`), scratch.path('log.txt')];
    await writeFile(log, '');
    await writeFile(file, edit(await readFile(join(labsFolder, redisLock.id, `solution${extension}`), 'utf8'), log));
    const lab = onlyAt(narrowSearch(redisLock, 'dies', 'stands-still'), { process: 'A' });
    const session = await testLabSession([lab], { runtime: 'processes', historyFolder: scratch.path('histories') });
    try {
      await session.open(lab.id, never, () => {});
      const limits = { seconds: 3600, seed: 1, extent: 'brief' } as const;
      const code = { id: 'leaky', kind: 'right', file } as const;
      const { result, lines } = await runSearch({ session, signal: never }, lab, code, limits);
      assert.ok(!result.found && !result.unconfirmed, lines.join('\n'));
      assert.deepEqual(
        treeOf(process.pid).filter(({ command }) => /ProgramHost|fork_server/.test(command)),
        [],
      );
    } finally {
      await session.close();
    }
    const starts = new Map<string, string[]>();
    for (const line of (await readFile(log, 'utf8')).trim().split('\n')) {
      const [event, pid, id] = line.split(' ');
      if (event === 'start') starts.set(pid, [...(starts.get(pid) ?? []), id]);
      else assert.equal(id, starts.get(pid)?.at(-1), 'A thread or timer outlived its run.');
    }
    return Math.max(...[...starts.values()].map((ids) => ids.length));
  }

  it("reuses a JVM without the previous run's static state, threads, timers or connections", async () => {
    const fields = `static int starts;
      static final java.util.Timer timer = new java.util.Timer();
      static final java.util.concurrent.ScheduledExecutorService executor = ${executor};`;
    const leaks = `if (starts++ > 0) throw new IllegalStateException("Static state outlived its run.");
      var leaked = new redis.clients.jedis.Jedis(java.net.URI.create(System.getenv("REDIS_URL")));
      leaked.clientSetname(RUN);
      if (leaked.clientList().replace(RUN, "").contains("name=run")) throw new IllegalStateException("A connection outlived its run.");
      timer.schedule(new java.util.TimerTask() { public void run() { note("tick"); } }, 0, 20);
      executor.${every20Ms}
      ${ticker('return;')}`;
    assert.ok((await search(java(leaks, fields))) > 1);
  });

  for (const [leak, statements] of Object.entries({
    'a thread that ignores interrupts': ticker(''),
    'an executor that no static field holds': `${executor}.${every20Ms}`,
    "a task on the JDK's shared timer": `java.util.concurrent.CompletableFuture.runAsync(() -> note("tick"),
      java.util.concurrent.CompletableFuture.delayedExecutor(3, java.util.concurrent.TimeUnit.SECONDS));`,
    'a system property': 'if (System.setProperty("leaked", "") != null) throw new IllegalStateException("Leaked.");',
  }))
    itInFullSuite(`gets a new JVM for every run if it leaves ${leak}`, async () => {
      assert.equal(await search(java(statements)), 1);
    });

  itInFullSuite("forks Python without the previous run's state, threads, timers or connections", async () => {
    const edit = (solution: string, log: string) =>
      solution.replace(
        'serve(acquire, release)',
        `import os, threading
ID = uuid.UUID(int=random.getrandbits(128)).hex
RUN = "run" + os.path.basename(os.path.dirname(os.environ["DISTRIBUTED_LAB_SOURCE_LINES"]))
def note(what):
    with open(${JSON.stringify(log)}, "a") as log:
        log.write(f"{what} {os.getppid()} {ID}\\n")
assert ID not in open(${JSON.stringify(log)}).read(), "Two runs had the same random numbers."
note("start")
assert not hasattr(redis, "leaked") and "LEAKED" not in os.environ, "State outlived its run."
redis.leaked = os.environ["LEAKED"] = "yes"
leaked = connect_redis("REDIS")
leaked.client_setname(RUN)
assert all(one["name"] == RUN for one in leaked.client_list() if one["name"].startswith("run")), "A connection leaked."
def tick():
    note("tick")
    threading.Timer(0.02, tick).start()
tick()
serve(acquire, release)`,
      );
    assert.ok((await search({ extension: '.py', edit })) > 1);
  });
});
