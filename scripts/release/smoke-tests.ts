/** Runs a lab and a sample service with each installed package. */
import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from '../../src/common/text/text.ts';
import { PanelPage } from '../../test/support/editor/panel-page.ts';
import type { Window } from '../../test/support/editor/vscode.ts';
import { step } from '../setup/progress.ts';
import { CommandFailed } from '../setup/run-command.ts';
import { dlab, inProject, install } from './npm-package.ts';
import type { Servers } from './servers.ts';

const scenario = 'two orders';
const invariant = 'stock matches orders';

/** Labs that use the images that the Redis lock lab and the sample service do not. */
const otherLabs: readonly string[] = ['zk-lock', 'xa', 'cap-consul', 'rocketmq', 'eureka'];

interface Result {
  readonly verdict: string;
  readonly history: string;
  readonly invariant?: string;
}

const objectsIn = <T>(output: string): T[] => (output.match(/^\{.*/gm) ?? []).map((line) => JSON.parse(line));

/** Returns the Node version that ran the CLI. */
export async function testTarball(tarball: string, project: string, servers: Servers): Promise<string> {
  const installed = await step(text('Installing the tarball in an empty project', '在空项目中安装 npm 包'), () =>
    install(project, tarball),
  );

  async function resultOf(exitCode: 0 | 1, ...args: string[]): Promise<Result> {
    const output = await dlab(project, ...args, '--runtime', servers.runtime, '--json').then(
      (output) => (exitCode === 0 ? output : assert.fail(`dlab found no failure:\n${output}`)),
      (error: unknown) => {
        if (exitCode === 1 && error instanceof CommandFailed && /: exit code 1\n/.test(error.message))
          return error.output;
        throw error;
      },
    );
    return objectsIn<Result>(output).find(({ verdict }) => verdict) ?? assert.fail(`dlab gave no verdict:\n${output}`);
  }

  const labs = objectsIn<{ lab: string; scenes: { id: string }[] }>(await dlab(project, 'list', '--json'));
  for (const id of ['redis-lock', ...(servers.runtime === 'containers' ? otherLabs : [])]) {
    const scene = labs.find(({ lab }) => lab === id)?.scenes[0]?.id ?? assert.fail(`dlab does not list ${id}.`);
    await step(text(`Tarball: running the lab ${id}`, `npm 包：运行实验 ${id}`), () =>
      servers.verify(async () => (await resultOf(0, 'run', id, '--scene', scene, '--client', 'reference')).history),
    );
  }

  await cp(join(installed, 'dist', 'samples', 'shop-express'), join(project, 'shop'), { recursive: true });
  await step(text('Tarball: breaking the sample service', 'npm 包：测试示例服务'), () =>
    servers.verify(async () => {
      const finding = await resultOf(1, 'break', '--app', 'shop/buggy.app.json', '--scenario', scenario);
      assert.equal(finding.invariant, invariant);
      return finding.history;
    }),
  );
  return (await inProject(project, 'node', '--version')).trim();
}

/** @param histories the editor's history folder */
export async function testVsix(window: Window, histories: string, servers: Servers): Promise<void> {
  const panel = new PanelPage(window);
  const saved = (): string[] => globSync(join(histories, '**', '*.jsonl'));
  const verify = (test: () => Promise<void>): Promise<void> =>
    servers.verify(async () => {
      const before = saved();
      await test();
      return saved().find((file) => !before.includes(file)) ?? assert.fail('The editor saved no history.');
    });

  async function runLab(): Promise<void> {
    await window.ready();
    await window.command('Distributed Lab: Start a Lab…', 'Redis lock');
    await panel.scene(2);
    await window.status(/ · ready$/).waitFor();
    await panel.run();
    assert.match(await panel.verdict('Failed'), /both held/);
    await window.status(/ · failed$/).waitFor();
    await window.screenshot('release-lab');
  }

  async function breakSample(): Promise<void> {
    await window.command('Distributed Lab: Add a Sample Service…', 'Express shop');
    await window.message('Added shop-express').getByRole('button', { name: 'Find Its Bugs' }).click();
    await window.pick(scenario);
    await (await window.panel()).getByText('Found after').first().waitFor({ timeout: 240_000 });
    assert.match(await panel.verdict('Failed'), new RegExp(invariant));
    await window.screenshot('release-service');
  }

  try {
    await step(text('VSIX: running the lab redis-lock', 'VSIX：运行实验 redis-lock'), () => verify(runLab));
    await step(text('VSIX: breaking the sample service', 'VSIX：测试示例服务'), () => verify(breakSample));
    assert.deepEqual(window.violations, []);
  } catch (error) {
    await window.screenshot('release-failed').then(
      () => console.error('A screenshot of the editor is in out/screenshots.'),
      () => {},
    );
    throw error;
  }
}
