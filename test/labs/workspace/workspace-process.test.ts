import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { labProcessEntry } from '../../../src/common/platform/package-paths.ts';
import type { HumanError } from '../../../src/common/text/errors.ts';
import { LabProcess } from '../../../src/extension/processes/lab-process.ts';
import { readWorkspaceLabs } from '../../../src/extension/processes/message-validation.ts';
import { fixtureWith, writeLab } from '../../support/labs/workspace-lab.ts';

describe('the lab process with a workspace', function () {
  this.timeout(60_000);
  let workspace: string;
  let process: LabProcess;
  const logged: string[] = [];

  before(async () => {
    workspace = await mkdtemp(join(tmpdir(), 'dlab-workspace-'));
    process = new LabProcess(() => fork(labProcessEntry, [], { stdio: ['ignore', 'pipe', 'pipe', 'ipc'] }), {
      view: () => {},
      log: (_level, line) => logged.push(line),
      up: () => {},
      down: () => {},
    });
    await process.request({ method: 'configure', settings: { runtime: 'processes' } });
  });

  after(async () => {
    await process.dispose();
    await rm(workspace, { recursive: true });
  });

  it('lists the workspace labs without running their code', async () => {
    const folder = await writeLab(workspace, 'one', await fixtureWith('lost-reply'));
    const proof = join(workspace, 'it-ran');
    const code = await readFile(join(folder, 'naive.ts'), 'utf8');
    const spy = `import { writeFileSync } from 'node:fs';\nwriteFileSync(${JSON.stringify(proof)}, String(process.ppid));\n`;
    await writeFile(join(folder, 'naive.ts'), spy + code);
    await writeLab(workspace, 'redis-lock', await fixtureWith('lost-reply'));
    await assert.rejects(process.request({ method: 'open', lab: 'one' }), /There is no lab 'one'/);

    const response = await process.request({ method: 'workspace', folders: [workspace] });
    const { labs, broken } = readWorkspaceLabs(response);
    assert.deepEqual([labs.map(({ id }) => id), broken.map(({ id }) => id)], [['one'], ['redis-lock']]);
    assert.equal(labs[0]?.folder, folder);
    await process.request({ method: 'open', lab: 'one' });
    await assert.rejects(readFile(proof), /ENOENT/);

    const result = (await process.request({ method: 'run', scene: 'lost-reply', client: 'naive' })) as RunResponse;
    assert.equal(result.verdict.outcome, 'violated');
    // The workspace code wrote its parent's PID to the file. If the parent is the lab process, the code ran in a client
    // process.
    const started = logged.map((line) => /^The lab process (\d+) started/.exec(line)?.[1]).find(Boolean);
    assert.equal(await readFile(proof, 'utf8'), started);
  });

  it('runs the latest version of lab.json', async () => {
    const data = await fixtureWith('lost-reply');
    const scenes = data.scenes.map((scene) => ({ ...scene, play: [{ client: 'A', do: 'acquire' } as const] }));
    await writeLab(workspace, 'one', { ...data, scenes });
    const result = (await process.request({ method: 'run', scene: 'lost-reply', client: 'reference' })) as RunResponse;
    assert.equal(result.verdict.name, 'no-reply-lost');
  });

  it('reports an open lab that has become invalid, and runs it once it is fixed', async () => {
    const file = join(await writeLab(workspace, 'one', '{'), 'lab.json');
    const run = { method: 'run', scene: 'lost-reply', client: 'reference' } as const;
    const refusal = await process.request(run).catch((error: HumanError) => error);
    assert.equal((refusal as HumanError).code, 'broken-lab');
    assert.ok((refusal as HumanError).text.en.startsWith(`${file}:1:2: invalid JSON`));
    await writeLab(workspace, 'one', await fixtureWith('lost-reply'));
    const result = (await process.request(run)) as RunResponse;
    assert.equal(result.verdict.outcome, 'holds');
  });

  it('opens a built-in lab even if a workspace lab is invalid', async () => {
    await writeLab(workspace, 'one', '{');
    await process.request({ method: 'open', lab: 'redis-lock' });
  });
});

interface RunResponse {
  readonly verdict: { readonly outcome: string; readonly name?: string };
}
