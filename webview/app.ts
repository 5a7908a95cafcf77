/** The panel as a whole: draws at most once a frame, and only when something changed or moves. */
import { render, type TemplateResult } from 'lit';
import type { SourceLine, Verdict } from '../src/protocol/history.ts';
import type { FromPanel, ToPanel } from '../src/protocol/panel-messages.ts';
import type { RunModel } from './model/run-model.ts';
import { comparedRun } from './parts/run-comparison.ts';
import type { Folds } from './state/collapsed-cards.ts';
import { Fit } from './state/fit-to-window.ts';
import type { Actions, Frame, Hover } from './state/frame.ts';
import { Playback, stepFrom } from './state/playback.ts';
import { Store } from './state/store.ts';
import { storyOf } from './story/story.ts';
import { stringsOf } from './strings/strings.ts';
import { fold as lanesFold } from './timeline/hidden-lanes.ts';
import { fittingEnd } from './timeline/scale.ts';
import { timeOfSourceLine } from './timeline/seek-to-source-line.ts';

/** How fast the axis follows when it has to fit more, ms: it covers most of the way in this time. */
const easing = 90;
/** A run with more events than this has its axis jump: to follow smoothly would be to draw them all again in every frame. */
const smooth = 1_000;
/** How often figures change while a run is live, ns. */
const figures = 100e6;
/** While a run is live its picture moves on so long after the last one, ms: the lab's own processes need the machine, too. */
const liveGap = 30;
/** The same for those who want no motion. */
const stillGap = 250;
/** News of a live run come in batches, closer than this, ms. */
const newsGap = 60;

export class App {
  readonly #root: HTMLElement;
  readonly #page: (frame: Frame) => TemplateResult;
  readonly #store: Store;
  readonly #playback = new Playback();
  readonly #actions: Actions;
  readonly #folds: Folds;
  readonly #fit = new Fit();
  readonly #still = matchMedia('(prefers-reduced-motion: reduce)');
  #width = 0;
  #hover: Hover | undefined;
  #axisEnd = 0;
  #drawnAt: number | undefined;
  #mover: number | undefined;
  #receivedAt = Number.NEGATIVE_INFINITY;
  #generation = 0;
  #parkedFor: Verdict | undefined;
  #scrolledFor: Verdict | undefined;
  /** Something has changed since the panel was drawn. */
  #due = false;
  #awaitsFrame = false;

  /** @param page what stands where in `root` */
  constructor(
    root: HTMLElement,
    page: (frame: Frame) => TemplateResult,
    post: (message: FromPanel) => void,
    folds: Folds,
  ) {
    this.#root = root;
    this.#page = page;
    this.#folds = folds;
    this.#store = new Store(() => post({ type: 'ready' }));
    const act = (change: () => void): void => {
      change();
      this.schedule();
    };
    const now = (): number => this.#store.now(performance.now());
    this.#actions = {
      post,
      seek: (time) => act(() => this.#playback.seek(time)),
      step: (direction, far = false) =>
        act(() => {
          const { model } = this.#store;
          if (model) this.#playback.seek(stepFrom(model, this.#playback.at(now()), direction, far));
        }),
      togglePlay: () => act(() => this.#playback.toggle(now())),
      nextSpeed: () => act(() => this.#playback.nextSpeed()),
      hover: (hover) =>
        act(() => {
          this.#hover = hover;
        }),
      fold: (card, isOpen) => act(() => this.#folds.set(this.#store.view.lab?.id ?? '', card, isOpen)),
    };
    new ResizeObserver(([entry]) => {
      this.#width = Math.floor(entry?.contentRect.width ?? 0);
      this.schedule();
    }).observe(root);
    window.addEventListener('resize', () => this.schedule());
    // A theme that changes changes the body's class; its colours come by themselves, measured fonts do not matter here.
    this.#still.addEventListener('change', () => this.schedule());
  }

  get view(): Frame['view'] {
    return this.#store.view;
  }

  receive(message: ToPanel): void {
    if (message.type === 'reveal') this.#reveal(message.line);
    else this.#store.receive(message, performance.now());
    this.#receivedAt = performance.now();
    // News of a live run are drawn at once: what is drawn only when a frame begins makes it late.
    if (this.#store.live && !this.#awaitsFrame) this.#draw(performance.now());
    else this.schedule();
    this.#awaitFrame();
  }

  /** While a run is live there is no moment but now. */
  #reveal(line: SourceLine): void {
    const { model, live } = this.#store;
    const now = this.#store.now(performance.now());
    const moment = model && !live ? timeOfSourceLine(model, line, this.#playback.at(now)) : undefined;
    if (moment !== undefined) this.#playback.seek(moment);
  }

  /** Has the panel drawn in the next frame. */
  schedule(): void {
    this.#due = true;
    this.#awaitFrame();
  }

  #awaitFrame(): void {
    if (this.#awaitsFrame) return;
    this.#awaitsFrame = true;
    requestAnimationFrame((time) => {
      this.#awaitsFrame = false;
      if (this.#due) this.#draw(time);
    });
  }

  /** While a run is live its picture moves on by itself, but not just before news come, which are drawn anyway. */
  #moveOn(): void {
    clearTimeout(this.#mover);
    const gap = performance.now() - this.#receivedAt < newsGap ? newsGap : liveGap;
    this.#mover = setTimeout(() => this.schedule(), this.#still.matches ? stillGap : gap);
  }

  #draw(time: number): void {
    this.#due = false;
    const elapsed = this.#drawnAt === undefined ? 0 : Math.max(0, time - this.#drawnAt);
    const frame = this.#frame(elapsed);
    render(this.#page(frame), this.#root);
    while (this.#isTooTall(frame)) render(this.#page({ ...frame, lanes: this.#fit.lanes }), this.#root);
    this.#bringIntoSight(frame);
    const moving = frame.live || this.#playback.playing || this.#axisEnd !== goalOf(frame);
    this.#drawnAt = moving ? time : undefined;
    if (frame.live) this.#moveOn();
    else if (moving) this.schedule();
  }

  /** Whether a run that has ended does not fit the window, and has a lane to spare. */
  #isTooTall({ live, model }: Frame): boolean {
    if (live || !model?.verdict) return false;
    const picture = this.#root.querySelector('.picture')?.getBoundingClientRect();
    return picture !== undefined && this.#fit.tighten(picture.bottom + scrollY, innerHeight);
  }

  /** Where even the least does not fit below the scene's words, those go out of sight: once for a verdict. */
  #bringIntoSight({ model }: Frame): void {
    if (this.#fit.lanes !== 'cramped' || model?.verdict === this.#scrolledFor) return;
    this.#scrolledFor = model?.verdict;
    for (const part of ['.picture', '.verdict']) this.#root.querySelector(part)?.scrollIntoView({ block: 'nearest' });
  }

  #frame(elapsed: number): Frame {
    const store = this.#store;
    const now = store.now(performance.now());
    const { live, model, view, language, exercise } = store;
    if (store.generation !== this.#generation) {
      this.#generation = store.generation;
      this.#playback.follow();
      this.#axisEnd = fittingEnd(now, live);
      this.#parkedFor = undefined;
    }
    this.#fit.begin(
      live ? undefined : model,
      `${this.#width} ${innerHeight} ${language} ${this.#folds.isOpen(view.lab?.id ?? '', lanesFold)}`,
    );
    this.#park(model);
    this.#playback.advance(elapsed * 1e6, now);
    const folds = { isOpen: (card: string) => this.#folds.isOpen(view.lab?.id ?? '', card) };
    const others = live ? [] : store.others;
    const beside = comparedRun(others, folds);
    this.#easeAxis(elapsed, goalOf({ now, live, beside }));
    return {
      t: stringsOf(language),
      language,
      view,
      exercise,
      model,
      others,
      beside,
      live,
      now,
      at: live ? now : this.#playback.at(now),
      clock: live ? Math.floor(now / figures) * figures : this.#playback.at(now),
      playing: this.#playback.playing,
      speed: this.#playback.speed,
      axisEnd: this.#axisEnd,
      width: Math.max(220, this.#width),
      hover: this.#hover,
      lanes: this.#fit.lanes,
      folds,
      act: this.#actions,
    };
  }

  #easeAxis(elapsed: number, goal: number): void {
    const jumps = this.#still.matches || (this.#store.model?.size ?? 0) > smooth;
    const share = jumps ? 1 : 1 - Math.exp(-elapsed / easing);
    const next = this.#axisEnd + (goal - this.#axisEnd) * share;
    this.#axisEnd = Math.abs(goal - next) < goal / 1000 ? goal : next;
  }

  /** When a run has ended, the playhead goes to where its story begins; without one, to where it broke. */
  #park(model: RunModel | undefined): void {
    const verdict = model?.verdict;
    if (verdict === undefined || verdict === this.#parkedFor) return;
    this.#parkedFor = verdict;
    const [first] = model ? storyOf(model) : [];
    const { interval, outcome } = verdict;
    if (first) this.#playback.seek(first.seen);
    else if (outcome === 'violated' && interval) this.#playback.seek(interval.to);
  }
}

/** Where the axis is to end, ns: it has room for both runs where two are drawn. */
function goalOf({ now, live, beside }: Pick<Frame, 'now' | 'live' | 'beside'>): number {
  return fittingEnd(Math.max(now, beside?.end ?? 0), live);
}
