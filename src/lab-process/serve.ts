/** Serves a laboratory over Node's IPC channel until the channel closes, then ends everything that was started. */

import * as v from 'valibot';
import type { Lab } from '../engine/lab.ts';
import { Laboratory } from '../engine/laboratory.ts';
import { idOf, unknown } from '../engine/lookup.ts';
import { newSeed } from '../engine/search/random.ts';
import { builtLibrary } from '../libraries/build.ts';
import { programOf } from '../libraries/own-program.ts';
import type { LabInfo } from '../protocol/catalogue.ts';
import { HumanError, reportOf } from '../protocol/errors.ts';
import { type Answer, type Request, request } from '../protocol/host.ts';
import { libraries } from '../protocol/libraries.ts';
import { parseSettings, type Settings } from '../protocol/settings.ts';
import { text } from '../protocol/text.ts';
import { chooseRuntime } from '../runtimes/choose.ts';
import { diagnose } from '../runtimes/doctor.ts';
import { forgetProcess, recordProcess, releaseAll, sweep } from '../runtimes/leftovers.ts';
import type { Progress } from '../runtimes/runtime.ts';
import { serviceOf } from '../servers/servers.ts';
import { Workspace } from './workspace.ts';

/** Longest that the end may take, ms: containers take a few seconds. After it the next start sweeps. */
const lastGasp = 12_000;

function send(answer: Answer): void {
  // The callback takes the error of a host that is gone; 'disconnect' tells of it.
  if (process.connected) process.send?.(answer, undefined, {}, () => {});
}

export async function serve(labs: readonly Lab[], catalogue: readonly LabInfo[]): Promise<void> {
  const window = process.env['DISTRIBUTED_LAB_WINDOW'] ?? `pid-${process.ppid}`;
  const log = (line: string): void => send({ type: 'log', level: 'info', text: line });
  let settings: Settings = parseSettings({});
  let swept: Promise<unknown> | undefined;
  const laboratory = new Laboratory({
    labs,
    catalogue,
    chooseRuntime: async (chosen) => {
      // Before the first server of this window: what dead windows have left goes.
      swept ??= sweep().catch((error) => log(`the sweep failed: ${error}`));
      await swept;
      return chooseRuntime(chosen, { window });
    },
    serviceOf,
    processes: { begun: recordProcess, ended: forgetProcess },
    onView: (message) => send({ type: 'view', message }),
    log,
  });
  const workspace = new Workspace(laboratory, labs, catalogue);
  const underWay = new Map<number, AbortController>();

  const methods: {
    [M in Request['method']]: (r: Extract<Request, { method: M }>, signal: AbortSignal) => unknown;
  } = {
    configure: ({ settings: raw }) => {
      settings = parseSettings(raw);
      laboratory.configure(raw);
    },
    open: async ({ id, lab, results }, signal) => {
      await workspace.refresh(lab);
      const tell = ({ text: words, fraction }: Progress): void =>
        send({ type: 'progress', id, text: words, ...(fraction === undefined ? {} : { fraction }) });
      await laboratory.open(lab, signal, tell, results);
    },
    workspace: ({ folders }) => workspace.look(folders),
    compile: ({ id, mine }, signal) => programOf(mine, (words) => send({ type: 'progress', id, text: words }), signal),
    build: ({ id, library: wanted }, signal) => {
      const library = libraries.find((known) => known.id === wanted);
      if (!library) throw unknown('client', wanted, libraries.map(idOf));
      return builtLibrary(library, (words) => send({ type: 'progress', id, text: words }), signal);
    },
    run: async ({ id, debug, aside, ...choice }, signal) => {
      await workspace.refresh(laboratory.current);
      if (aside) return laboratory.runAside(choice, signal);
      return laboratory.run(
        choice,
        signal,
        debug === undefined
          ? undefined
          : { process: debug, onReady: (port) => send({ type: 'debugger', id, process: debug, port }) },
      );
    },
    search: async ({ id, client, mine, program, seconds, extent, seed = newSeed() }, signal) => {
      await workspace.refresh(laboratory.current);
      return laboratory.search({ client, mine, program }, { seconds, extent, seed }, signal, (words, fraction) =>
        send({ type: 'progress', id, text: words, fraction }),
      );
    },
    take: ({ place, trial }) => laboratory.take(place, trial),
    abort: () => laboratory.abort(),
    fault: ({ fault, target, on }) => laboratory.fault(fault, target, on),
    reset: () => laboratory.reset(),
    close: () => laboratory.close(),
    doctor: () => diagnose(settings, catalogue),
    snapshot: () => laboratory.snapshot(),
    cancel: ({ request: id }) => underWay.get(id)?.abort(cancelled()),
  };

  const answer = async (r: Request): Promise<void> => {
    const controller = new AbortController();
    underWay.set(r.id, controller);
    try {
      const act = methods[r.method] as (r: Request, signal: AbortSignal) => unknown;
      send({ type: 'result', id: r.id, result: await act(r, controller.signal) });
    } catch (error) {
      send({ type: 'error', id: r.id, error: reportOf(error) });
    } finally {
      underWay.delete(r.id);
    }
  };

  process.on('message', (raw) => {
    const parsed = v.safeParse(request, raw);
    if (parsed.success) void answer(parsed.output);
    else log(`a message that is not in the protocol was ignored: ${parsed.issues[0].message}`);
  });

  let ending = false;
  const end = async (): Promise<void> => {
    if (ending) return;
    ending = true;
    setTimeout(() => process.exit(1), lastGasp).unref();
    for (const controller of underWay.values()) controller.abort(cancelled());
    await laboratory.close().catch(() => {});
    await releaseAll().catch(() => {});
    process.exit(0);
  };
  process.once('disconnect', () => void end());
  for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const) process.once(signal, () => void end());
  // The host may be gone before the listener was there.
  if (!process.connected) await end();
}

function cancelled(): HumanError {
  return new HumanError('cancelled', text('Cancelled.', '已取消。'));
}
