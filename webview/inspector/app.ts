/** Stores the Inspector's state and redraws the view at a limited rate. No timer runs while the view is idle. */
import { render } from 'lit';
import type { InspectorStatus, ReceivedMessage } from '../../src/common/protocol/inspector/panel-messages.ts';
import type { Inspection } from '../../src/common/protocol/inspector/state.ts';
import type { Language } from '../../src/common/text/text.ts';
import type { SessionView, View } from './context.ts';
import { Playback } from './model/playback.ts';
import { Recording } from './model/recording.ts';
import { StableRows } from './model/stable-rows.ts';
import { SteadyHeadline } from './model/steady-headline.ts';
import { headlineAt } from './parts/headline.ts';
import { Preferences } from './preferences.ts';
import { SteadyLayout, settleTime } from './steady-layout.ts';

/**
 * Time between frames in milliseconds:
 * - busy: while events are arriving
 * - recent: shortly after an event
 * - quiet: when only the displayed times are changing
 */
const intervals = { busy: 12, recent: 200, quiet: 1000 } as const;
/** Durations shorter than this many milliseconds are displayed with a precision of 0.1 s. */
const recentTime = 10_000;
/** Combined horizontal padding and border width of the page and a card, in pixels. */
const insets = { normal: 50, compact: 24 } as const;
const shortWindow = matchMedia('(max-height: 599px)');

export type Page = (view: View, session: SessionView | undefined) => unknown;

export class InspectorApp {
  readonly #root = document.body.appendChild(document.createElement('main'));
  readonly #layout = new SteadyLayout(this.#root, () => this.#schedule());
  readonly #lists = new Map<string, StableRows<{ readonly id: string }>>();
  readonly #page: Page;
  readonly #post: View['post'];
  #language: Language = 'en';
  #status: InspectorStatus | undefined;
  #playback: Playback | undefined;
  #preferences = new Preferences();
  #headline = new SteadyHeadline();
  /** The inspection time reported in the last message (nanoseconds), and that message's arrival time (milliseconds). */
  #clock = { now: 0, receivedAt: 0 };
  #nextFrameAt = 0;
  #lastDrawCost = 0;
  #isScheduled = false;
  #changedByUser = false;
  #tick: ReturnType<typeof setTimeout> | undefined;

  constructor(page: Page, post?: View['post']) {
    this.#page = page;
    this.#post = post;
    let width = 0;
    new ResizeObserver(() => {
      if (width !== this.#root.clientWidth) this.#change(() => (width = this.#root.clientWidth));
    }).observe(this.#root);
    shortWindow.addEventListener('change', () => this.#change(() => {}));
  }

  receive(message: ReceivedMessage): void {
    if (message.type === 'events') {
      this.#clock = { now: message.now, receivedAt: performance.now() };
      this.#playback?.source.add(message.events);
      // While the view is paused, redraw only if a server or an active fault may have changed.
      const changesStatus = message.events.some(
        (event) => event.type === 'state' && /^(server|client)\//.test(event.key),
      );
      if (!this.#playback?.isPaused || changesStatus) this.#schedule();
      return;
    }
    this.#change(() => {
      if (message.type === 'hello') this.#language = message.language;
      else if (message.type === 'status') this.#status = message.status;
      else this.#load(message.inspection);
    });
  }

  #load(inspection: Inspection): void {
    this.#clock = { now: inspection.now, receivedAt: performance.now() };
    // The extension host resends the current session when a hidden panel becomes visible again.
    if (this.#playback?.source.header.startedAt === inspection.header.startedAt) {
      this.#playback.source = new Recording(inspection, this.#playback.source.colours);
      this.#playback.advance(inspection.now);
      return;
    }
    this.#preferences = new Preferences();
    this.#headline = new SteadyHeadline();
    this.#lists.clear();
    this.#playback = new Playback(inspection);
    if (this.#post) return;
    this.#playback.pause();
    this.#playback.fit();
  }

  #change(apply: () => void): void {
    apply();
    this.#changedByUser = true;
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    const onFrame = (time: number): void => {
      if (!this.#changedByUser && time < this.#nextFrameAt) requestAnimationFrame(onFrame);
      else {
        this.#isScheduled = false;
        const began = performance.now();
        if (this.#status) this.#draw(this.#status);
        // Lower the frame rate on a slow machine. Otherwise there would be no time to process messages, and the view
        // would fall behind. A single slow frame is usually caused by garbage collection, so the rate drops only after
        // two slow frames in a row.
        const cost = performance.now() - began;
        const rest = 2 * Math.min(cost, this.#lastDrawCost);
        this.#lastDrawCost = cost;
        this.#nextFrameAt = time + Math.min(Math.max(intervals.busy, rest), intervals.recent);
      }
    };
    requestAnimationFrame(onFrame);
  }

  #draw(status: InspectorStatus): void {
    const [language, playback, root] = [this.#language, this.#playback, this.#root];
    const silence = performance.now() - this.#clock.receivedAt;
    if (status.phase === 'live') playback?.advance(this.#clock.now + Math.round(silence * 1e6));
    const view: View = { language, status, post: this.#post, localize: (text) => text[language] };
    const session = playback && this.#sessionView(view, playback);
    if (this.#changedByUser) {
      document.documentElement.lang = language;
      Object.assign(root.dataset, { phase: status.phase, mode: status.mode });
      root.classList.toggle('compact', shortWindow.matches);
    }
    this.#layout.update(() => render(this.#page(view, session), root), this.#changedByUser || !session?.isLive);
    this.#changedByUser = false;
    clearTimeout(this.#tick);
    // Keep redrawing until the layout has settled. A finished item's row is removed after `settleTime`, and the empty
    // space collapses after another `settleTime`.
    if (session?.isLive && (playback?.isMoving || this.#headline.isPending || silence < 2.5 * settleTime)) {
      const isExpiring = session.moment.locks.some(
        ({ lease }) =>
          lease && lease.until > session.playback.at && lease.until - session.playback.at < recentTime * 1e6,
      );
      this.#tick = setTimeout(
        () => this.#schedule(),
        silence < recentTime || isExpiring ? intervals.recent : intervals.quiet,
      );
    }
  }

  #sessionView(view: View, playback: Playback): SessionView {
    const preferences = this.#preferences;
    const isLive = view.status.phase === 'live' && !playback.isPaused;
    const keepsRows = isLive && !this.#changedByUser;
    const policy = {
      now: performance.now(),
      linger: keepsRows ? settleTime : 0,
      inUse: isLive ? this.#layout.rowsInUse() : new Set<string>(),
    };
    return {
      ...view,
      playback,
      preferences,
      isLive,
      isCompact: shortWindow.matches,
      headline: this.#headline.update(headlineAt(playback, preferences, isLive), policy.now, !keepsRows),
      announced: this.#headline.announced,
      inUse: policy.inUse,
      moment: playback.recording.at(playback.at),
      width: this.#root.clientWidth - (shortWindow.matches ? insets.compact : insets.normal),
      change: (apply) => this.#change(apply),
      rows: <T extends { readonly id: string }>(list: string, items: readonly T[], initialLimit?: number) => {
        const rows = (this.#lists.get(list) ?? new StableRows()) as StableRows<T>;
        this.#lists.set(list, rows);
        return rows.update(items, { ...policy, limit: preferences.limitOf(list, initialLimit) });
      },
    };
  }
}
