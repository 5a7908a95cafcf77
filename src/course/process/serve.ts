/** Serves a lab session over Node's IPC channel. When the channel closes, stops everything that the session started. */

import { homedir } from 'node:os';
import { libraries } from '../../common/course/library-list.ts';
import { bypassProxyForLoopback, setEditorProxy } from '../../common/platform/downloads/http-proxy.ts';
import { withResolvedPaths } from '../../common/platform/files/user-path.ts';
import { type Handlers, sendToHost, serveRequests } from '../../common/platform/processes/ipc-server.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import {
  type LabProcessMessage,
  type Request,
  request,
  type WorkspaceLabs,
} from '../../common/protocol/lab-process-messages.ts';
import { parseSettings, type Settings } from '../../common/protocol/settings.ts';
import { registerPasswordsIn } from '../../common/redaction/process-secrets.ts';
import { errorOf } from '../../common/text/errors.ts';
import type { Text } from '../../common/text/text.ts';
import { newSeed } from '../../engine/search/random.ts';
import { buildLibraryClient } from '../../engine/toolchains/build.ts';
import type { PythonChoice } from '../../engine/toolchains/find-python.ts';
import { prepareProgram, withInterpreter } from '../../engine/toolchains/user-program.ts';
import { chooseRuntime } from '../../servers/runtimes/choose-runtime.ts';
import { releaseAll, sweep } from '../../servers/runtimes/cleanup/sweep.ts';
import { diagnose } from '../../servers/runtimes/doctor.ts';
import type { Progress } from '../../servers/runtimes/runtime.ts';
import { maskableWords } from '../check-stored-run.ts';
import { buildPort } from '../exercises/build-port.ts';
import type { Lab } from '../lab.ts';
import { findById, idOf } from '../lookup.ts';
import { LabSession } from '../session/lab-session.ts';
import { findLabs, infosOf } from '../workspace-labs/find.ts';

const send = sendToHost<LabProcessMessage>;

export async function serve(labs: readonly Lab[], catalogue: readonly LabInfo[]): Promise<void> {
  bypassProxyForLoopback();
  const window = process.env['DISTRIBUTED_LAB_WINDOW'] ?? `pid-${process.ppid}`;
  const log = (line: string): void => send({ type: 'log', level: 'info', text: line });
  let settings: Settings = parseSettings({});
  let trustedFolder: string | undefined;
  let swept: Promise<unknown> | undefined;
  const session = new LabSession({
    labs,
    catalogue,
    chooseRuntime: async (chosen) => {
      // Before starting the first server, remove any resources that crashed VS Code windows left behind.
      swept ??= sweep().catch((error) => log(`Could not clean up leftover resources: ${error}`));
      await swept;
      return chooseRuntime(chosen, { window });
    },
    withInterpreter: (file, signal) => withInterpreter(file, signal, withSetting({ workspace: trustedFolder })),
    onView: (message) => send({ type: 'view', message }),
    log,
  });
  let folders: readonly string[] = [];
  const readWorkspaceLabs = async (): Promise<WorkspaceLabs> => {
    const found = await findLabs(folders, labs.map(idOf));
    const infos = infosOf(found);
    session.setLabs([...labs, ...found.labs.map(({ lab }) => lab)], [...catalogue, ...infos]);
    return { labs: infos, broken: [...found.broken] };
  };
  /**
   * Reloads a workspace lab before each use.
   * @throws HumanError 'broken-lab' or 'bad-guide' if the lab is invalid.
   */
  const refresh = async (lab: string | undefined): Promise<void> => {
    if (folders.length === 0 || labs.some(({ id }) => id === lab)) return;
    const unreadable = (await readWorkspaceLabs()).broken.find(({ id }) => id === lab);
    if (unreadable) throw errorOf(unreadable.error);
  };
  const withSetting = (python?: PythonChoice): PythonChoice => ({ ...python, setting: settings.pythonPath });

  const methods: Handlers<Request> = {
    configure: ({ settings: raw, workspace: folder, proxy }) => {
      trustedFolder = folder;
      registerPasswordsIn(proxy);
      setEditorProxy(proxy);
      settings = withResolvedPaths(parseSettings(raw), folder ?? homedir());
      session.configure(settings);
    },
    open: async ({ id, lab, results }, signal) => {
      await refresh(lab);
      const report = ({ text, fraction }: Progress): void =>
        send({ type: 'progress', id, text, ...(fraction === undefined ? {} : { fraction }) });
      await session.open(lab, signal, report, results);
    },
    workspace: (workspace) => {
      folders = workspace.folders;
      return readWorkspaceLabs();
    },
    compile: ({ id, mine, python }, signal) =>
      prepareProgram(mine, (text) => send({ type: 'progress', id, text }), signal, withSetting(python)),
    build: (wanted, signal) => {
      const report = (text: Text): void => send({ type: 'progress', id: wanted.id, text });
      const python = withSetting(wanted.python);
      return 'library' in wanted
        ? buildLibraryClient(findById('client', libraries, wanted.library), report, signal, python)
        : buildPort(findById('lab', labs, wanted.lab), wanted.client, wanted.language, report, signal, python);
    },
    run: async ({ id, debug, aside, ...choice }, signal) => {
      await refresh(session.current);
      if (aside) return session.runInBackground(choice, signal);
      return session.run(
        choice,
        signal,
        debug === undefined
          ? undefined
          : { process: debug, onReady: (port) => send({ type: 'debugger', id, process: debug, port }) },
      );
    },
    search: async ({ id, client, mine, program, revision, seconds, extent, seed = newSeed() }, signal) => {
      await refresh(session.current);
      return session.search(
        { client, mine, program, revision },
        { seconds, extent, seed, onAborted: (result) => send({ type: 'partial', id, result }) },
        signal,
        (text, fraction, count) => send({ type: 'progress', id, text, fraction, count }),
      );
    },
    step: (choice, signal) => session.step(choice, signal),
    take: ({ place, trial }) => session.selectFaultCase(place, trial),
    abort: () => session.abort(),
    fault: ({ fault, target, on }) => session.fault(fault, target, on),
    reset: () => session.reset(),
    close: () => session.close(),
    doctor: () => diagnose(settings, catalogue),
    snapshot: () => session.snapshot(),
    url: ({ service }) => session.url(service),
    maskable: ({ lab, file, words }) => maskableWords(session.findLab(lab), file, words),
  };

  await serveRequests(request, methods, async () => {
    await session.close().catch(() => {});
    await releaseAll();
  });
}
