/**
 * Measures the panel's event-to-screen latency in a real browser.
 * Usage: node scripts/bench/panel.ts [seconds]
 *
 * Like the lab process, this script timestamps events and sends one batch per frame. After each paint, the page records
 * how many events are in the timeline. The script and the page use the same system clock.
 */
import { availableParallelism, loadavg } from 'node:os';
import type { HistoryEvent, RunHeader } from '../../src/common/protocol/history.ts';
import { PanelBrowser } from '../../test/support/panel/panel-browser.ts';
import { viewOf } from '../../test/support/panel/panel-views.ts';
import { latencySummary, type Painted, paintLatencies } from './paint-latency.ts';

const seconds = Number(process.argv[2] ?? 20);
/** `rate` is the number of events per second. `frame` is the interval between batches, in milliseconds. */
const rate = 1000;
const frame = 16;
const processes = ['A', 'B', 'C'];

const header: RunHeader = {
  type: 'run',
  format: 1,
  run: 'bench',
  lab: 'redis-lock',
  scene: 'wrong-release',
  client: 'naive',
  runtime: 'processes',
  startedAt: new Date().toISOString(),
  processes,
  services: [{ id: 'redis', kind: 'redis', version: '8.4.0' }],
};

/** Generates events for clients that are trying to acquire a lock. Every tenth attempt succeeds. */
function* events(): Generator<(time: number) => HistoryEvent, never> {
  let index = 0;
  for (let op = 0; ; op++) {
    const process = processes[op % processes.length] as string;
    const fields = { process, op, parent: 1e9, key: 'lock', operation: 'redis.set' };
    const won = op % 10 === 0;
    yield (time) => ({ type: 'invoke', index: index++, time, ...fields, value: [`${index}`] });
    yield (time) => ({ type: 'ok', index: index++, time, ...fields, value: won ? `${index}` : null });
    if (won)
      yield (time) => ({
        type: 'state',
        index: index++,
        time,
        service: 'redis',
        key: 'lock',
        value: `${index}`,
        owner: process,
        left: 1e9,
        cause: 'set',
      });
  }
}

const browser = await PanelBrowser.start();
try {
  console.log(await idle(browser));
  console.log(await latency(browser));
  console.log(await snapshot(browser));
} finally {
  await browser.close();
}

/** Measures the frame rate of an idle page, which is the best this machine can do under its current load. */
async function idle(from: PanelBrowser): Promise<string> {
  const panel = await from.open();
  await panel.page.evaluate('host.watch()');
  await new Promise((resolve) => setTimeout(resolve, 3000));
  const { frames } = await panel.page.evaluate<Painted>('host.painted()');
  await panel.close();
  return `${availableParallelism()} cores, load ${loadavg()[0]?.toFixed(1)}; an idle page paints ${(frames / 3).toFixed(0)} frames per second`;
}

async function latency(from: PanelBrowser): Promise<string> {
  const panel = await from.open();
  await panel.snapshot(viewOf({ header, events: [] }, { phase: 'running' }), 0);
  await panel.page.evaluate('host.watch()');
  const source = events();
  const stamps: number[] = [];
  const began = performance.now();
  const now = (): number => performance.now() - began;
  const waiting: Promise<void>[] = [];
  let seq = 0;
  while (now() < seconds * 1000) {
    await new Promise((resolve) => setTimeout(resolve, frame));
    const due = Math.floor((now() / 1000) * rate) - stamps.length;
    const batch: HistoryEvent[] = [];
    for (let i = 0; i < due; i++) {
      // Spread the timestamps evenly over the time since the last batch, as real events would be.
      const time = (stamps.length / rate) * 1e9;
      stamps.push(performance.timeOrigin + began + (stamps.length / rate) * 1000);
      batch.push(source.next().value(Math.round(time)));
    }
    const message = { type: 'batch', seq: ++seq, now: now() * 1e6, changes: [{ type: 'events', events: batch }] };
    waiting.push(panel.page.evaluate(`window.postMessage(${JSON.stringify({ type: 'view', message })}, '*')`));
  }
  await Promise.all(waiting);
  await panel.until(`host.painted().seen.at(-1)?.[0] >= ${stamps.length}`);
  const { seen, longTasks, frames } = await panel.page.evaluate<Painted>('host.painted()');
  await panel.close();
  return [
    `${stamps.length} events in ${seconds} s, ${frames} frames painted (${(frames / seconds).toFixed(0)} per second)`,
    `event to screen: ${latencySummary(paintLatencies(stamps, seen))}`,
    `long tasks (over 50 ms): ${longTasks.length}${longTasks.length > 0 ? `, max ${Math.max(...longTasks).toFixed(0)} ms` : ''}`,
  ].join('\n');
}

async function snapshot(from: PanelBrowser): Promise<string> {
  const panel = await from.open();
  const source = events();
  const all = Array.from({ length: 20_000 }, (_, i) => source.next().value(i * 1e6));
  const message = {
    type: 'view',
    message: { type: 'snapshot', seq: 0, now: -1, view: viewOf({ header, events: all }) },
  };
  const took = await panel.page.evaluate<number>(`host.timeToPaint(${JSON.stringify(message)}, ${all.length})`);
  await panel.close();
  return `snapshot of ${all.length} events painted in ${took.toFixed(0)} ms`;
}
