import assert from 'node:assert/strict';
import type { Frame } from 'playwright-core';
import { begin } from '../support/editor/editor.ts';

describe('the manual', function () {
  this.timeout(300_000);

  it('opens in the editor, shows its pictures and links to guides and source files', async () => {
    const window = await begin();
    // Wait for each page, not only for its tab. VS Code can leave a page hidden if the previous one is still loading.
    const openPage = async (page: string, title: string): Promise<Frame> => {
      await window.command('Distributed Lab: Open Manual');
      await (await window.preview('Distributed Lab manual')).locator(`a[href="reference/${page}"]`).click();
      return window.preview(title);
    };
    const picture = (await openPage('gallery.md', 'Gallery')).locator('img').first();
    assert.ok(await picture.evaluate((image) => image.decode().then(() => image.naturalWidth)));
    await (await openPage('labs.md', 'Labs')).locator('a[href*="saga/guide.md"]').first().click();
    const cited = 'docs/multiple-services.md';
    await (await window.preview('Saga')).getByRole('link', { name: cited }).click();
    await window.preview('Test calls between services');
    await (await openPage('programs.md', 'Writing clients'))
      .locator('a[href$="redis-lock/exercise.ts"]')
      .first()
      .click();
    await window.tab('exercise.ts').waitFor();
    await window.line('lock').waitFor();
  });
});
