import type { BuildOptions } from 'esbuild';

/** Every Node process in a sandbox terminal loads the preload, so unsupported versions must be able to parse and skip it. */
export const preloadBundle = {
  bundle: true,
  format: 'cjs',
  platform: 'node',
  target: 'node12',
  sourcemap: false,
  banner: { js: "'use strict';\nif (parseInt(process.versions.node, 10) >= 18) try { (() => {" },
  footer: { js: '})(); } catch (_) {}' },
} as const satisfies BuildOptions;
