/** Runs Break My Service on published packages, before and after the release that fixed a known bug. */
import assert from 'node:assert/strict';
import { cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { AppTest } from '../../src/common/protocol/app/cases.ts';
import { scratchFolder } from '../support/scratch-folder.ts';
import {
  assertFindings,
  assertPasses,
  breakService,
  type ExpectedFinding,
  type SearchOutput,
  type Service,
  testTimeout,
} from './support/break-service.ts';
import { fromGoProxy, fromMaven, fromNpm, fromPyPI, type Installer } from './support/install-package.ts';

interface PublicBug extends ExpectedFinding {
  /** The name of the wrapper's folder. */
  readonly name: string;
  readonly install: Installer;
  readonly buggy: string;
  readonly fixed: string;
  /** Further assertions on the finding. */
  readonly check?: (service: Service, finding: SearchOutput) => Promise<void>;
  /** The warnings that the fixed version may have. */
  readonly allowedWarnings?: readonly string[];
}

/** The search stops at a dropped reply, which it tries first. The reported bug is a crash at the same command. */
async function assertCrashLosesJob(service: Service, { test, output }: SearchOutput): Promise<void> {
  assert.ok(test);
  const saved: AppTest = JSON.parse(await readFile(test, 'utf8'));
  await writeFile(test, JSON.stringify({ ...saved, faults: saved.faults.map((one) => ({ ...one, fault: 'crash' })) }));
  const [replay] = await breakService<Pick<SearchOutput, 'output'>>(service, ['--test', test], 1);
  for (const message of [output, replay?.output]) assert.match(message ?? '', /^Job \S+ is in no queue or registry/);
}

const bugs: readonly PublicBug[] = [
  {
    // https://github.com/better-auth/better-auth/pull/9572
    name: 'better-auth',
    install: fromNpm('better-auth', ['pg@8.23.1']),
    buggy: '1.6.10',
    fixed: '1.6.11',
    invariant: 'a link signs in once',
    faults: /^pause after SELECT FROM verification$/,
  },
  {
    // https://github.com/django-oscar/django-oscar/pull/4594
    name: 'django-oscar',
    install: fromPyPI('django-oscar'),
    buggy: '4.1',
    fixed: '4.2',
    invariant: '5xx',
    faults: /^pause after UPDATE partner_stockrecord$/,
    warning: 'deadlock',
  },
  {
    // https://github.com/spring-projects/spring-integration/issues/8699
    name: 'spring-integration-redis',
    install: fromMaven,
    buggy: '6.1.2',
    fixed: '6.1.3',
    invariant: 'released-by-non-owner',
    // The second request can pause anywhere while it holds the lock. The seed decides which point is tried first.
    faults: /^skip-time after GET locks:report, pause after (EVAL locks:report|INCR reports|GET locks:report)$/,
  },
  {
    // https://github.com/rq/rq/pull/1911
    name: 'rq',
    install: fromPyPI('rq'),
    buggy: '1.14.1',
    fixed: '1.15.0',
    invariant: 'no accepted job is lost',
    faults: /^drop-reply after BLPOP rq:queue:default$/,
    check: assertCrashLosesJob,
    // A worker can exit when its connection breaks. RQ relies on a process manager to restart it.
    allowedWarnings: ['process-exited'],
  },
  {
    // https://github.com/go-sql-driver/mysql/issues/582
    name: 'go-sql-driver-mysql',
    install: fromGoProxy('github.com/go-sql-driver/mysql'),
    buggy: '1.3.0',
    fixed: '1.4.0',
    invariant: 'nobody pays twice',
    faults: /^drop-reply after INSERT INTO payment$/,
  },
];

for (const bug of bugs) {
  describe(`the public bug in ${bug.name}`, function () {
    this.timeout(testTimeout);
    const scratch = scratchFolder();

    async function serviceWith(version: string): Promise<Service> {
      const folder = scratch.path(bug.name);
      await cp(join(import.meta.dirname, '../fixtures/public-bugs', bug.name), folder, { recursive: true });
      return { folder, file: 'app.json', env: await bug.install(folder, version) };
    }

    it(`is found in ${bug.buggy}`, async () => {
      const service = await serviceWith(bug.buggy);
      for (const finding of await assertFindings(service, [bug])) await bug.check?.(service, finding);
    });

    it(`is not found by a complete search of ${bug.fixed}`, async () => {
      await assertPasses(await serviceWith(bug.fixed), bug.allowedWarnings);
    });
  });
}
