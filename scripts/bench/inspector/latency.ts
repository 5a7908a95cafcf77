/**
 * Measures command-to-screen latency in a real VS Code instance (code-server in Chromium). Timing starts when a Redis
 * command is sent, and ends when the Inspector paints a frame that shows the reply. Every command acquires or releases
 * a lock. The benchmark sends enough commands to fill the Inspector's buffer of recent events.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import type { Frame } from 'playwright-core';
import { windowLimits } from '../../../src/common/inspector/event-window.ts';
import { CodeServer } from '../../../test/support/editor/code-server.ts';
import { InspectorEditor } from '../../../test/support/editor/inspector-editor.ts';
import { Window } from '../../../test/support/editor/vscode.ts';
import { startBrowser } from '../../../test/support/panel/panel-browser.ts';
import { installCodeServer } from '../../setup/code-server.ts';
import { provideExtension } from '../../setup/vsix.ts';
import { paintLatencies } from '../paint-latency.ts';
import { quantile } from '../statistics.ts';

const commandsPerSecond = 1000;
const lockCount = 5;
/**
 * Each round's name and command count. The heap is not measured after the first round, because measuring it forces a
 * garbage collection that would distort the second round.
 */
const rounds = [
  ['cold start', windowLimits.changes],
  ['full window', 30_000],
  ['after a forced collection', 15_000],
] as const;
const release = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end";

type Paint = readonly [command: number, time: number];

/**
 * A page script that records paint times. The panel updates the DOM in an animation frame callback, so a message posted
 * during the update is delivered after that frame is painted.
 */
const recordPaints = `{
  window.paints = [];
  const { port1, port2 } = new MessageChannel();
  port1.onmessage = ({ data }) => paints.push([data, Date.now()]);
  new MutationObserver(() => {
    const replied = [...document.querySelectorAll('.commands li')].map((row) => /.*#(\\d+).*→ (OK|1)/s.exec(row.textContent));
    const latest = replied.findLast(Boolean);
    if (latest) port2.postMessage(Number(latest[1]));
  }).observe(document.querySelector('main'), { subtree: true, characterData: true, childList: true });
}`;

export async function run(): Promise<void> {
  await Promise.all([installCodeServer(), provideExtension()]);
  await using server = await CodeServer.start({
    settings: {
      'distributedLab.runtime': 'processes',
      'distributedLab.sandbox.servers': ['redis'],
      // Without a GPU, rounded corners and shadows dominate the cost of compositing the window.
      'workbench.experimental.modernUI': false,
      'workbench.shadows': false,
    },
  });
  await using browser = await startBrowser();
  // At this window size, the panel is as wide as it would be next to an editor. The locks, timeline and commands are
  // all visible.
  const window = await Window.open(browser, server.url, { width: 1000, height: 1150 });
  await window.ready();
  const editor = new InspectorEditor(window);
  const panel = await editor.start();
  const url = (await editor.variables())['REDIS_URL'];
  if (!url) throw new Error('The sandbox has no Redis.');
  const redis = new Redis(url);
  using cleanup = new DisposableStack();
  cleanup.defer(() => redis.disconnect());
  await redis.ping();
  await panel.evaluate(recordPaints);
  const devTools = await window.page.context().newCDPSession(window.page);
  const table: Record<string, object> = {};
  let sent = 0;
  for (const [name, count] of rounds) {
    const figures = await measureRound(redis, panel, sent, count);
    sent += count;
    table[name] = figures;
    if (name === 'cold start') continue;
    await devTools.send('HeapProfiler.collectGarbage');
    const { usedSize } = await devTools.send('Runtime.getHeapUsage');
    table[name] = { ...figures, 'window heap MB': Math.round(usedSize / 1e6) };
  }
  await window.screenshot('inspector-latency');
  console.table(table);
}

/** Sends at a fixed rate without waiting for replies. Returns the time at which each command was sent. */
async function sendCommands(redis: Redis, first: number, count: number): Promise<number[]> {
  const sentAt: number[] = [];
  const replies: Promise<unknown>[] = [];
  for (const began = Date.now(); sentAt.length < count; await sleep(2)) {
    const due = Math.min(count, ((Date.now() - began) * commandsPerSecond) / 1000);
    while (sentAt.length < due) {
      const number = first + sentAt.length;
      const key = `lock:order:${number % lockCount}`;
      const acquires = number % (2 * lockCount) < lockCount;
      sentAt.push(Date.now());
      replies.push(
        acquires
          ? redis.set(key, `#${number}`, 'PX', 30_000, 'NX')
          : redis.eval(release, 1, key, `#${number - lockCount}`, `#${number}`),
      );
    }
  }
  await Promise.all(replies);
  return sentAt;
}

async function measureRound(redis: Redis, panel: Frame, first: number, count: number): Promise<object> {
  const sentAt = await sendCommands(redis, first, count);
  const paints: Paint[] = [];
  for (const deadline = Date.now() + 60_000; paints.at(-1)?.[0] !== first + count - 1; ) {
    if (Date.now() > deadline) throw new Error('The panel did not show the last command within 60 s.');
    await sleep(200);
    paints.push(...(await panel.evaluate<Paint[]>('paints.splice(0)')));
  }
  const shown = paints.map(([command, time]): Paint => [command - first + 1, time]);
  const latencies = paintLatencies(sentAt, shown);
  const seconds = ((sentAt.at(-1) ?? 0) - (sentAt[0] ?? 0)) / 1000;
  return {
    'commands/s': Math.round(count / seconds),
    'frames/s': Math.round(paints.length / seconds),
    'p50 ms': quantile(latencies, 0.5),
    'p99 ms': quantile(latencies, 0.99),
    'max ms': quantile(latencies, 1),
  };
}
