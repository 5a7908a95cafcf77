import type { BuildOptions } from 'esbuild';
import { programsVariable } from '../guard-channel.ts';

/**
 * Bundler options for the preload script. Every Node process in a sandbox terminal loads this script, so even an
 * unsupported Node version must be able to parse it. A version check then skips the script's body, and ends a program
 * that nothing else would keep in its sandbox.
 */
export const preloadBundle = {
  bundle: true,
  format: 'cjs',
  platform: 'node',
  target: 'node12',
  supported: { 'dynamic-import': true },
  sourcemap: false,
  banner: { js: "'use strict';\nif (parseInt(process.versions.node, 10) >= 18) try { (() => {" },
  footer: {
    js: `})(); } catch (_) {} else if (process.env.${programsVariable}) throw new Error('Distributed Lab needs Node.js 18 or later to keep a program in its sandbox.');`,
  },
} as const satisfies BuildOptions;
