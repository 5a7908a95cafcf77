/**
 * Measures step mode in a real VS Code, from a key press until the panel has painted the new position. Each round plays
 * a challenge's solution and undoes its last move. The baseline for the undo is the same schedule, replayed by a lab
 * process that has no editor. Run `npm run package` first.
 * Usage: npm run bench:step [-- <rounds> [<lab>...]]
 */

import { fork } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import * as v from 'valibot';
import type { LabInfo } from '../../src/common/protocol/catalogue.ts';
import { solutionClient } from '../../src/common/protocol/client-ids.ts';
import { type ChallengeInfo, type StepState, stepState } from '../../src/common/protocol/step/step-state.ts';
import { describeLab } from '../../src/course/catalogue.ts';
import { findById } from '../../src/course/lookup.ts';
import { LabProcess } from '../../src/extension/processes/lab-process.ts';
import { labs } from '../../src/labs/index.ts';
import { CodeServer } from '../../test/support/editor/code-server.ts';
import { PanelPage } from '../../test/support/editor/panel-page.ts';
import { plain } from '../../test/support/editor/plain-ui.ts';
import { launchChromium, Window } from '../../test/support/editor/vscode.ts';
import { root } from '../setup/project-paths.ts';
import { digits, median, printTable, quantile, timed } from './statistics.ts';

/** The pause before each key press, in which a quick learner reads the position. */
const thinkMs = 1000;
const rounds = Number(process.argv[2] ?? 3);
const labIds = process.argv[3]
  ? process.argv.slice(3)
  : ['redis-lock', 'zk-session-pause', 'two-phase-commit', 'saga', 'idempotency'];

/** A page script that times the next key press. A task that an animation frame queues runs after that frame's paint. */
const timeUntilPainted = (moves: number): string => `void (window.painted = new Promise((resolve, reject) => {
  setTimeout(() => reject(new Error('The panel did not reach move ${moves}.')), 60000);
  let pressed;
  addEventListener('keydown', (event) => { pressed = event.timeStamp; }, { capture: true, once: true });
  new MutationObserver((_, observer) => {
    if (!document.querySelector('.step-mode[data-moves="${moves}"]')) return;
    observer.disconnect();
    requestAnimationFrame(() => setTimeout(() => resolve(performance.now() - pressed)));
  }).observe(document.body, { attributes: true, childList: true, subtree: true });
}))`;

interface Case {
  readonly lab: LabInfo;
  readonly challenge: ChallengeInfo;
  readonly client: string;
  readonly schedule: readonly string[];
  /** The durations without the editor, in milliseconds. */
  readonly replays: readonly number[];
}

/** Measures the baseline for a lab's first challenge, on its flawed client or on the Java solution. */
async function withoutPanel(id: string, language?: 'java'): Promise<Case> {
  const lab = await describeLab(findById('lab', labs, id));
  const challenge = lab.challenges?.[0];
  if (!challenge) throw new Error(`${id} has no challenge.`);
  const client = language ? solutionClient : challenge.client;
  const child = new LabProcess(() => fork(join(root, 'dist', 'lab-process.mjs'), { silent: true }), { log: () => {} });
  try {
    await child.request({ method: 'configure', settings: { runtime: 'processes' } });
    await child.request({ method: 'open', lab: id });
    const program = language && String(await child.request({ method: 'build', lab: id, client, language }));
    const play = async (moves: string[], adapt = false): Promise<StepState> =>
      v.parse(
        stepState,
        await child.request({ method: 'step', challenge: challenge.id, client, program, moves, adapt }),
      );
    const schedule = (await play(challenge.solution, language !== undefined)).played.map(({ move }) => move);
    const replays: number[] = [];
    for (let round = 0; round < rounds; round++) {
      await play(schedule);
      await delay(thinkMs);
      replays.push(await timed(() => play(schedule.slice(0, -1))));
    }
    return { lab, challenge, client, schedule, replays };
  } finally {
    await child.dispose();
  }
}

async function inEditor(
  window: Window,
  { lab, challenge, client, schedule }: Case,
): Promise<Record<'moves' | 'undos', number[]>> {
  const code = findById('client', lab.clients, client).title.en;
  await window.command('Distributed Lab: Step Mode…', lab.title.en, challenge.title.en, code);
  const panel = new PanelPage(window);
  const frame = await window.panel();
  const press = async (key: string, reached: number): Promise<number> => {
    await frame.evaluate(timeUntilPainted(reached));
    await delay(thinkMs);
    await window.page.keyboard.press(key);
    const ms = await frame.evaluate<number>('window.painted');
    await panel.position(reached);
    return ms;
  };
  const moves: number[] = [];
  const undos: number[] = [];
  await panel.position(0);
  for (let round = 0; round < rounds; round++) {
    if (round > 0) await press('r', 0);
    for (const [i, move] of schedule.entries()) {
      const keys = (await frame.locator(`[data-move=${JSON.stringify(move)}]`).getAttribute('data-keys')) ?? '';
      await window.page.keyboard.type(keys.slice(0, -1));
      moves.push(await press(keys.slice(-1), i + 1));
    }
    undos.push(await press('u', schedule.length - 1));
  }
  return { moves, undos };
}

const cases: Case[] = [];
for (const id of labIds) cases.push(await withoutPanel(id));
const java = await withoutPanel('redis-lock', 'java');

await using server = await CodeServer.start({ settings: { ...plain, 'distributedLab.exerciseLanguage': 'java' } });
await using browser = await launchChromium();
const window = await Window.open(browser, server.url, { width: 1280, height: 720 });
await window.ready();
const rows: string[][] = [];
const builtIn: number[] = [];
for (const one of [...cases, java]) {
  const { moves, undos } = await inEditor(window, one);
  if (one !== java) builtIn.push(...moves);
  const [undo, replay] = [median(undos), median(one.replays)];
  rows.push([
    `${one.lab.id}/${one.challenge.id}${one === java ? ' (Java)' : ''}`,
    ...[moves.length, median(moves), quantile(moves, 0.95), undo, replay].map((value) => digits(value, 0)),
    digits(undo / replay, 2),
  ]);
}
printTable(['challenge', 'moves', 'p50 ms', 'p95 ms', 'undo ms', 'without panel ms', 'ratio'], rows);
console.log(`key press to paint, without Java: p95 ${digits(quantile(builtIn, 0.95), 0)} ms (n = ${builtIn.length})`);
