/** Runs in the page before the panel's script. Stubs the VS Code webview API and exposes test helpers as `host`. */
import type { FromPanel } from '../../../src/common/protocol/panel-messages.ts';

interface Theme {
  readonly kind: string;
  readonly classes: readonly string[];
  readonly variables: Readonly<Record<string, string>>;
}

declare const theme: Theme;

const posted: FromPanel[] = [];
/** The state that the panel saved with `setState`. */
let savedState: unknown;

/**
 * Applies a theme the way VS Code does. Sets the color variables on the root element and the theme kind on the body.
 */
function dress(theme: Theme): void {
  const { style } = document.documentElement;
  style.cssText = '';
  for (const [name, value] of Object.entries(theme.variables)) style.setProperty(name, value);
  style.background = 'var(--vscode-editor-background)';
  document.body.className = theme.classes.join(' ');
  document.body.setAttribute('data-vscode-theme-kind', theme.kind);
}

/**
 * Resolves once a condition is true, checking it on every frame.
 * @throws Error if the condition is still false after 10 s.
 */
async function until(condition: () => boolean): Promise<void> {
  const limit = performance.now() + 10_000;
  while (!condition()) {
    if (performance.now() > limit) throw new Error(`Timed out after 10 s waiting for ${condition}`);
    await frame();
  }
}

/** Resolves with true once an element's markup has been stable for three frames. */
async function still(element: Element): Promise<boolean> {
  for (let same = 0, last = ''; same < 3; ) {
    const now = element.outerHTML;
    same = now === last ? same + 1 : 0;
    last = now;
    await frame();
  }
  return true;
}

/** Returns the name of the focused element, even if it is inside a toolkit control's shadow DOM. */
function focused(): string {
  const inside = (element: Element | null): Element | null => {
    const inner = element?.shadowRoot?.activeElement;
    return inner ? inside(inner) : element;
  };
  const element = inside(document.activeElement);
  const host = document.activeElement;
  const name = element?.getAttribute('aria-label') ?? host?.getAttribute('aria-label') ?? host?.textContent ?? '';
  return name.trim();
}

const shades = new Map<string, readonly number[]>();
const canvas = new OffscreenCanvas(1, 1).getContext('2d', { willReadFrequently: true });

/** Returns the RGB values of a CSS color painted over a background. */
function shade(colour: string, behind: readonly number[]): readonly number[] {
  const name = `${colour} on ${behind}`;
  const known = shades.get(name);
  if (known) return known;
  if (!canvas) throw new Error('no canvas');
  canvas.fillStyle = `rgb(${behind.join(' ')})`;
  canvas.fillRect(0, 0, 1, 1);
  canvas.fillStyle = colour;
  canvas.fillRect(0, 0, 1, 1);
  const seen = [...canvas.getImageData(0, 0, 1, 1).data.slice(0, 3)];
  shades.set(name, seen);
  return seen;
}

function luminance(rgb: readonly number[]): number {
  const [r = 0, g = 0, b = 0] = rgb.map((part) => {
    const share = part / 255;
    return share <= 0.04045 ? share / 12.92 : ((share + 0.055) / 1.055) ** 2.4;
  });
  return 0.2126 * r + 0.7152 * g + 0.0722 * b;
}

/** Finds HTML text with a WCAG 2 contrast ratio below `minRatio`. Disabled controls are ignored. */
function weakWords(minRatio: number): string[] {
  const weak: string[] = [];
  const behind = (element: Element | null): readonly number[] => {
    if (!element) return [255, 255, 255];
    return shade(getComputedStyle(element).backgroundColor, behind(element.parentElement));
  };
  for (const element of document.querySelectorAll<HTMLElement>('main *')) {
    const words = [...element.childNodes]
      .filter((n) => n.nodeType === Node.TEXT_NODE)
      .map((n) => n.nodeValue?.trim())
      .join('');
    if (words === '' || element.closest('svg, [disabled], vscode-button, vscode-link')) continue;
    const ground = behind(element);
    const [a, b] = [luminance(shade(getComputedStyle(element).color, ground)), luminance(ground)];
    const ratio = (Math.max(a, b) + 0.05) / (Math.min(a, b) + 0.05);
    if (ratio < minRatio) weak.push(`${words} ${ratio.toFixed(2)}`);
  }
  return weak;
}

/** Returns layout problems: horizontal overflow in the page or a radio group, and overlapping timeline labels. */
function misfits(): string[] {
  const wide = [document.documentElement, ...document.querySelectorAll('.choice')].flatMap((element) => {
    const excess = element.scrollWidth - element.clientWidth;
    return excess > 0 ? [`${element.className || 'the page'} is ${excess} px too wide`] : [];
  });
  const rows = [document, ...document.querySelectorAll('.lane')].map((row, i) => [
    ...row.querySelectorAll(i === 0 ? '.tick' : '.owner, .down-text'),
  ]);
  const over = rows.flatMap((words) =>
    words.flatMap((one, i) =>
      words
        .slice(i + 1)
        .flatMap((other) => (overlaps(one, other) ? [`${one.textContent} overlaps ${other.textContent}`] : [])),
    ),
  );
  return [...wide, ...over];
}

/** Returns whether two labels overlap or are close enough to read as one word. */
function overlaps(one: Element, other: Element): boolean {
  const [a, b] = [one.getBoundingClientRect(), other.getBoundingClientRect()];
  return a.left < b.right + 2 && b.left < a.right + 2 && a.top < b.bottom && b.top < a.bottom;
}

const painted = { seen: [] as [count: number, at: number][], longTasks: [] as number[], frames: 0 };

/** Resolves in the first task after the next frame, when that frame has been painted. */
function afterPaint(): Promise<unknown> {
  return new Promise((done) => {
    const { port1, port2 } = new MessageChannel();
    port1.onmessage = done;
    requestAnimationFrame(() => port2.postMessage(null));
  });
}

/** Starts recording the timeline's event count and paint time after each change. */
function watch(): void {
  new PerformanceObserver((list) => painted.longTasks.push(...list.getEntries().map((task) => task.duration))).observe({
    type: 'longtask',
  });
  // The browser paints a DOM change in the next frame. To measure the paint time, post a message during that frame. The
  // message is delivered just after the paint.
  const { port1, port2 } = new MessageChannel();
  port1.onmessage = ({ data }) => {
    painted.frames++;
    painted.seen.push([data, performance.timeOrigin + performance.now()]);
  };
  new MutationObserver((changes) => {
    const timeline = changes.at(-1)?.target as Element;
    const count = Number(timeline.getAttribute('data-events'));
    requestAnimationFrame(() => port2.postMessage(count));
  }).observe(document, { subtree: true, attributeFilter: ['data-events'] });
}

/** Posts a message and returns the milliseconds until `count` events have been painted. */
async function timeToPaint(message: unknown, count: number): Promise<number> {
  const began = performance.now();
  window.postMessage(message, '*');
  do await afterPaint();
  while (Number(document.querySelector('[data-events]')?.getAttribute('data-events')) < count);
  return performance.now() - began;
}

function frame(): Promise<unknown> {
  return new Promise((drawn) => requestAnimationFrame(drawn));
}

document.addEventListener('securitypolicyviolation', (e) =>
  console.error(`policy: ${e.violatedDirective} ${e.sourceFile}`),
);
new MutationObserver((_, observer) => {
  if (!document.body) return;
  observer.disconnect();
  // Apply the theme before the panel's script runs.
  dress(theme);
}).observe(document, { childList: true, subtree: true });

Object.assign(window, {
  acquireVsCodeApi: () => ({
    postMessage: (message: FromPanel) => posted.push(message),
    getState: () => savedState,
    setState: (state: unknown) => {
      savedState = state;
    },
  }),
  host: {
    dress,
    until,
    watch,
    painted: () => painted,
    timeToPaint,
    still,
    focused,
    weakWords,
    misfits,
    keepsSomething: () => savedState !== undefined,
    /** Returns the messages that the panel has posted since the last call. */
    take: () => posted.splice(0),
    ready: () => posted.some((message) => message.type === 'ready'),
    /** Posts messages to the panel and waits until it has rendered them, including any relayout after a resize. */
    send: async (...messages: readonly unknown[]) => {
      for (const message of messages) {
        const received = new Promise((resolve) => window.addEventListener('message', resolve, { once: true }));
        window.postMessage(message, '*');
        await received;
      }
      for (let i = 0; i < 3; i++) await frame();
    },
  },
});
