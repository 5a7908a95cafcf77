/**
 * Measures end-to-end latency from a client's event to the screen, at about 1,000 events per second. The setup consists
 * of ten client processes, a real Redis server, the lab process and the panel in a real browser. The host-side code
 * runs in this process. The benchmark reports two runs, because the page's code has not been JIT-compiled yet in the
 * first run.
 * Usage: [CHROMIUM=/usr/bin/chromium] node scripts/bench/live-latency.ts [lab] [scene] [client]
 * The lab `busy-sequence` shows the same load as a sequence diagram. A built-in lab runs at its own event rate.
 *
 * Clients timestamp their events, and the page reports when each event is painted. All timestamps come from this
 * machine's clock. Messages reach the page as JSON over a socket, just like messages from VS Code's extension host.
 */

import { fork } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { cpus } from 'node:os';
import { join } from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { setTimeout as delay } from 'node:timers/promises';
import type { HistoryEvent } from '../../src/common/protocol/history.ts';
import type { ViewMessage } from '../../src/common/protocol/panel-state.ts';
import { WindowSession } from '../../src/extension/labs/window-session.ts';
import { LabProcess } from '../../src/extension/processes/lab-process.ts';
import { PanelBrowser } from '../../test/support/panel/panel-browser.ts';
import { latencySummary, type Painted, paintLatencies } from './paint-latency.ts';

const [labId = 'busy', scene = 'busy', client = 'naive'] = process.argv.slice(2);
const entry = join(import.meta.dirname, '../../test/support/busy/lab-process.ts');
const browser = await PanelBrowser.start();
const panel = await browser.open({ connects: true });
const events: HistoryEvent[] = [];
const arrivals: number[] = [];
/** The run's start time in epoch milliseconds. The time is estimated from the message that was delivered fastest. */
let zero = Number.POSITIVE_INFINITY;
/** Whether the run's header has arrived. */
let counting = false;

function take(message: ViewMessage): void {
  const at = performance.timeOrigin + performance.now();
  const changes = message.type === 'batch' ? message.changes : [];
  if (changes.some((change) => change.type === 'run')) counting = true;
  if (counting && message.now > 0) zero = Math.min(zero, at - message.now / 1e6);
  for (const change of changes) {
    if (!counting || change.type !== 'events') continue;
    for (const event of change.events) {
      events.push(event);
      arrivals.push(at);
    }
  }
  stream.write(`data: ${JSON.stringify({ type: 'view', message })}\n\n`);
}

const server = createServer().listen(0, '127.0.0.1');
await once(server, 'listening');
const connected = once(server, 'request');
const { port } = server.address() as AddressInfo;
await panel.page.evaluate(
  `void (new EventSource('http://127.0.0.1:${port}').onmessage = ({ data }) => window.postMessage(JSON.parse(data), '*'))`,
);
const [, stream] = (await connected) as [unknown, ServerResponse];
stream.writeHead(200, { 'content-type': 'text/event-stream', 'access-control-allow-origin': '*' });

const session = new WindowSession();
const lab = new LabProcess(() => fork(entry, [], { stdio: ['ignore', 'pipe', 'inherit', 'ipc'] }), {
  view: (message) => take(session.receive(message)),
  log: () => {},
});
const loop = monitorEventLoopDelay({ resolution: 5 });
try {
  await lab.request({ method: 'configure', settings: { runtime: 'processes' } });
  await lab.request({ method: 'snapshot' });
  await lab.request({ method: 'open', lab: labId });
  await panel.page.evaluate('host.watch()');
  await waitUntilIdle();
  await measure('first');
  await measure('next');
} finally {
  await lab.dispose();
  await browser.close();
  server.close();
}

/**
 * Waits until the machine is idle. A full Chromium build spends several seconds loading its own UI after launch. That
 * work would distort the results, because a real editor finishes loading long before a scene runs.
 */
async function waitUntilIdle(): Promise<void> {
  const idle = (): number => cpus().reduce((sum, { times }) => sum + times.idle, 0) / cpus().length;
  for (let second = 0; second < 60; second++) {
    const before = idle();
    await delay(1000);
    if (idle() - before > 900) return;
  }
  throw new Error('The machine did not become idle within 60 s. Stop other work and try again.');
}

async function measure(which: string): Promise<void> {
  const before = await panel.page.evaluate<Painted>('host.painted()');
  [events.length, arrivals.length, zero, counting] = [0, 0, Number.POSITIVE_INFINITY, false];
  loop.reset();
  loop.enable();
  await lab.request({ method: 'run', scene, client });
  loop.disable();
  if (events.filter(({ index }) => index === 0).length > 1)
    throw new Error('The machine was overloaded, so the scene ran twice. Stop other work and try again.');
  await panel.until(`host.painted().seen.at(-1)?.[0] >= ${events.length}`);
  const { seen, longTasks, frames } = await panel.page.evaluate<Painted>('host.painted()');

  const stamps = events.map((event) => zero + event.time / 1e6);
  const toHost = stamps.map((stamp, i) => (arrivals[i] ?? 0) - stamp);
  const toScreen = paintLatencies(stamps, seen.slice(before.seen.length));
  const seconds = ((stamps.at(-1) ?? 0) - (stamps[0] ?? 0)) / 1000;
  const many = longTasks.length - before.longTasks.length;
  console.log(
    `${which} run: ${events.length} events in ${seconds.toFixed(1)} s, ${frames - before.frames} frames painted, ${many} long tasks in the page`,
  );
  console.log(`  client event to host:   ${latencySummary(toHost)}`);
  console.log(`  client event to screen: ${latencySummary(toScreen)}`);
  // Subtract the 5 ms sampling interval, which is included in every event loop delay reading.
  const blocked = [50, 99, 100].map(
    (share) => `p${share} ${Math.max(0, loop.percentile(share) / 1e6 - 5).toFixed(1)} ms`,
  );
  console.log(`  host event loop delay:  ${blocked.join(', ')}`);
}
