import assert from 'node:assert/strict';
import { helpLines } from '../../src/cli/arguments/help.ts';
import { libraries } from '../../src/common/course/library-list.ts';
import { versionOf } from '../../src/engine/toolchains/library-files.ts';

describe('libraries', () => {
  it('are pinned', () => {
    assert.ok(libraries.length > 4);
    for (const library of libraries) assert.match(versionOf(library), /^\d+\.\d+\.\d+$/, library.id);
  });

  it('are listed in the dlab help', () => {
    for (const { id, labs } of libraries) {
      for (const language of ['en', 'zh-cn'] as const) {
        const unwrapped = helpLines('run', language)
          .join('\n')
          .replace(/\n {3,}/g, ' ');
        assert.match(unwrapped, new RegExp(`^  ${labs[0]}.* ${id}`, 'm'));
      }
    }
  });
});
