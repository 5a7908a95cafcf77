import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { scratchFolder } from '../../support/scratch-folder.ts';
import { shopModule, writeProject } from '../break-my-service/service-file/init-projects.ts';

describe('the questions of dlab init', () => {
  const folder = scratchFolder();
  const command = pathToFileURL(`${import.meta.dirname}/../../../src/cli/commands/init.ts`);
  /** @param typed the input of a terminal. Without it, there is no terminal. */
  const init = async (typed?: string) => {
    const cwd = await writeProject(folder, { ...shopModule('order', 9001), ...shopModule('stock', 9002) });
    const script = `
      process.stdin.isTTY = process.stderr.isTTY = ${typed !== undefined};
      const { init } = await import(${JSON.stringify(command)});
      await init({ values: {} }).catch(({ code, message }) => console.error(code, message));`;
    const env = { ...process.env, CI: '', LC_ALL: 'en' };
    const options = { cwd, env, input: typed ?? '', encoding: 'utf8' } as const;
    const { stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', script], options);
    const file = folder.path('.distributed-lab/app.json');
    return { stderr, file: existsSync(file) ? readFileSync(file, 'utf8') : undefined };
  };

  it('lists the options without a terminal', async () => {
    const { stderr, file } = await init();
    assert.match(stderr, /choice-needed .*--service order\s+--service stock/s);
    assert.equal(file, undefined);
  });

  it('asks in a terminal', async () => {
    const { stderr, file } = await init('2\n');
    assert.match(stderr, /Choose the service.*1\. order.*2\. stock/s);
    assert.match(file ?? '', /"root": "\.\.\/stock"/);
  });

  it('writes nothing after an answer that is not in the list', async () => {
    const { stderr, file } = await init('7\n');
    assert.match(stderr, /Nothing was chosen.*enter a number from the list/s);
    assert.equal(file, undefined);
  });
});
