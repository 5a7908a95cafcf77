/** Runs axe-core accessibility checks on a page. */
import { readFile } from 'node:fs/promises';
import type { Page } from 'playwright-core';

interface Finding {
  readonly id: string;
  readonly nodes: readonly { readonly html: string; readonly failureSummary: string }[];
}

const script = await readFile(new URL(import.meta.resolve('axe-core/axe.min.js')), 'utf8');

/** Returns the page's accessibility violations, with one message per combination of element and rule. */
export async function findingsOf(page: Page): Promise<string[]> {
  // The content security policy blocks injected script tags, but does not apply to `evaluate`.
  await page.evaluate(script);
  const { violations } = await page.evaluate<{ violations: readonly Finding[] }>('axe.run()');
  return violations.flatMap(({ id, nodes }) =>
    nodes.map(({ html, failureSummary }) => `${id}: ${html.slice(0, 200)}\n${failureSummary}`),
  );
}
