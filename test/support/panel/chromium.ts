import { existsSync } from 'node:fs';
import { chromium } from 'playwright-core';

/** Debian's Chromium builds. The headless shell comes first because it omits the browser UI and is faster. */
const debian = ['/usr/bin/chromium-headless-shell', '/usr/bin/chromium'];

/**
 * Returns the path to Chromium. Tries the `CHROMIUM` environment variable first, then Debian's build, and finally the
 * build downloaded by `playwright-core install chromium`.
 */
export function chromiumPath(): string {
  return process.env.CHROMIUM ?? debian.find((path) => existsSync(path)) ?? chromium.executablePath();
}

/** Flags that let Chromium run without a display and disable its background network traffic. */
export const chromiumFlags: readonly string[] = [
  ...['--no-sandbox', '--disable-gpu', '--disable-quic', '--no-first-run'],
  ...['--disable-background-networking', '--disable-component-update', '--disable-sync'],
];

/**
 * V8 flags that disable the optimizing compilers and defer garbage collection. Test pages are too short-lived to
 * benefit from optimization or garbage collection.
 */
const shortLived = [
  ...['--no-turbofan', '--no-maglev', '--no-flush-bytecode', '--single-threaded-gc'],
  ...['--min-semi-space-size=64', '--max-semi-space-size=64', '--initial-old-space-size=1024'],
];

/** Flags that reduce Chromium's process count and CPU usage. */
export const frugal: readonly string[] = [
  '--in-process-gpu',
  '--enable-features=NetworkServiceInProcess2',
  '--num-raster-threads=1',
  `--js-flags=${shortLived.join(' ')}`,
];
