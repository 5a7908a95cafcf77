/** Renders collapsible sections, and lists with a limited number of rows. */
import { html, nothing, type TemplateResult } from 'lit';
import type { Text } from '../../../src/common/text/text.ts';
import { icons } from '../../parts/icons.ts';
import type { SessionView } from '../context.ts';
import type { Row } from '../model/stable-rows.ts';
import { maximumRows, type TabName, toggle } from '../preferences.ts';
import { tabChange } from '../steady-layout.ts';
import { strings } from '../strings.ts';
import { button, type Content } from './elements.ts';

interface Section {
  readonly id: string;
  readonly title: Text;
  readonly count?: number;
  /** The text to show beside the title when `count` is 0. */
  readonly empty?: Text;
  readonly tools?: unknown;
  body(): unknown;
}

export function section(
  { preferences, localize, change }: SessionView,
  { id, title, count, empty, tools, body }: Section,
): TemplateResult {
  const isOpen = !preferences.collapsed.has(id);
  const summary = count === 0 && empty ? localize(preferences.query ? strings.noMatches : empty) : count;
  return html`<section class="card" data-section=${id}><div>
    <div class="section-head">
      <h2><button class="fold" aria-expanded=${isOpen} @click=${() => change(() => toggle(preferences.collapsed, id))}>${icons.fold}<span
        class="card-title">${localize(title)}</span> <span class="card-now">${summary}</span></button></h2>
      ${isOpen ? tools : nothing}
    </div>
    ${isOpen ? body() : nothing}
  </div></section>`;
}

/** Selects a tab, and expands the section of the same name. */
export function selectTab({ change, preferences }: SessionView, tab: TabName, focus?: string): void {
  change(() => {
    preferences.tab = tab;
    preferences.collapsed.delete(tab);
  });
  document.querySelector('main')?.dispatchEvent(new Event(tabChange));
  // The callback runs after the redraw scheduled by `change`.
  if (focus) requestAnimationFrame(() => document.querySelector<HTMLElement>(focus)?.focus());
}

/** Renders the members of a crowd if the user has expanded it with the details button for `id`. */
export function crowdMembers<T>(
  view: SessionView,
  id: string,
  members: readonly T[],
  draw: (member: T) => Content,
): Content {
  if (!view.preferences.expanded.has(id)) return nothing;
  const shown = members.slice(0, view.preferences.limitOf(id));
  return html`<ul class="rows members">${shown.map(draw)}</ul>${overflow(view, id, shown.length, members.length)}`;
}

interface ListOptions {
  readonly wrap?: (rows: Content[]) => TemplateResult;
  /** The number of rows to show until the user asks for more. */
  readonly limit?: number | undefined;
}

/** Rows are rendered by position, so lit never moves an element that has the focus. */
export function list<T extends { readonly id: string }>(
  view: SessionView,
  id: string,
  items: readonly T[],
  draw: (row: Row<T>) => Content,
  { wrap = (rows) => html`<ul class="rows">${rows}</ul>`, limit }: ListOptions = {},
): Content {
  const rows = view.rows(id, items, limit);
  if (rows.length === 0) return nothing;
  const shown = rows.filter((row) => row && !row.gone).length;
  return html`${wrap(rows.map((row) => (row ? draw(row) : nothing)))}${overflow(view, id, shown, items.length)}`;
}

export function overflow(view: SessionView, id: string, shown: number, total: number): Content {
  if (shown >= total) return nothing;
  const { preferences, localize, change } = view;
  const run = (): void => change(() => preferences.showMore(id));
  return html`<p class="note overflow">${localize(strings.shownOf(shown, total))}
    ${preferences.limitOf(id) < maximumRows ? button(view, { action: 'more', label: strings.showMore, isLink: true, run }) : localize(strings.useFilter)}</p>`;
}
