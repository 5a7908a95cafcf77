/** Truncates long lists. */
import { html, nothing, type TemplateResult } from 'lit';
import type { Frame } from '../state/frame.ts';

/**
 * Renders the first items, followed by the number of items omitted.
 * @param most the maximum number of items to render, at least 1
 */
export function truncatedList<T>(
  frame: Frame,
  items: readonly T[],
  most: number,
  draw: (item: T) => TemplateResult,
): (TemplateResult | typeof nothing)[] {
  const more = items.length - most;
  return [
    ...items.slice(0, most).map(draw),
    more > 0 ? html`<li class="dim more">${frame.t.andMore(more)}</li>` : nothing,
  ];
}
