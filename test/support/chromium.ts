import { existsSync } from 'node:fs';
import { chromium } from 'playwright-core';

/** Debian's, the quicker one first: it is the same browser without the parts around its pages. */
const debian = ['/usr/bin/chromium-headless-shell', '/usr/bin/chromium'];

/** The one that `CHROMIUM` names; else Debian's where there is one, else the one that `playwright-core install chromium` puts in its cache. */
export function chromiumPath(): string {
  return process.env.CHROMIUM ?? debian.find((path) => existsSync(path)) ?? chromium.executablePath();
}

/** The options that Chromium needs on a machine without a screen, and those that keep it off the network. */
export const chromiumFlags: readonly string[] = [
  ...['--no-sandbox', '--disable-gpu', '--disable-quic', '--no-first-run'],
  ...['--disable-background-networking', '--disable-component-update', '--disable-sync'],
];

/** No optimizing compilers, and room for garbage: a page of a test does not live long enough for either work to pay. */
const shortLived = [
  ...['--no-turbofan', '--no-maglev', '--no-flush-bytecode', '--single-threaded-gc'],
  ...['--min-semi-space-size=64', '--max-semi-space-size=64', '--initial-old-space-size=1024'],
];

/** Fewer processes to talk to, and less work for each. */
export const frugal: readonly string[] = [
  '--in-process-gpu',
  '--enable-features=NetworkServiceInProcess2',
  '--num-raster-threads=1',
  `--js-flags=${shortLived.join(' ')}`,
];
