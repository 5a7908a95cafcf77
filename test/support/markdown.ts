/** Extracts the links, anchors and block quotes from a Markdown page. */
import MarkdownIt from 'markdown-it';

export interface Section {
  /** The heading level, from 1 to 6. */
  readonly level: number;
  readonly title: string;
  /** The plain text of each block quote paragraph before the next heading. */
  readonly quotes: string[];
}

export interface MarkdownPage {
  readonly sections: readonly Section[];
  /** Link and image URLs, including those in HTML tags. */
  readonly links: readonly string[];
  readonly anchors: ReadonlySet<string>;
}

/** The parts of a markdown-it token that this file uses. The package has no type declarations. */
interface Token {
  readonly type: string;
  readonly tag: string;
  readonly content: string;
  readonly children: readonly Token[] | null;
  attrGet(name: string): string | null;
}

export function parseMarkdown(source: string): MarkdownPage {
  const blocks: Token[] = new MarkdownIt({ html: true }).parse(source, {});
  const tokens = blocks.flatMap((block) => block.children ?? [block]);
  const sections = sectionsOf(blocks);
  const attributes = (...names: string[]): string[] =>
    tokens.flatMap((token) => names.flatMap((name) => attributeValues(token, name)));
  return {
    sections,
    links: attributes('href', 'src'),
    anchors: new Set([...headingAnchors(sections), ...attributes('id', 'name')]),
  };
}

function attributeValues(token: Token, name: string): string[] {
  if (!token.type.startsWith('html_')) return [token.attrGet(name)].filter((value) => value !== null);
  const html = token.content.replaceAll(/<!--.*?-->/gs, '');
  return Array.from(html.matchAll(new RegExp(`\\s${name}=(["'])(.*?)\\1`, 'g')), ([, , value = '']) => value);
}

function sectionsOf(blocks: readonly Token[]): Section[] {
  const sections: Section[] = [];
  let quoteDepth = 0;
  for (const [index, block] of blocks.entries()) {
    const previous = blocks[index - 1];
    if (block.type === 'blockquote_open') quoteDepth++;
    else if (block.type === 'blockquote_close') quoteDepth--;
    else if (previous?.type === 'heading_open') {
      sections.push({ level: Number(previous.tag.slice(1)), title: plainText(block), quotes: [] });
    } else if (block.type === 'inline' && quoteDepth > 0) sections.at(-1)?.quotes.push(plainText(block));
  }
  return sections;
}

function plainText({ type, content, children }: Token): string {
  if (type === 'inline') return (children ?? []).map(plainText).join('');
  if (type === 'softbreak') return ' ';
  return type === 'text' || type === 'code_inline' ? content : '';
}

/** Returns GitHub-style heading anchors: lowercase, without punctuation, and numbered if repeated. */
function headingAnchors(sections: readonly Section[]): Set<string> {
  const anchors = new Set<string>();
  for (const { title } of sections) {
    const slug = title
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{M}\p{N}_ -]/gu, '')
      .replaceAll(' ', '-');
    let anchor = slug;
    for (let suffix = 1; anchors.has(anchor); suffix++) anchor = `${slug}-${suffix}`;
    anchors.add(anchor);
  }
  return anchors;
}
