/** Checks the documentation's links, translations and length. External URLs are not requested. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { root } from '../../scripts/setup/project-paths.ts';
import { findFiles } from '../support/import-graph.ts';
import { type MarkdownPage, parseMarkdown } from '../support/markdown.ts';

interface Link {
  readonly page: string;
  /** The linked file or folder, relative to the project root. */
  readonly target: string;
  readonly anchor: string;
}

const maxWords = 85_000;

const read = (file: string): string => readFileSync(join(root, file), 'utf8');
const exists = (file: string): boolean => existsSync(join(root, file));
const isChinese = (page: string): boolean => page.endsWith('.zh-cn.md');
const chineseOf = (page: string): string => page.replace(/\.md$/, '.zh-cn.md');
const isTranslated = (file: string): boolean => file.endsWith('.md') && exists(chineseOf(file));

const parsed = new Map<string, MarkdownPage>();

function readPage(file: string): MarkdownPage {
  const page = parsed.get(file) ?? parseMarkdown(read(file));
  parsed.set(file, page);
  return page;
}

function relativeLinks(page: string, { links }: MarkdownPage): Link[] {
  return links
    .filter((url) => !/^([a-z][a-z\d+.-]*:|\/\/)/i.test(url))
    .map((url) => {
      const [path = '', anchor = ''] = url
        .replace(/\?[^#]*/, '')
        .split('#')
        .map(decodeURIComponent);
      const folder = path.startsWith('/') ? '.' : posix.dirname(page);
      return { page, target: path ? posix.join(folder, path) : page, anchor };
    });
}

function isBroken({ target, anchor }: Link): boolean {
  if (target.startsWith('../') || !exists(target)) return true;
  return anchor !== '' && target.endsWith('.md') && !readPage(target).anchors.has(anchor);
}

function reachableFrom(start: string, links: readonly Link[]): Set<string> {
  const reached = new Set([start]);
  // Iterating over a set also visits the entries that are added during the loop.
  for (const current of reached) {
    for (const { page, target } of links) if (page === current) reached.add(target);
  }
  return reached;
}

/** Finds the pages that a message or comment names by their path from the project root. */
function citedPages(file: string, source: string): Link[] {
  const citations = source.matchAll(/(?<![\w/.-])(docs\/[\w/.-]+\.md)(?:#([\p{L}\p{N}_-]+))?/gu);
  return Array.from(citations, ([, target = '', anchor = '']) => ({ page: file, target, anchor }));
}

/** Finds words that look like commit hashes. Sample output and other projects' URLs can contain any ID. */
function commitHashes(markdown: string): string[] {
  const prose = markdown.replaceAll(/```.*?```|https?:\/\/[^\s)]+/gs, '');
  const words = prose.match(/(?<![\w-])[\da-f]{7,40}(?![\w-])/g) ?? [];
  return words.filter((word) => /\d/.test(word) && /[a-f]/.test(word));
}

describe('the manual', () => {
  it(`has at most ${maxWords} English words, with the README and the changelog`, () => {
    const pages = findFiles('docs/**/*.md', 'README.md', 'CHANGELOG.md').filter((page) => !isChinese(page));
    const words = pages.flatMap((page) => read(page).match(/\S+/g) ?? []).length;
    assert.ok(
      words > 0 && words <= maxWords,
      `${words} words. Remove repetition, or details that users cannot act on.`,
    );
  });

  it('has a translation of each task page', () => {
    const taskPages = findFiles('docs/*.md').filter((page) => !isChinese(page));
    assert.deepEqual(
      taskPages.filter((page) => !isTranslated(page)),
      [],
    );
  });

  it('cites no commit hash', () => {
    const sample = 'At `1a2b3c4d` or 版本5e6f7a8, but not defaced, 1000000 or https://example.com/9a9a9a9';
    assert.deepEqual(commitHashes(sample), ['1a2b3c4d', '5e6f7a8']);
    const pages = findFiles('*.md', '{docs,media,src}/**/*.md', 'sample/*.md', 'sample/*/*.md');
    assert.deepEqual(
      pages.flatMap((page) => commitHashes(read(page)).map((hash) => `${page}: ${hash}`)),
      [],
    );
  });

  it('has every page and anchor that the source cites', () => {
    const sample = 'See docs/README.md, docs/README.md#不存在, docs/missing.md and https://example.com/docs/other.md.';
    assert.deepEqual(citedPages('a.ts', sample).map(isBroken), [false, true, true]);
    const files = findFiles(
      '{src,webview,scripts,bin,media}/**/*.{ts,mjs,json,md,java,py,go}',
      'package{,.nls*}.json',
      'sample/*.md',
      'sample/*/*.md',
    );
    const cited = files.flatMap((file) => citedPages(file, read(file)));
    assert.ok(cited.length > 20, `${cited.length} citations`);
    assert.deepEqual(cited.filter(isBroken), []);
  });
});

describe('documentation links', () => {
  const pages = findFiles('*.md', 'docs/**/*.md');
  let links: Link[];

  before(() => {
    links = pages.flatMap((page) => relativeLinks(page, readPage(page)));
  });

  it('point to files, images and anchors that exist', () => {
    assert.ok(links.length > 100, `${links.length} links`);
    assert.deepEqual(links.filter(isBroken), []);
  });

  it('make every page reachable from the README', () => {
    const reached = reachableFrom('README.md', links);
    assert.deepEqual(
      pages.filter((page) => !reached.has(page)),
      [],
    );
  });

  it("make the whole manual reachable from its index, in the reader's language", () => {
    const english = findFiles('docs/*.md', 'docs/reference/*.md').filter((page) => !isChinese(page));
    const chinese = english.map((page) => (isTranslated(page) ? chineseOf(page) : page));
    for (const [index, manual] of [
      ['docs/README.md', english],
      ['docs/README.zh-cn.md', chinese],
    ] as const) {
      const reached = reachableFrom(
        index,
        links.filter(({ page }) => manual.includes(page)),
      );
      assert.deepEqual(
        manual.filter((page) => !reached.has(page)),
        [],
        index,
      );
    }
  });

  it('lead from a Chinese page to translations, except for the link to its own original', () => {
    assert.deepEqual(
      links.filter(({ page, target }) => isChinese(page) && isTranslated(target) && chineseOf(target) !== page),
      [],
    );
  });

  it('are reported when broken, except in code and comments', () => {
    const page = parseMarkdown(
      [
        '[valid](../README.md) [external](https://example.com/a.md) `[code](code.md)` <!-- <a href="comment.md"> -->',
        '[file][ref] ![image](missing.png) <img src="missing.webp"> [anchor](../README.md#不存在)',
        '[ref]: missing.md',
      ].join('\n\n'),
    );
    assert.deepEqual(
      relativeLinks('docs/example.md', page)
        .filter(isBroken)
        .map(({ target, anchor }) => anchor || target),
      ['docs/missing.md', 'docs/missing.png', 'docs/missing.webp', '不存在'],
    );
  });

  it('can target headings with punctuation, Chinese text or repeated titles', () => {
    const { anchors } = parseMarkdown(
      '# Faults: `fault`\n## JSON 输出（一）\n## Limits\n## Limits\n<a id="custom"></a>',
    );
    assert.deepEqual([...anchors], ['faults-fault', 'json-输出一', 'limits', 'limits-1', 'custom']);
  });
});
