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

/** Fewer processes to talk to, and no optimizing compiler: a page of a test does not live long enough for it to pay. */
export const frugal: readonly string[] = [
  '--in-process-gpu',
  '--enable-features=NetworkServiceInProcess2',
  '--num-raster-threads=1',
  '--js-flags=--no-turbofan',
];
