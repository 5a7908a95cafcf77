/**
 * Displays the source code on a shared run's page. The pane highlights the line blamed by the verdict, the line at the
 * playhead, and all lines that sent commands.
 */
import { html, nothing, type TemplateResult } from 'lit';
import { ref } from 'lit/directives/ref.js';
import type { SourceLine } from '../../src/common/protocol/history.ts';
import type { SharedFile } from '../../src/common/protocol/shared-run.ts';
import { cachedIndex } from '../../src/common/run-model/operations.ts';
import { fileName } from '../model/format.ts';
import type { RunModel } from '../model/run-model.ts';
import { type Frame, localize } from '../state/frame.ts';
import { strings } from './strings.ts';
import { highlight } from './syntax-highlighting.ts';

export class CodePane {
  readonly #files: readonly SharedFile[];
  readonly #reveal: (line: SourceLine) => void;
  #shown: SourceLine | undefined;
  /** Identifies the selection that the pane last followed. */
  #followed = '';
  #scrolledTo = '';

  /** @param reveal a callback that moves the playhead to an operation issued by the given line */
  constructor(files: readonly SharedFile[], reveal: (line: SourceLine) => void) {
    this.#files = files;
    this.#reveal = reveal;
  }

  /** Shows a line until the selection changes. */
  show(line: SourceLine): void {
    if (this.#has(line)) this.#shown = line;
  }

  draw(frame: Frame, model: RunModel): TemplateResult | typeof nothing {
    const [first] = this.#files;
    if (!first) return nothing;
    const line = this.#lineIn(frame, model, first);
    const file = this.#files.find((one) => one.file === line.file) ?? first;
    return html`<section class="card code" aria-label=${localize(frame, strings.code)}>
      <div class="files" role="tablist">${this.#files.map(
        (one) => html`<button role="tab" aria-selected=${one === file} title=${one.file}
          @click=${() => frame.act.post({ type: 'goto', line: { file: one.file, line: firstLine(model, one.file) } })}>${fileName(one.file)}</button>`,
      )}</div>
      ${file.isExcerpt ? html`<p class="dim">${localize(frame, strings.isExcerpt)}</p>` : nothing}
      <ol class="lines ${file.isExcerpt ? 'excerpt' : ''}" tabindex="0" ${ref((list) => queueMicrotask(() => this.#scroll(list, line)))}>${highlight(
        file.file,
        localize(frame, file.code),
      ).map((pieces, i) => this.#line(frame, model, { file: file.file, line: i + 1 }, line, pieces))}</ol>
    </section>`;
  }

  #line(
    frame: Frame,
    model: RunModel,
    own: SourceLine,
    now: SourceLine,
    pieces: readonly TemplateResult[],
  ): TemplateResult {
    const { file, line } = own;
    const isNow = now.line === line && now.file === file;
    const blamed = model.verdict?.outcome === 'violated' ? model.verdict.line : undefined;
    const isBlamed = blamed?.line === line && blamed.file === file;
    const did = linesOf(model).get(file)?.has(line) === true;
    const name = localize(frame, strings.toMoment);
    const number = did
      ? html`<button title=${name} aria-label=${`${line}: ${name}`} @click=${() => this.#reveal(own)}>${line}</button>`
      : html`<span>${line}</span>`;
    return html`<li class="${isNow ? 'now' : ''} ${isBlamed ? 'guilty' : ''} ${pieces.length > 0 ? '' : 'blank'}">${number}<code>${pieces}</code></li>`;
  }

  /** Returns the line to display. The pane stays on its line if the page has no source for the selected event. */
  #lineIn({ at, source }: Frame, model: RunModel, first: SharedFile): SourceLine {
    const selection = JSON.stringify([at, source]);
    if (source && selection !== this.#followed) this.show(source);
    this.#followed = selection;
    return this.#shown ?? { file: first.file, line: firstLine(model, first.file) };
  }

  #has({ file }: SourceLine): boolean {
    return this.#files.some((one) => one.file === file);
  }

  /** Scrolls the code when the current line changes, without scrolling the page. */
  #scroll(list: Element | undefined, { file, line }: SourceLine): void {
    const place = `${file}:${line}`;
    const row = list?.children[line - 1];
    if (!list || !(row instanceof HTMLElement) || place === this.#scrolledTo) return;
    this.#scrolledTo = place;
    list.scrollTop = row.offsetTop - list.clientHeight / 2;
  }
}

/** Returns the lines that started an operation during the run, grouped by file. */
const linesOf = cachedIndex((model: RunModel): ReadonlyMap<string, ReadonlySet<number>> => {
  const lines = [...model.operations.values()].flatMap(({ line }) => line ?? []);
  return new Map(
    [...Map.groupBy(lines, ({ file }) => file)].map(([file, all]) => [file, new Set(all.map(({ line }) => line))]),
  );
});

function firstLine(model: RunModel, file: string): number {
  const blamed = model.verdict?.line;
  return blamed?.file === file ? blamed.line : Math.min(...(linesOf(model).get(file) ?? [1]));
}
