import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { chmod, readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { delimiter } from 'node:path';
import { mock } from 'node:test';
import { downloadPackage } from '../../../scripts/setup/consul.ts';
import { compareVersions, goVersion, provideGo, requiredGo } from '../../../scripts/setup/go.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';
import { withEnvironment } from '../../support/with-environment.ts';

describe('the downloads for the tests @posix', () => {
  const scratch = scratchFolder();

  /** Runs `work` with an empty cache, and with a shell script in place of a program. */
  async function withProgram(name: string, script: string, work, variables = {}) {
    await chmod(await scratch.write(`bin/${name}`, `#!/bin/sh\n${script}\n`), 0o755);
    const PATH = [scratch.path('bin'), process.env.PATH].join(delimiter);
    await withEnvironment({ PATH, DISTRIBUTED_LAB_CACHE: scratch.path('cache'), ...variables }, work);
  }

  const firstOnPath = () => process.env.PATH?.split(delimiter)[0];
  const goReporting = (version: string) => `echo go version go${version} linux/amd64`;

  it('pin a Go that satisfies every go.mod', () => {
    assert.match(requiredGo(), /^1\.\d+/);
    assert.ok(compareVersions(goVersion, requiredGo()) >= 0, requiredGo());
  });

  it('keep an installed Go that is recent enough', () =>
    withProgram('go', goReporting('1.100.0'), async () => {
      await provideGo();
      assert.equal(firstOnPath(), scratch.path('bin'));
    }));

  it("replace Debian 12's Go with the one in the cache", () =>
    withProgram('go', goReporting('1.19.8'), async () => {
      await scratch.write(`cache/go-toolchain/${goVersion}/go/bin/go`, '');
      await provideGo();
      assert.equal(firstOnPath(), scratch.path(`cache/go-toolchain/${goVersion}/go/bin`));
    }));

  it('refuse a Go from GOPROXY that has another checksum', async () => {
    // The step's failure would look like a real one in the output.
    mock.method(console, 'log', () => {});
    using _ = { [Symbol.dispose]: () => mock.restoreAll() };
    await using proxy = createServer((_, response) => response.end('a login page'));
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    const variables = { GOPROXY: `http://127.0.0.1:${proxy.address().port},direct`, NO_PROXY: '*', no_proxy: '*' };
    await withProgram(
      'go',
      'exit 1',
      () => assert.rejects(provideGo(), /Checksum mismatch.*Install Go 1\./),
      variables,
    );
    assert.ok(!existsSync(scratch.path(`cache/go-toolchain/${goVersion}`)));
  });

  it("take Consul from Debian's archive once it has left the main repository", async () => {
    const apt = `cd '${scratch.path('.')}'; grep -q archive.debian.org/ sources.list || exit 100; cp sources.list used`;
    await withProgram('apt-get', apt, () => downloadPackage(scratch.path('.'), () => {}));
    assert.match(await readFile(scratch.path('used'), 'utf8'), /archive\.debian\.org\/debian bullseye/);
  });
});
