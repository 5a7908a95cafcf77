/** Runs in the page before the panel's script: the part of VS Code that a webview sees, and a hand for the test to reach it with. */
import type { FromPanel } from '../../../src/protocol/panel-messages.ts';

interface Theme {
  readonly kind: string;
  readonly classes: readonly string[];
  readonly variables: Readonly<Record<string, string>>;
}

declare const theme: Theme;

const posted: FromPanel[] = [];
/** What the panel keeps for itself. */
let kept: unknown;

/** Like VS Code's: the theme's colours on the document, its kind on the body. */
function dress(theme: Theme): void {
  const { style } = document.documentElement;
  style.cssText = '';
  for (const [name, value] of Object.entries(theme.variables)) style.setProperty(name, value);
  style.background = 'var(--vscode-editor-background)';
  document.body.className = theme.classes.join(' ');
  document.body.setAttribute('data-vscode-theme-kind', theme.kind);
}

/** Resolves once something is so, looked at each frame. @throws when it is not within 10 s */
async function until(fits: () => boolean): Promise<void> {
  const limit = performance.now() + 10_000;
  while (!fits()) {
    if (performance.now() > limit) throw new Error(`It did not come to this within 10 s: ${fits}`);
    await frame();
  }
}

/** Resolves with true once an element has been drawn the same for three frames. */
async function still(element: Element): Promise<boolean> {
  for (let same = 0, last = ''; same < 3; ) {
    const now = element.outerHTML;
    same = now === last ? same + 1 : 0;
    last = now;
    await frame();
  }
  return true;
}

/** The name of what has the focus, also inside a control of the toolkit. */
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

/** Red, green and blue of a colour as the canvas understands it, on a background. */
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

/** Words of HTML whose contrast with what is behind them (WCAG 2) is below `least`; those of disabled controls do not count. */
function weakWords(least: number): string[] {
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
    if (ratio < least) weak.push(`${words} ${ratio.toFixed(2)}`);
  }
  return weak;
}

/** What does not fit: a page or a choice that is wider than its place, and words of the timeline that stand over one another. */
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
        .flatMap((other) => (areOver(one, other) ? [`${one.textContent} is over ${other.textContent}`] : [])),
    ),
  );
  return [...wide, ...over];
}

/** Over one another, or so close that they read as one word. */
function areOver(one: Element, other: Element): boolean {
  const [a, b] = [one.getBoundingClientRect(), other.getBoundingClientRect()];
  return a.left < b.right + 2 && b.left < a.right + 2 && a.top < b.bottom && b.top < a.bottom;
}

const painted = { seen: [] as [count: number, at: number][], longTasks: [] as number[], frames: 0 };

/** Resolves when what was drawn in this frame is on the screen: the first task after it. */
function afterPaint(): Promise<unknown> {
  return new Promise((done) => {
    const { port1, port2 } = new MessageChannel();
    port1.onmessage = done;
    requestAnimationFrame(() => port2.postMessage(null));
  });
}

/** From now on notes how many events the timeline shows whenever it changes, with the time at which that was painted. */
function watch(): void {
  new PerformanceObserver((list) => painted.longTasks.push(...list.getEntries().map((task) => task.duration))).observe({
    type: 'longtask',
  });
  // What has changed is in the next frame; what is posted in the midst of that comes after it.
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

/** ms from posting a message until so many events are painted. */
async function timeToPaint(message: unknown, count: number): Promise<number> {
  const began = performance.now();
  window.postMessage(message, '*');
  do await afterPaint();
  while (Number(document.querySelector('.timeline')?.getAttribute('data-events')) < count);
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
  // Before the panel's own script runs.
  dress(theme);
}).observe(document, { childList: true, subtree: true });

Object.assign(window, {
  acquireVsCodeApi: () => ({
    postMessage: (message: FromPanel) => posted.push(message),
    getState: () => kept,
    setState: (state: unknown) => {
      kept = state;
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
    keepsSomething: () => kept !== undefined,
    /** What the panel has posted since the last call. */
    take: () => posted.splice(0),
    ready: () => posted.some((message) => message.type === 'ready'),
    /** Posts messages to the panel; resolves when it has drawn them, also in a width that is new to it. */
    send: async (...messages: readonly unknown[]) => {
      for (const message of messages) {
        const heard = new Promise((resolve) => window.addEventListener('message', resolve, { once: true }));
        window.postMessage(message, '*');
        await heard;
      }
      for (let i = 0; i < 3; i++) await frame();
    },
  },
});
