/**
 * Checks that the troubleshooting pages match the product's error messages. Each error is documented in a section with
 * a level 3 heading. The section quotes the beginning of one or more messages, using an ellipsis for each placeholder.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import jsTokens from 'js-tokens';
import { root } from '../../scripts/setup/project-paths.ts';
import type { Language } from '../../src/common/text/text.ts';
import { findFiles } from '../support/import-graph.ts';
import { parseMarkdown, type Section } from '../support/markdown.ts';

const pages: Readonly<Record<Language, readonly string[]>> = {
  en: ['docs/troubleshooting.md', 'docs/reference/errors.md'],
  'zh-cn': ['docs/troubleshooting.zh-cn.md', 'docs/reference/errors.zh-cn.md'],
};

const read = (file: string): string => readFileSync(join(root, file), 'utf8');

function documentedErrors(language: Language): Section[] {
  return pages[language].flatMap((page) => parseMarkdown(read(page)).sections).filter(({ level }) => level === 3);
}

/**
 * Returns the string literals in `code`. Placeholders become ellipses, and adjacent placeholders share one ellipsis.
 */
function stringLiterals(code: string): string[] {
  return (code.match(jsTokens.default) ?? [])
    .filter((token) => /^['"`]/.test(token))
    .map((literal) =>
      literal
        .slice(1, -1)
        .replaceAll(/(?:\$\{(?:[^{}]|\{[^}]*\})*\})+/g, '…')
        .replaceAll(/\\(['"`\\])/g, '$1'),
    );
}

describe('the troubleshooting pages', () => {
  let literals: string[];

  before(() => {
    literals = findFiles('src/**/*.ts', 'scripts/*.{ts,mjs}').flatMap((file) => stringLiterals(read(file)));
  });

  for (const language of ['en', 'zh-cn'] as const) {
    it(`quote only messages that exist in the source (${language})`, () => {
      const messages = literals.filter((literal) => /\p{Script=Han}/u.test(literal) === (language === 'zh-cn'));
      const quotes = documentedErrors(language).flatMap((error) => error.quotes);
      assert.deepEqual(
        quotes.filter((quote) => !messages.some((message) => message.startsWith(quote))),
        [],
      );
    });
  }

  it('cover the same number of errors in both languages, and quote a message for each', () => {
    const quoteCounts = (language: Language): number[] => documentedErrors(language).map(({ quotes }) => quotes.length);
    const english = quoteCounts('en');
    assert.ok(english.length >= 30, `${english.length} errors`);
    assert.ok(!english.includes(0), 'An error has no quoted message.');
    assert.deepEqual(quoteCounts('zh-cn'), english);
  });
});
