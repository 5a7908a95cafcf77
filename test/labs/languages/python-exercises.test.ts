/**
 * Tests the Python exercises in three labs: a ZooKeeper lab, a database lab and a multi-service lab. Each exercise is
 * run before and after its bug is fixed.
 */

import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mine } from '../../../src/common/protocol/client-ids.ts';
import { labs } from '../../../src/labs/index.ts';
import { quickSubset } from '../../support/full-suite.ts';
import { testLabSession } from '../../support/labs/lab-session.ts';
import { withDebiansPython, writeStarter } from '../../support/labs/starters.ts';

const never = new AbortController().signal;

const cases = [
  {
    lab: 'zk-sequential-lock',
    scene: 'middle-waiter',
    breaks: /A and D both held/,
    wrong: '    return {"token": mine}',
    right: `    while f"{key}/{min(zookeeper.get_children(key))}" != mine:
        time.sleep(0.05)`,
  },
  {
    lab: 'idempotency',
    scene: 'lost-answer',
    breaks: /charged twice/,
    wrong: '        return charge(session, payment)',
    right: `        import json
        key = payment["key"]
        if session.execute("INSERT INTO idempotency_key VALUES (%s, '') ON CONFLICT DO NOTHING", [key]).rowcount:
            session.execute("UPDATE idempotency_key SET answer = %s WHERE key = %s", [json.dumps(charge(session, payment)), key])
        return session.execute("SELECT answer FROM idempotency_key WHERE key = %s", [key]).fetchone()["answer"]`,
  },
  {
    lab: 'saga',
    scene: 'late-refusal',
    breaks: /only partially committed/,
    wrong: '!= "done":',
    right: `!= "done":
            call("account-service", "refund", order)
            call("order-service", "reject", order)`,
  },
];

describe('a Python exercise', function () {
  this.timeout(180_000);
  withDebiansPython();
  let folder: string;

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'dlab-python-'));
  });
  after(async () => {
    await rm(folder, { recursive: true });
  });

  for (const { lab, scene, breaks, wrong, right } of quickSubset(cases)) {
    it(`${lab}: fails initially and passes when fixed`, async () => {
      const [given, fixed] = [writeStarter(folder, lab, '.py'), writeStarter(folder, lab, '.py')];
      await writeFile(fixed, (await readFile(given, 'utf8')).replace(wrong, right));
      const session = await testLabSession(labs, { runtime: 'processes', historyFolder: folder });
      try {
        await session.open(lab, never, () => {});
        const broken = await session.runInBackground({ scene, client: mine, mine: given }, never);
        assert.match(broken.verdict.sentence.en, breaks);
        const { verdict } = await session.runInBackground({ scene, client: mine, mine: fixed }, never);
        assert.equal(verdict.outcome, 'holds', `${verdict.sentence.en} ${verdict.cause?.en}`);
      } finally {
        await session.close();
      }
    });
  }
});
