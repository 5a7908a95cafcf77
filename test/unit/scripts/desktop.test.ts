import assert from 'node:assert/strict';
import { hasScreen } from '../../../scripts/setup/desktop-vscode.ts';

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
