/** Tracks the source line of the selected event, and reports it to the editor. */
import type { SourceLine } from '../../src/common/protocol/history.ts';
import type { Marks } from '../../src/common/protocol/lab-lesson.ts';
import type { FromPanel } from '../../src/common/protocol/panel-messages.ts';

export class SourceSelection {
  line: SourceLine | undefined;
  #marks: Marks | undefined;
  #hasNewMarks = false;
  readonly #post: (message: FromPanel) => void;

  constructor(post: (message: FromPanel) => void) {
    this.#post = post;
  }

  /** Selects a line. An unchanged line is reported again, because the user may have scrolled away from it. */
  select(line: SourceLine | undefined, by: 'user' | 'run'): void {
    if (line || this.line) this.#report(line, by);
    this.line = line;
  }

  /** Sets the lesson's marks, which stay while other lines are selected. The next selection or flush reports them. */
  mark(marks: Marks | undefined): void {
    this.#hasNewMarks ||= JSON.stringify(marks) !== JSON.stringify(this.#marks);
    this.#marks = marks;
  }

  /** Marks disappear when the learner leaves their run, whose selected line must not reopen its file. */
  flush(): void {
    if (!this.#hasNewMarks) return;
    if (!this.#marks) this.line = undefined;
    this.#report(this.line, 'run');
  }

  #report(line: SourceLine | undefined, by: 'user' | 'run'): void {
    this.#hasNewMarks = false;
    this.#post({ type: 'follow', line: line ?? null, by, ...(this.#marks && { marks: this.#marks }) });
  }

  /** Selects the line under a moving playhead. Only changes are reported. */
  track(line: SourceLine | undefined): void {
    if (line?.file !== this.line?.file || line?.line !== this.line?.line) this.select(line, 'user');
  }
}
