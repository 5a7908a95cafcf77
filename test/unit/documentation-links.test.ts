/** Checks the relative links in the root Markdown files and the manual. External URLs are not requested. */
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

const readPage = (page: string): MarkdownPage => parseMarkdown(readFileSync(join(root, page), 'utf8'));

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
  if (target.startsWith('../') || !existsSync(join(root, target))) return true;
  return anchor !== '' && target.endsWith('.md') && !readPage(target).anchors.has(anchor);
}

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
    const reached = new Set(['README.md']);
    // Iterating over a set also visits the entries that are added during the loop.
    for (const current of reached) {
      for (const { page, target } of links) if (page === current) reached.add(target);
    }
    assert.deepEqual(
      pages.filter((page) => !reached.has(page)),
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
