import assert from 'node:assert/strict';
import { hasScreen } from '../../../scripts/setup/desktop-vscode.ts';

describe('whether a window of VS Code could appear', () => {
  it('on Linux only with a display, or through a remote connection', () => {
    assert.equal(hasScreen('linux', {}), false);
    assert.equal(hasScreen('linux', { DISPLAY: ':0' }), true);
    assert.equal(hasScreen('linux', { WAYLAND_DISPLAY: 'wayland-0' }), true);
    assert.equal(hasScreen('linux', { WSL_DISTRO_NAME: 'Debian' }), true);
    assert.equal(hasScreen('linux', { VSCODE_IPC_HOOK_CLI: '/run/vscode.sock' }), true);
  });

  it('on macOS and Windows always', () => {
    assert.equal(hasScreen('darwin', {}), true);
    assert.equal(hasScreen('win32', {}), true);
  });
});
