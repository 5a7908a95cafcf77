import assert from 'node:assert/strict';
import { globSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { commandNames } from '../../../src/cli/arguments/command-definitions.ts';
import { pointResult } from '../../../src/common/protocol/injection-results.ts';
import { claims } from '../../../src/course/verification/claim.ts';

const root = join(import.meta.dirname, '../../..');
const read = (file: string): string => readFileSync(join(root, file), 'utf8');
const download = /\b(?:p?npx|bunx|(?:p?npm|yarn|bun)\s+(?:exec|x|dlx|i|install|add))\s+(?:-\S+\s+)*dlab\b/;

describe('instructions for dlab', function () {
  this.timeout(60_000);

  it('never make a package manager download the unrelated package of that name', () => {
    for (const bad of ['npx dlab list', 'npx -y\ndlab', 'npm exec -- dlab', 'npm i -g dlab'])
      assert.match(bad, download);
    const patterns = ['*.{md,json}', '{bin,docs,media,sample,scripts,src,webview,.github,.vscode}/**'];
    const files = globSync(patterns, { cwd: root }).filter(
      (file) => !/\.(br|png|gif)$/.test(file) && statSync(join(root, file)).isFile(),
    );
    assert.ok(files.includes('README.md') && files.includes(join('src', 'cli', 'main.ts')));
    assert.deepEqual(
      files.filter((file) => download.test(read(file))),
      [],
    );
  });

  for (const page of ['docs/reference/json-output.md', 'docs/reference/json-output.zh-cn.md']) {
    const jsonSection = (): string => read(page).split('\n## JSON')[1] ?? '';

    it(`describe the JSON output of every command in ${page}`, () => {
      const section = jsonSection();
      assert.deepEqual(
        commandNames.filter((name) => !section.includes(`\`dlab ${name}\``)),
        [],
      );
    });

    it(`explain every injection point field, fault case outcome and verification check in ${page}`, () => {
      const section = jsonSection();
      const { trials, ...point } = pointResult.entries;
      const names = [
        ...Object.keys(point),
        ...Object.keys(trials.item.entries).map((field) => `trials[].${field}`),
        ...trials.item.entries.outcome.options,
        ...claims,
      ];
      assert.deepEqual(
        names.filter((name) => !section.includes(`\`${name}\``)),
        [],
      );
    });
  }
});
