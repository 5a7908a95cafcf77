import assert from 'node:assert/strict';
import type { History } from '../../../src/common/protocol/history.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import { sequenceOf } from '../../../webview/sequence/model/sequence.ts';
import type { Sequence, SequenceRow } from '../../../webview/sequence/model/sequence-types.ts';
import { keyRows } from '../../../webview/sequence/visible-rows.ts';
import { AppHistory, earlyUnlock, sqlResult } from '../../support/histories/app-history.ts';

const diagramOf = ({ header, events }: History): Sequence => sequenceOf(new RunModel(header, events));
const textOf = ({ from, label, reply, count }: SequenceRow): string =>
  `${from}: ${label.en}${count > 1 ? ` ×${count}` : ''}${reply ? ` → ${reply.en}` : ''}`;
const linesOf = (run: AppHistory): string[] => diagramOf(run.finish()).rows.map(textOf);

describe("the sequence diagram of a user's service", () => {
  it('keeps the lock, the contended row and the commits of two long requests', () => {
    const options = { width: 700, language: 'en', measure: (label: string) => label.length * 6 } as const;
    const rows = keyRows(diagramOf(earlyUnlock()), 680, options).map(textOf);
    assert.equal(rows.filter((row) => row.includes('audit')).length, 4);
    const start = (process: string): string[] => [
      `${process}: POST /orders {"customer":"ann"}`,
      `${process}: SET lock:book token-${process} PX 5000 NX → OK`,
      `${process}: SELECT stock FROM product WHERE id = 'book' → stock = 10`,
      `${process}: UPDATE product SET stock = 9 WHERE id = 'book' → 1 row`,
      `${process}: DEL lock:book → 1`,
    ];
    const end = (process: string): string[] => [
      `${process}: COMMIT`,
      `${process}: POST /orders → 201 {"customer":"ann"}`,
    ];
    assert.deepEqual(
      rows.filter((row) => !/audit|BEGIN/.test(row)),
      [...start('A'), 'A: paused for 367 ms before COMMIT', ...start('B'), ...end('B'), 'A: resumes', ...end('A')],
    );
  });

  it('counts idle polls, and draws no check results', () => {
    const { header, events } = earlyUnlock();
    const model = new RunModel(header, events);
    const polls = sequenceOf(model).rows.filter(({ from }) => from === 'worker');
    assert.deepEqual(
      polls.map(({ count, priority }) => [count, priority]),
      Array(3).fill([88, 0]),
    );
    assert.deepEqual(
      model.services.flatMap(({ keys }) => keys),
      [],
    );
  });

  for (const [operation, args, reply, isShown] of [
    ['redis.zremrangebyscore', ['due', 0, 9], 2, true],
    ['redis.setrange', ['seats', 3, 'x'], 8, true],
    ['redis.zcount', ['due', 0, 9], 2, false],
    ['postgres.query', ['CALL expire_orders()'], sqlResult([]), true],
    ['postgres.query', ['SELECT * FROM claim_job()'], sqlResult([{ id: 1 }]), true],
    ['postgres.query', ['SELECT * FROM claim_job()'], sqlResult([]), false],
  ] as const) {
    it(`${isShown ? 'shows' : 'hides'} a worker's ${operation} ${args[0]} that returns ${JSON.stringify(reply)}`, () => {
      const run = new AppHistory();
      run.command(run.begin('worker', 'background'), operation, args, reply);
      const [row] = diagramOf(run.finish()).rows;
      assert.equal(row.priority > 0, isShown);
    });
  }

  it('shows the poll that finds work, with its write and its commit', () => {
    const run = new AppHistory();
    const worker = run.begin('worker', 'background');
    for (const jobs of [[], [], [{ id: 7 }], []]) {
      run.sql(worker, ['SELECT id FROM job'], sqlResult(jobs));
      if (jobs.length > 0) run.sql(worker, ['DELETE FROM job'], sqlResult([], 1));
      run.sql(worker, ['COMMIT']);
    }
    assert.deepEqual(
      diagramOf(run.finish())
        .rows.filter(({ priority }) => priority > 0)
        .map(textOf),
      ['worker: SELECT id FROM job → id = 7', 'worker: DELETE FROM job → 1 row', 'worker: COMMIT'],
    );
  });

  it('draws the result of a blocked query after the commit that it waited for', () => {
    const run = new AppHistory();
    const [a, b] = [run.begin('A', 'POST /a'), run.begin('B', 'POST /b')];
    const blocked = run.send(b, 'postgres.query', ['SELECT n FROM t FOR UPDATE']);
    run.sql(a, ['COMMIT']);
    run.end(blocked, sqlResult([{ n: 9 }]));
    run.end(a, undefined, 'info');
    assert.deepEqual(linesOf(run).slice(2), [
      'B: SELECT n FROM t FOR UPDATE',
      'A: COMMIT',
      'postgres: n = 9',
      'A: POST /a → no response',
    ]);
  });

  it('counts refused lock attempts, but never a repeated write', () => {
    const run = new AppHistory();
    const request = run.begin('A', 'POST /a');
    for (const reply of [null, null, 'OK']) run.command(request, 'redis.set', ['k', 'v', 'NX'], reply);
    for (let i = 0; i < 2; i++) run.sql(request, ['INSERT INTO t VALUES (1)'], sqlResult([], 1));
    assert.deepEqual(linesOf(run).slice(1), [
      'A: SET k v NX ×2 → already exists',
      'A: SET k v NX → OK',
      ...Array(2).fill('A: INSERT INTO t VALUES (1) → 1 row'),
    ]);
  });

  it('abbreviates generated SQL, scripts and tokens', () => {
    const run = new AppHistory();
    const request = run.begin('A', 'POST /a');
    const token = '0f8fad5b-d9cb-469f-a165-70867728950e';
    const columns = ['id', 'title', 'description', 'created', 'stock'].map((name) => `"p"."${name}"`).join(', ');
    const truncated = '{"id":1,"title":"a","description":"b","stock":3,"created":"20…';
    run.sql(request, [`/* orm */ SELECT ${columns} FROM "public"."p" WHERE "p"."id" = $1 FOR UPDATE`, '1'], {
      rowCount: 1,
      rows: [truncated],
    });
    run.command(
      request,
      'mariadb.query',
      ["UPDATE `p` SET `stock` = ? WHERE url = 'a.b?' AND x = ?", 2, '$&'],
      sqlResult([]),
    );
    run.command(
      request,
      'redis.eval',
      ["if redis.call('get', KEYS[1]) then redis.call('del', KEYS[1]) end", 1, 'k', token],
      0,
    );
    run.command(request, 'zookeeper.create', ['/lock/n-', '', 'ephemeral'], '/lock/n-01');
    run.command(request, 'zookeeper.delete', ['/lock/n-01'], null);
    assert.deepEqual(linesOf(run).slice(1), [
      'A: SELECT … FROM p WHERE id = 1 FOR UPDATE → stock = 3, …',
      "A: UPDATE p SET stock = 2 WHERE url = 'a.b?' AND x = '$&' → 0 rows",
      'A: EVAL (GET, DEL) k 0f8f…0e → 0',
      'A: CREATE /lock/n- ephemeral → /lock/n-01',
      'A: DELETE /lock/n-01',
    ]);
  });
});
