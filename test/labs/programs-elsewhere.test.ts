/** Programs in labs of ZooKeeper, of a database and of several services: the exercises in Python, as given and mended. */
import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { labs } from '../../src/labs/index.ts';
import { labsFolder } from '../../src/paths.ts';
import { mine } from '../../src/protocol/catalogue.ts';
import { testLaboratory } from '../support/laboratory.ts';

const never = new AbortController().signal;

const cases = [
  {
    lab: 'zk-sequential-lock',
    scene: 'middle-waiter',
    breaks: /A and D both held/,
    wrong: '        gone.wait()',
    right: `        gone.wait()
    while f"{key}/{min(zookeeper.get_children(key))}" != mine:
        time.sleep(0.05)`,
  },
  {
    lab: 'idempotency',
    scene: 'lost-answer',
    breaks: /charged twice/,
    wrong: '        return charge(session, payment)',
    right: `        key = payment["key"]
        if session.execute("INSERT INTO idempotency_key VALUES (%s, '') ON CONFLICT DO NOTHING", [key]).rowcount:
            session.execute("UPDATE idempotency_key SET answer = %s WHERE key = %s", [json.dumps(charge(session, payment)), key])
        return session.execute("SELECT answer FROM idempotency_key WHERE key = %s", [key]).fetchone()[0]`,
  },
  {
    lab: 'saga',
    scene: 'late-refusal',
    breaks: /half done/,
    wrong: '!= "done":',
    right: `!= "done":
            call("account-service", "refund", request)
            call("order-service", "reject", request)`,
  },
];

describe('an exercise in Python', function () {
  this.timeout(180_000);
  const { PATH = '' } = process.env;
  let folder: string;

  before(async () => {
    // Where Debian has its Python, to which its packages belong.
    process.env.PATH = `/usr/bin:${PATH}`;
    folder = await mkdtemp(join(tmpdir(), 'dlab-python-'));
  });
  after(async () => {
    process.env.PATH = PATH;
    await rm(folder, { recursive: true });
  });

  for (const { lab, scene, breaks, wrong, right } of cases) {
    it(`of ${lab} breaks as it is given, and holds when it is mended`, async () => {
      const [given, mended] = [join(labsFolder, lab, 'exercise.py'), join(folder, `${lab}.py`)];
      await writeFile(mended, (await readFile(given, 'utf8')).replace(wrong, right));
      const laboratory = await testLaboratory(labs, { runtime: 'processes', historyFolder: folder });
      try {
        await laboratory.open(lab, never, () => {});
        const broken = await laboratory.runAside({ scene, client: mine, mine: given }, never);
        assert.match(broken.verdict.sentence.en, breaks);
        const { verdict } = await laboratory.runAside({ scene, client: mine, mine: mended }, never);
        assert.equal(verdict.outcome, 'holds', `${verdict.sentence.en} ${verdict.cause?.en}`);
      } finally {
        await laboratory.close();
      }
    });
  }
});
