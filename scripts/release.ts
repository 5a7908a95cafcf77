/**
 * Builds both packages, tests them outside the checkout, and copies them to out/release/ if they pass.
 * See docs/internals/releasing.md.
 */
import { cp, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { errorMessage } from '../src/common/text/errors.ts';
import { text } from '../src/common/text/text.ts';
import { checkDesktop, openCodeServer, openDesktop } from './release/editors.ts';
import { pack } from './release/npm-package.ts';
import { localProcesses, officialImages } from './release/servers.ts';
import { testTarball, testVsix } from './release/smoke-tests.ts';
import { readRelease } from './release/version.ts';
import { end, endOnSignals, onExit } from './setup/cleanup-on-exit.ts';
import { step } from './setup/progress.ts';
import { root, vsixFile } from './setup/project-paths.ts';
import { run } from './setup/run-command.ts';
import { installPrerequisites } from './tests/prerequisites.ts';
import type { Prerequisite } from './tests/suites.ts';
import { exitWithUsage } from './usage.ts';

interface Options {
  readonly tag?: string;
  readonly repository?: string;
  readonly desktop?: string;
  readonly 'official-images'?: boolean;
}

function parseOptions(): Options {
  const string = { type: 'string' } as const;
  try {
    return parseArgs({
      options: { tag: string, repository: string, desktop: string, 'official-images': { type: 'boolean' } },
    }).values;
  } catch (error) {
    console.error(errorMessage(error));
    return exitWithUsage('release -- [--tag <tag>] [--repository <URL>] [--desktop <folder>] [--official-images]');
  }
}

async function release(options: Options): Promise<void> {
  const { tag, notes } = await readRelease(root, options.tag);
  const desktop = options.desktop === undefined ? undefined : resolve(options.desktop);
  if (desktop) checkDesktop(desktop);
  const output = join(root, 'out', 'release');
  await rm(output, { recursive: true, force: true });

  const servers = options['official-images'] ? await officialImages() : localProcesses;
  const needs = new Set<Prerequisite>(desktop ? [] : ['browser', 'vscode']);
  if (servers === localProcesses) needs.add('servers');
  await Promise.all(
    installPrerequisites(needs, (name, why) => console.log(`Could not install ${name}: ${why}`)).values(),
  );

  const base = await mkdtemp(join(tmpdir(), 'distributed-lab-release-'));
  onExit(() => rm(base, { recursive: true, force: true }), 30_000);
  const tarball = await step(text('Building the VSIX and the tarball', '构建 VSIX 和 npm 包'), async (line) => {
    const repository = options.repository ? ['--repository', options.repository] : [];
    await run(process.execPath, ['scripts/package.ts', ...repository], { cwd: root, line, limit: 10 * 60_000 });
    return pack(base);
  });
  const node = await testTarball(tarball, join(base, 'project'), servers);

  const histories = join(base, 'histories');
  const settings = { 'distributedLab.runtime': servers.runtime, 'distributedLab.historyFolder': histories };
  const window = await step(text('Installing the VSIX in an empty profile', '在空配置中安装 VSIX'), () =>
    desktop ? openDesktop(desktop, base, settings) : openCodeServer(settings),
  );
  await testVsix(window, histories, servers);

  const name = basename(tarball, '.tgz');
  await cp(tarball, join(output, `${name}.tgz`));
  await cp(vsixFile, join(output, `${name}.vsix`));
  await writeFile(join(output, 'notes.md'), notes);
  console.log(`
Wrote ${name}.vsix, ${name}.tgz and notes.md to ${output}.
  Tag:     ${tag ?? 'none, so these packages are only for testing'}
  CLI:     Node ${node} on ${process.platform}
  Editor:  ${desktop ? `desktop VS Code in ${desktop}` : 'code-server (desktop VS Code was not tested)'}
  Servers: ${servers.describe()}
Nothing was published. For the remaining steps, see docs/internals/releasing.md.`);
}

endOnSignals();
try {
  await release(parseOptions());
  await end(0);
} catch (error) {
  console.error(errorMessage(error));
  await end(1);
}
