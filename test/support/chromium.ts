import { existsSync } from 'node:fs';
import { chromium } from 'playwright-core';

/** Debian's, the quicker one first: it is the same browser without the parts around its pages. */
const debian = ['/usr/bin/chromium-headless-shell', '/usr/bin/chromium'];

/** The one that `CHROMIUM` names; else Debian's where there is one, else the one that `playwright-core install chromium` puts in its cache. */
export function chromiumPath(): string {
  return process.env.CHROMIUM ?? debian.find((path) => existsSync(path)) ?? chromium.executablePath();
}
