import type { BuildOptions } from 'esbuild';

/**
 * Bundler options for the preload script. Every Node process in a sandbox terminal loads this script, so even an
 * unsupported Node version must be able to parse it. A version check then skips the script's body.
 */
export const preloadBundle = {
  bundle: true,
  format: 'cjs',
  platform: 'node',
  target: 'node12',
  supported: { 'dynamic-import': true },
  sourcemap: false,
  banner: { js: "'use strict';\nif (parseInt(process.versions.node, 10) >= 18) try { (() => {" },
  footer: { js: '})(); } catch (_) {}' },
} as const satisfies BuildOptions;
