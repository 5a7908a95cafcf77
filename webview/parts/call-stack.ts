/** A command's call stack, shared by the lab panel and the Inspector. */
import { html, nothing, type TemplateResult } from 'lit';
import type { SourceLine, StackFrame } from '../../src/common/protocol/history.ts';
import { type Text, text } from '../../src/common/text/text.ts';
import { type CallSite, framesOf, hasSource } from '../../src/common/verdicts/call-stack.ts';
import { sourceLineText } from '../model/format.ts';

const strings = { callStack: text('Call stack', '调用栈'), library: text('library', '库') };

export interface StackHost {
  localize(text: Text): string;
  /** Renders a link to the line, or plain text if the page cannot open it. */
  link(line: SourceLine): unknown;
}

export function stackList(host: StackHost, site: CallSite | undefined): TemplateResult | typeof nothing {
  const frames = framesOf(site);
  if (frames.length === 0) return nothing;
  return html`<span class="call-stack" role="list" aria-label=${host.localize(strings.callStack)}>${frames.map((frame) => item(host, frame))}</span>`;
}

function item(host: StackHost, frame: StackFrame): TemplateResult {
  const { file, line, name, library } = frame;
  return html`<span role="listitem" title=${[name, `${file}:${line}`].filter(Boolean).join('\n')}>${
    hasSource(frame) ? host.link({ file, line }) : sourceLineText(frame)
  }${name ? html` <span class="function">${name}</span>` : nothing}${
    library ? html` <i class="dim">${host.localize(strings.library)}</i>` : nothing
  }</span>`;
}
