/** The tooltip for the timeline element under the pointer. */
import { html, nothing, type TemplateResult } from 'lit';
import { comparedPrefix, tooltipContent } from '../descriptions/tooltip-content.ts';
import { initials, sourceLineText } from '../model/format.ts';
import type { Frame } from '../state/frame.ts';
import { colourClass } from '../timeline/drawing-context.ts';
import { strings } from '../timeline/strings.ts';

/** Distance from the pointer in pixels. */
const away = 14;
/** Maximum space that a tooltip needs below the pointer, in pixels. */
const tall = 190;

export function tooltip(frame: Frame): TemplateResult | typeof nothing {
  const { hover, t, language } = frame;
  const model = hover?.ref.startsWith(comparedPrefix) ? frame.beside : frame.model;
  const facts = hover && model && tooltipContent(model, t, hover.ref.replace(comparedPrefix, ''));
  if (!hover || !model || !facts) return nothing;
  const { innerWidth, innerHeight } = window;
  const across = hover.x < innerWidth / 2 ? `left:${hover.x + away}px` : `right:${innerWidth - hover.x + away}px`;
  const along = hover.y + tall < innerHeight ? `top:${hover.y + away}px` : `bottom:${innerHeight - hover.y + away}px`;
  // Set the style as a property, because the content security policy forbids style attributes.
  return html`<div class="tooltip" role="tooltip" .style=${`${across};${along}`}>
    <div class="tooltip-title">${facts.process ? html`<b class="chip-html ${colourClass(model, facts.process)}">${initials(facts.process)}</b>` : nothing}<span>${facts.title}</span></div>
    <dl>${facts.rows.map(([name, value]) => html`<dt>${name}</dt><dd>${value}</dd>`)}</dl>
    ${facts.line ? html`<div class="tooltip-hint">${t.goTo(sourceLineText(facts.line))}${strings.doubleClick[language]}</div>` : nothing}
  </div>`;
}
