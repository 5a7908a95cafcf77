/** The lab panel's render loop. It draws at most once per frame, and only after a change or during an animation. */
import { render, type TemplateResult } from 'lit';
import { isAppRun } from '../src/common/course/service-lab-info.ts';
import type { SourceLine, Verdict } from '../src/common/protocol/history.ts';
import type { FromPanel, ToPanel } from '../src/common/protocol/panel-messages.ts';
import type { Position } from '../src/common/protocol/step/step-state.ts';
import { shownMarks } from './lesson/shown-marks.ts';
import type { RunModel } from './model/run-model.ts';
import { focusNext, ignoreStrayClicks, keepFocus } from './parts/action-bar.ts';
import { comparedRun } from './parts/run-comparison.ts';
import { lineAt } from './source/line-at-time.ts';
import type { Folds } from './state/collapsed-cards.ts';
import { Fit } from './state/fit-to-window.ts';
import type { Actions, Frame, Hover, TimeRange } from './state/frame.ts';
import { openingSelection } from './state/opening-selection.ts';
import { Playback, stepFrom } from './state/playback.ts';
import { RequestedScroll } from './state/requested-scroll.ts';
import { Scrolling } from './state/scrolling.ts';
import { SourceSelection } from './state/source-selection.ts';
import { Store } from './state/store.ts';
import { availableTabs, defaultTab, type Tab } from './state/tabs.ts';
import { StepKeyboard } from './step/keyboard.ts';
import { stringsOf } from './strings/strings.ts';
import { fold as lanesFold } from './timeline/hidden-lanes.ts';
import { fittingEnd } from './timeline/scale.ts';
import { timeOfSourceLine } from './timeline/seek-to-source-line.ts';
import { followingPlayhead } from './timeline/zoom.ts';

/** Time constant for the axis animation, in milliseconds. Most of the movement happens within this time. */
const easing = 90;
/**
 * The axis is not animated if a run has more events than this limit. An animation redraws every event in every frame.
 */
const maxAnimatedEvents = 1_000;
/** Interval between updates of the displayed numbers during a live run, in nanoseconds. */
const clockInterval = 100e6;
/**
 * Interval between redraws of a live run, in milliseconds. Limiting the frame rate leaves CPU time for the lab's
 * processes.
 */
const liveGap = 30;
/** Interval between redraws of a live run for users who prefer reduced motion, in milliseconds. */
const reducedMotionGap = 250;
/** Maximum time between event batches while a live run is producing events, in milliseconds. */
const batchGap = 60;

export class App {
  readonly #root: HTMLElement;
  readonly #page: (frame: Frame) => TemplateResult;
  readonly #store: Store;
  readonly #playback = new Playback();
  readonly #actions: Actions;
  readonly #folds: Folds;
  readonly #fit = new Fit();
  readonly #scrolling = new Scrolling();
  readonly #requestedScroll = new RequestedScroll();
  readonly #source: SourceSelection;
  readonly #keyboard: StepKeyboard;
  readonly #still = matchMedia('(prefers-reduced-motion: reduce)');
  #width = 0;
  #hover: Hover | undefined;
  #zoom: TimeRange | undefined;
  #lastPlayhead = 0;
  #axisEnd = 0;
  #drawnAt: number | undefined;
  #mover: number | undefined;
  #receivedAt = Number.NEGATIVE_INFINITY;
  #batchDrawnAt = Number.NEGATIVE_INFINITY;
  #generation = 0;
  #position: Position | undefined;
  #parkedFor: Verdict | undefined;
  /** Whether anything has changed since the last draw. */
  #due = false;
  #awaitsFrame = false;

  /** @param page a function that returns the content to render into `root` */
  constructor(
    root: HTMLElement,
    page: (frame: Frame) => TemplateResult,
    post: (message: FromPanel) => void,
    folds: Folds,
  ) {
    this.#root = root;
    this.#page = page;
    this.#folds = folds;
    addEventListener('focus', () => this.#store.practice && focusNext(root));
    ignoreStrayClicks(root);
    this.#source = new SourceSelection(post);
    this.#store = new Store(() => post({ type: 'ready' }));
    this.#keyboard = new StepKeyboard(root, () => this.schedule());
    const act = (change: () => void): void => {
      change();
      this.schedule();
    };
    const now = (): number => this.#store.now(performance.now());
    this.#actions = {
      post: (message) => {
        post(message);
        // Typed keys must wait for the next position, even before the host has reported that it is busy.
        if (message.type === 'step-mode' && ['move', 'undo', 'restart'].includes(message.request.action))
          this.receive({ ...this.#store.stepStatus, type: 'step-busy', busy: true, error: undefined });
      },
      seek: (time, line) => act(() => this.#seek(time, line)),
      follow: (line) => act(() => this.#source.select(line, 'user')),
      selectTab: (tab) => act(() => this.#folds.selectTab(this.#store.view.lab?.id ?? '', tab)),
      zoom: (range) =>
        act(() => {
          this.#zoom = range;
        }),
      redraw: () => this.schedule(),
      step: (direction, far = false) =>
        act(() => {
          const { model } = this.#store;
          if (model) this.#seek(stepFrom(model, this.#playback.at(now()), direction, far));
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
    // Theme changes need no listener: CSS updates the colors, and text does not need to be measured again.
    this.#still.addEventListener('change', () => this.schedule());
  }

  get view(): Frame['view'] {
    return this.#store.view;
  }

  receive(message: ToPanel): void {
    const wasLive = this.#store.live;
    this.#requestedScroll.receive(message);
    if (message.type === 'step-busy' && message.error) this.#keyboard.cancel();
    if (message.type === 'reveal') this.#reveal(message.line);
    else if (message.type !== 'scroll') this.#store.receive(message, performance.now());
    this.#receivedAt = performance.now();
    const isBatch = message.type === 'view' && message.message.type === 'batch';
    if (isBatch && wasLive && this.#store.live && this.#still.matches) {
      // With reduced motion, the timer in #moveOn draws the batches that follow in quick succession.
      if (this.#receivedAt - this.#batchDrawnAt < reducedMotionGap) return;
      this.#batchDrawnAt = this.#receivedAt;
    }
    // Draw live events as soon as they arrive. Postponing the work until the next frame would make that frame late.
    if (this.#store.live && !this.#awaitsFrame) this.#draw(performance.now());
    else this.schedule();
    this.#awaitFrame();
  }

  /** Moves the playhead to a time when the source line ran. Does nothing during a live run. */
  #reveal(line: SourceLine): void {
    const { model, live } = this.#store;
    const now = this.#store.now(performance.now());
    const moment = model && !live ? timeOfSourceLine(model, line, this.#playback.at(now)) : undefined;
    if (moment === undefined) return;
    this.#playback.seek(moment);
    this.#source.line = line;
  }

  #seek(time: number, line?: SourceLine): void {
    const { model } = this.#store;
    this.#playback.seek(time);
    if (line) this.#source.select(line, 'user');
    else this.#source.track(model && lineAt(model, time));
  }

  /** Schedules a redraw for the next frame. */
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

  /**
   * Schedules the next redraw of a live run. The delay is longer while events are arriving, because each batch of
   * events already triggers a redraw.
   */
  #moveOn(): void {
    clearTimeout(this.#mover);
    const gap = performance.now() - this.#receivedAt < batchGap ? batchGap : liveGap;
    this.#mover = setTimeout(() => this.schedule(), this.#still.matches ? reducedMotionGap : gap);
  }

  #draw(time: number): void {
    this.#due = false;
    const elapsed = this.#drawnAt === undefined ? 0 : Math.max(0, time - this.#drawnAt);
    const frame = this.#frame(elapsed);
    keepFocus(this.#root, () => render(this.#page(frame), this.#root));
    const fit = this.#fit;
    while (!frame.live && frame.model && fit.adjust(this.#root))
      render(this.#page({ ...frame, lanes: fit.lanes, diagramHeight: fit.diagramHeight }), this.#root);
    this.#scrolling.update(this.#root, frame, fit.needsScroll);
    this.#requestedScroll.update(this.#root);
    this.#keyboard.update();
    const moving = frame.live || this.#playback.playing || this.#axisEnd !== goalOf(frame);
    this.#drawnAt = moving ? time : undefined;
    if (frame.live) this.#moveOn();
    else if (moving) this.schedule();
  }

  #selectedTab(canCompare: boolean): Tab {
    if (this.#store.model?.position) return 'sequence';
    const { lab } = this.#store.view;
    const saved = this.#folds.tab(lab?.id ?? '');
    // A new run opens on its own result, not on a comparison.
    if (lab && saved === 'compare' && this.#store.live) this.#folds.selectTab(lab.id, defaultTab(lab));
    return availableTabs(lab, canCompare).find((tab) => tab === saved) ?? defaultTab(lab);
  }

  #frame(elapsed: number): Frame {
    const store = this.#store;
    const now = store.now(performance.now());
    const { live, model, view, language, exercise, coverage } = store;
    this.#source.mark(shownMarks(store));
    if (store.generation !== this.#generation) {
      this.#generation = store.generation;
      this.#playback.follow();
      this.#axisEnd = fittingEnd(now, live);
      this.#parkedFor = undefined;
      this.#zoom = undefined;
      if (!model?.verdict) this.#source.select(undefined, 'run');
    }
    this.#followMove(model);
    this.#park(model);
    this.#source.flush();
    this.#playback.advance(elapsed * 1e6, now);
    if (model && this.#playback.playing) this.#source.track(lineAt(model, this.#playback.at(now)));
    const folds = { isOpen: (card: string) => this.#folds.isOpen(view.lab?.id ?? '', card) };
    const others = live ? [] : store.others;
    const tab = this.#selectedTab(others.length > 0);
    const beside = tab === 'compare' ? comparedRun(others, folds) : undefined;
    const layout = [
      this.#width,
      innerHeight,
      language,
      folds.isOpen(lanesFold),
      tab,
      others.length,
      beside?.header.run,
    ];
    this.#fit.begin(live ? undefined : model, [...layout, view.scene, view.client, store.interview?.collapsed].join());
    this.#easeAxis(elapsed, goalOf({ now, live, beside }));
    const at = live ? now : this.#playback.at(now);
    if (at !== this.#lastPlayhead) this.#zoom = followingPlayhead({ zoom: this.#zoom, at, axisEnd: this.#axisEnd });
    this.#lastPlayhead = at;
    return {
      t: stringsOf(language),
      language,
      view,
      exercise,
      lesson: store.lesson,
      interview: store.interview,
      practice: store.practice,
      coverage,
      stepStatus: store.stepStatus,
      typed: this.#keyboard.typed,
      model,
      others,
      beside,
      live,
      now,
      at,
      clock: live ? Math.floor(now / clockInterval) * clockInterval : at,
      playing: this.#playback.playing,
      speed: this.#playback.speed,
      axisEnd: this.#axisEnd,
      zoom: this.#zoom,
      source: this.#source.line,
      width: Math.max(220, this.#width),
      hover: this.#hover,
      tab,
      lanes: this.#fit.lanes,
      diagramHeight: this.#fit.diagramHeight,
      folds,
      act: this.#actions,
    };
  }

  #easeAxis(elapsed: number, goal: number): void {
    const { model } = this.#store;
    const jumps = this.#still.matches || model?.position || (model?.size ?? 0) > maxAnimatedEvents;
    const share = jumps ? 1 : 1 - Math.exp(-elapsed / easing);
    const next = this.#axisEnd + (goal - this.#axisEnd) * share;
    this.#axisEnd = Math.abs(goal - next) < goal / 1000 ? goal : next;
  }

  /** After each move, selects the newest row. The host marks the lines at which the processes now wait. */
  #followMove(model: RunModel | undefined): void {
    if (model?.position === this.#position) return;
    this.#position = model?.position;
    if (!model?.position || model.verdict) return;
    this.#playback.follow();
    this.#source.select(undefined, 'run');
  }

  /** Moves the playhead to the run's consequence when the run ends. */
  #park(model: RunModel | undefined): void {
    if (!model?.verdict || model.verdict === this.#parkedFor) return;
    this.#parkedFor = model.verdict;
    const { time, line } = openingSelection(model, !!model.position || defaultTab(this.#store.view.lab) === 'sequence');
    this.#playback.seek(time);
    // A run that is not displayed must not replace the code in the editor.
    const { scene, client, page } = this.#store.view;
    const isSelected = page !== 'question' && model.header.scene === scene && model.header.client === client;
    const isShown = model.position || (this.#store.practice?.showsRun ?? (isAppRun(model) || isSelected));
    this.#source.select(isShown ? (line ?? lineAt(model, time)) : undefined, 'run');
  }
}

/** Returns the time at which the axis should end, in nanoseconds. In a comparison, the axis covers both runs. */
function goalOf({ now, live, beside }: Pick<Frame, 'now' | 'live' | 'beside'>): number {
  return fittingEnd(Math.max(now, beside?.end ?? 0), live);
}
