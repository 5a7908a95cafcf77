import type { Window } from './vscode.ts';

/** Types a command into a new integrated terminal, and waits for `expected` to appear. */
export async function runInNewTerminal({ page }: Window, command: string, expected: RegExp): Promise<void> {
  await page.keyboard.press('Control+Shift+Backquote');
  const terminal = page.locator('.terminal-wrapper.active .xterm');
  await terminal.locator('.xterm-rows', { hasText: /[$#%>]\s*$/ }).waitFor();
  await terminal.click();
  await page.keyboard.type(`${command}\n`);
  await terminal.locator('.xterm-rows', { hasText: expected }).waitFor({ timeout: 180_000 });
  await page.keyboard.type('exit\n');
  await terminal.waitFor({ state: 'hidden' });
}
