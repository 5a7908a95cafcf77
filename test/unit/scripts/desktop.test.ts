import assert from 'node:assert/strict';
import { chmod, readFile } from 'node:fs/promises';
import { findDesktop, hasScreen, openInDesktop } from '../../../scripts/setup/desktop-vscode.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';
import { withEnvironment } from '../../support/with-environment.ts';

describe('desktop VS Code on macOS @posix', () => {
  const scratch = scratchFolder();

  it('is opened from an Applications folder although code is not on the PATH', async () => {
    const bundled = 'Applications/Visual Studio Code.app/Contents/Resources/app/bin/code';
    const code = await scratch.write(bundled, '#!/bin/sh\necho "$@" >> "$0.log"\n');
    await chmod(code, 0o755);
    await withEnvironment({ HOME: scratch.path('.'), PATH: scratch.path('.') }, async () => {
      assert.equal(await findDesktop('linux'), undefined);
      // A Mac that runs this test may have a real VS Code, which comes first.
      assert.ok((await findDesktop('darwin'))?.endsWith(bundled));
      await openInDesktop(code, 'lab.vsix', 'workspace');
    });
    assert.equal(await readFile(`${code}.log`, 'utf8'), '--install-extension lab.vsix --force\nworkspace\n');
  });
});

describe('screen detection for desktop VS Code', () => {
  it('requires a display or a remote connection on Linux', () => {
    assert.equal(hasScreen('linux', {}), false);
    assert.equal(hasScreen('linux', { DISPLAY: ':0' }), true);
    assert.equal(hasScreen('linux', { WAYLAND_DISPLAY: 'wayland-0' }), true);
    assert.equal(hasScreen('linux', { WSL_DISTRO_NAME: 'Debian' }), true);
    assert.equal(hasScreen('linux', { VSCODE_IPC_HOOK_CLI: '/run/vscode.sock' }), true);
  });

  it('always succeeds on macOS and Windows', () => {
    assert.equal(hasScreen('darwin', {}), true);
    assert.equal(hasScreen('win32', {}), true);
  });
});
