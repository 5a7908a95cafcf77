import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cp, readFile, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { root } from '../../../scripts/setup/project-paths.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { junitCases } from '../../support/junit.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

describe('dlab break --app', function () {
  this.timeout(600_000);
  const folder = scratchFolder();

  const dlab = (...args) =>
    new Promise((resolve) => {
      const options = { cwd: folder.path('.'), env: { ...process.env, LC_ALL: 'C' } };
      execFile(process.execPath, [join(root, 'bin/dlab.mjs'), ...args], options, (error, out, err) =>
        resolve({ code: error?.code ?? 0, out, err }),
      );
    });
  const breakShop = (...args) =>
    dlab('break', '--app', 'shop/buggy.app.json', '--runtime', 'processes', '--junit', 'junit.xml', ...args);
  const statuses = async () => junitCases(await readFile(folder.path('junit.xml'), 'utf8')).map(({ status }) => status);

  async function copyShop() {
    await cp(join(root, 'sample/shop-express'), folder.path('shop'), {
      recursive: true,
      filter: (path) => !/(node_modules|\.distributed-lab)$/.test(path),
    });
    await symlink(join(root, 'node_modules'), folder.path('node_modules'), 'junction');
  }

  itInFullSuite('does not blame an early release if the other request takes no lock', async () => {
    await copyShop();
    const app = JSON.parse(await readFile(folder.path('shop/buggy.app.json'), 'utf8'));
    const { 'two orders': orders, 'flash sale': sale } = app.scenarios;
    app.scenarios = { mixed: { ...orders, together: [sale.together[0], orders.together[1]], faults: ['pause'] } };
    await folder.write('shop/buggy.app.json', JSON.stringify(app));
    const { statements } = JSON.parse((await breakShop('--json')).out);
    assert.deepEqual(statements.map(({ role }) => role).slice(0, 2), ['check', 'missed']);
  });

  it("finds the Express sample's bugs from its parent folder, and replays them until they are fixed", async () => {
    await copyShop();
    const search = await breakShop('--json', '--html', 'finding.html');
    assert.equal(search.code, 1, search.err);
    assert.equal(search.err, '');
    assert.deepEqual(await statuses(), ['failure', 'failure', 'failure']);
    const [lostUpdate, earlyUnlock] = search.out
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    assert.deepEqual(lostUpdate.rows.values, [['book', '9', '2']]);
    assert.match((await readFile(lostUpdate.line.file, 'utf8')).split('\n')[lostUpdate.line.line - 1], /SELECT stock/);
    assert.match(lostUpdate.test, /shop.\.distributed-lab.app-tests/);
    assert.equal(earlyUnlock.lesson.scene, 'unlock-before-commit');
    assert.deepEqual(earlyUnlock.warnings.map(({ name }) => name).sort(), ['lost-update', 'released-before-commit']);

    const page = await dlab('check', 'finding.html');
    assert.equal(page.code, 1);
    assert.match(page.out, /"stock matches orders" was violated/);

    const replay = await breakShop('--test', lostUpdate.test, '--locale', 'zh-cn');
    assert.equal(replay.code, 1, replay.err);
    assert.match(replay.out, /违反了不变量.*book \| 9 +\| 2.*锁与数据库事务/s);

    await cp(folder.path('shop/fixed.mjs'), folder.path('shop/buggy.mjs'));
    const fixed = await breakShop('--replay');
    assert.equal(fixed.code, 0, fixed.out + fixed.err);
    assert.deepEqual(await statuses(), ['passed', 'passed', 'passed']);
  });

  it('reports every scenario before any crash, and keeps those results as partial after Ctrl+C @posix', async () => {
    await copyShop();
    const args = ['break', '--app', 'shop/fixed.app.json', '--runtime', 'processes', '--junit', 'junit.xml'];
    const options = { cwd: folder.path('.'), env: { ...process.env, LC_ALL: 'C' } };
    const child = spawn(process.execPath, [join(root, 'bin/dlab.mjs'), ...args], options);
    let [out, err] = ['', ''];
    child.stdout.setEncoding('utf8').on('data', (chunk) => {
      out += chunk;
    });
    child.stderr.setEncoding('utf8').on('data', (chunk) => {
      err += chunk;
      if (!child.killed && err.match(/Crashes have not been tested yet/g)?.length === 3) child.kill('SIGINT');
    });
    assert.deepEqual(await once(child, 'close'), [130, null], out);
    assert.deepEqual(out.match(/^\S/gm), ['?', '?', '?', '0']);
    assert.match(out, /\n\n( {2}\? Undecided .*\n){3}0 failed, 3 undecided, 0 passed\n$/);
    assert.equal(out.match(/Partial result: canceled after \d+ runs.*Not fully tested: crashes/g).length, 3, out);
    assert.deepEqual(await statuses(), ['error', 'error', 'error', 'error']);
  });

  itInFullSuite('ends promptly after Ctrl+C in the search of a long request @posix', async () => {
    const rows = Array.from({ length: 3000 }, (_, i) => `INSERT INTO line VALUES (${i})`);
    const file = {
      start: [process.execPath, join(root, 'test/fixtures/app/scripted.mjs')],
      servers: ['postgres'],
      prepare: [{ sql: 'schema.sql' }],
      scenarios: {
        batch: {
          together: [{ send: 'POST /', json: ['BEGIN', ...rows, 'COMMIT'] }],
          noRows: { few: 'SELECT count(*) FROM line HAVING count(*) > 10' },
        },
      },
      requestTimeout: '2min',
    };
    await folder.write('schema.sql', 'CREATE TABLE line (item integer);');
    await folder.write('batch.app.json', JSON.stringify(file));
    const args = ['break', '--app', 'batch.app.json', '--runtime', 'processes', '--locale', 'en'];
    const child = spawn(process.execPath, [join(root, 'bin/dlab.mjs'), ...args], { cwd: folder.path('.') });
    let [output, planned, interruptedAt] = ['', 0, 0];
    child.stdout.resume();
    child.stderr.setEncoding('utf8').on('data', (chunk) => {
      output += chunk;
      planned = Number(/batch: 1 of (\d+)/.exec(output)?.[1]);
      if (planned && !child.killed && child.kill('SIGINT')) interruptedAt = performance.now();
    });
    assert.deepEqual(await once(child, 'close'), [130, null], output);
    assert.ok(planned < 100, `${planned} runs were planned.`);
    // With a quadratic report, this takes minutes.
    assert.ok(performance.now() - interruptedAt < 20_000);
  });

  itInFullSuite('keeps the order of the scenarios in JSON lines, although a later one finishes first', async () => {
    await copyShop();
    const file = JSON.parse(await readFile(folder.path('shop/fixed.app.json'), 'utf8'));
    file.scenarios['flash sale'].faults = ['drop-reply'];
    await folder.write('shop/buggy.app.json', JSON.stringify(file));
    const { code, out, err } = await breakShop('--json', '--strict');
    assert.equal(code, 0, err);
    assert.deepEqual(
      out.match(/.+/g).map((line) => JSON.parse(line).scenario),
      Object.keys(file.scenarios),
    );
  });

  itInFullSuite('scaffolds a file, and rejects wrong input before it starts anything', async () => {
    const { file, created } = JSON.parse((await dlab('init', '--json')).out);
    assert.ok(created);
    await folder.write('wrong.json', '{\n  "start": 1\n}');
    for (const [args, message] of [
      [['none.json'], /none\.json does not exist.*dlab init/s],
      [['wrong.json'], /wrong\.json:2:12: "start" must be/],
      [[file, '--scenario', 'none'], /Unknown scenario/],
      [[file, '--replay'], /no matching regression test/],
      [[file, '--client', 'mine'], /--client or --app, not both/],
    ]) {
      const { code, err } = await dlab('break', '--app', ...args);
      assert.equal(code, 2);
      assert.match(err, message);
    }
  });
});
