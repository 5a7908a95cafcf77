import { symlink } from 'node:fs/promises';
import { join } from 'node:path';
import type { Frame } from 'playwright-core';
import { root } from '../../scripts/setup/project-paths.ts';
import type { Language } from '../../src/common/text/text.ts';
import type { Window } from '../support/editor/vscode.ts';

/** Starts the last step of the core path in an empty folder, and returns the recording's page. */
export async function recordSample(window: Window, folder: string, language: Language = 'en'): Promise<Frame> {
  // The sample then has nothing to install.
  await symlink(join(root, 'node_modules'), join(folder, 'node_modules'));
  await window.openView();
  await window.treeRow(language === 'en' ? 'Record a sample service' : '录制示例服务').click();
  await window.tab(language === 'en' ? 'Inspector (recording)' : '检查器（录制中）').waitFor({ timeout: 120_000 });
  return window.frameWith('bob');
}

/** Clicks each button of the shop's page as one customer. */
export async function useShop(window: Window, recording: Frame, customer: string): Promise<void> {
  const url = await recording.locator('code').last().innerText();
  const shop = await window.page.context().newPage();
  await shop.goto(url);
  await shop.getByLabel('Customer').fill(customer);
  for (const [i, button] of (await shop.getByRole('button').all()).entries()) {
    await button.click();
    await shop.getByText(new RegExp(`(201[^]*){${i + 1}}`)).waitFor();
  }
  await shop.close();
}
