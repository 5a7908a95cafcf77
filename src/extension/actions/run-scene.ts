/** Builds the selected client's code and runs a scene with it. */
import * as vscode from 'vscode';
import { type LessonPlace, languageAt } from '../../common/course/lesson-code.ts';
import { libraryIn } from '../../common/course/library-list.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import { mine } from '../../common/protocol/client-ids.ts';
import { exerciseLanguages } from '../../common/protocol/exercise-languages.ts';
import { CompileError, reportOf } from '../../common/text/errors.ts';
import { joinSentences, text } from '../../common/text/text.ts';
import { headlineOf } from '../../common/verdicts/headline.ts';
import { extensionOf, isModule } from '../../common/workspace/programming-languages.ts';
import { codeLanguage, setToolchainFailure } from '../editor/code-language.ts';
import { commands, contexts } from '../manifest-ids.ts';
import type { LabRequest, LabRequestOptions } from '../processes/lab-process.ts';
import type { RunResponse } from '../processes/message-validation.ts';
import { editorPython } from '../settings/python-interpreter.ts';
import { localize, offerCommand } from '../ui/notifications.ts';
import { withProgress } from '../ui/progress-indicator.ts';
import type { Host, Target } from './host.ts';
import { leaveReplay, resolveLab, setSelection, showLab, startServers } from './lab-actions.ts';
import { pickScene } from './quick-picks.ts';
import type { Attempt } from './record-attempt.ts';
import { showCode } from './show-code.ts';

/** The errors of a missing, outdated or misconfigured toolchain, and of a failed download. */
const toolchainErrors = new Set(['no-builder', 'bad-setting', 'not-built', 'not-fetched', 'does-not-compile']);

export interface SceneOptions {
  /** Whether to prompt for the scene if none is specified. */
  readonly ask?: boolean;
  readonly signal?: AbortSignal;
  /** Whether to skip showing the panel and the verdict, for callers that report the result themselves. */
  readonly quiet?: boolean;
  /** Whether to run in the background, in parallel with other scenes. */
  readonly aside?: boolean;
  /** The client that waits for a debugger. */
  readonly debug?: { readonly process: string; readonly onReady: NonNullable<LabRequestOptions['debugger']> };
}

/** A finished run. `revision` is set if it ran the learner's code. */
export type SceneRun = RunResponse & { readonly revision: string | undefined };

/** Starts the lab if necessary, and runs a scene. Resolves with undefined if the user cancels a prompt. */
export async function runScene(host: Host, target: Target, options: SceneOptions = {}): Promise<SceneRun | undefined> {
  const { session, process, panel } = host;
  const { ask, quiet, aside, signal, debug } = options;
  const lab = await resolveLab(host, target.lab);
  if (!lab) return undefined;
  const chosen = session.chosenIn(lab);
  const scene = target.scene ?? (ask ? await pickScene(host, lab, chosen.scene) : chosen.scene);
  if (scene === undefined) return undefined;
  const client = target.client ?? chosen.client;
  using attempt = client === mine ? await (await import('./record-attempt.ts')).beginAttempt(host, lab) : undefined;
  const code = await (attempt ? prepareExercise(host, attempt) : prepareClient(host, lab, { scene, client }));
  await leaveReplay(host);
  if (!quiet && (!panel.page.visible || session.state.lab?.id !== lab.id)) await showLab(host, lab, client);
  const isOtherCode = chosen.page === 'fix' || chosen.scene !== scene || chosen.client !== client;
  if (!attempt && isOtherCode && host.viewer.showsLabCode) await showCode(host, lab, { scene, client });
  await startServers(host, lab);
  // Wait for the panel to load. A scene lasts only a few seconds, so the user could otherwise miss most of it.
  if (!aside) await panel.drawn();
  setSelection(host, aside ? code : { scene, client, ...code });
  const request = { method: 'run', scene, client, ...code, debug: debug?.process, ...(aside && { aside }) } as const;
  const response = await process.request(request, { signal, debugger: debug?.onReady });
  const result = (await import('../processes/message-validation.ts')).readRunResponse(response);
  await attempt?.recordRun(scene, result.verdict, debug !== undefined);
  await setLatestHistory(host, result.file);
  if (!panel.page.visible && !quiet && session.verdict) {
    offerCommand(localize(headlineOf(session.verdict)), localize('Open Panel', '打开面板'), commands.openPanel);
  }
  return { ...result, revision: attempt?.revision };
}

export async function abortScene({ session, process, progress }: Host): Promise<void> {
  await progress.cancelCheck();
  if (session.live) await process.request({ method: 'abort' });
}

export async function setLatestHistory({ session }: Host, file: string): Promise<void> {
  session.latestHistory = file;
  await vscode.commands.executeCommand('setContext', contexts.hasHistory, true);
}

/**
 * Compiles the learner's file if necessary.
 * @param options with `progress`, the caller shows the progress itself
 * @throws HumanError if compilation fails.
 */
export async function prepareExercise(
  host: Host,
  { file, revision }: Pick<Attempt, 'file' | 'revision'>,
  options?: LabRequestOptions,
): Promise<{ mine: string; revision: string; program?: string }> {
  return isModule(file)
    ? { mine: file, revision }
    : { mine: file, revision, program: await compileExercise(host, file, options) };
}

/**
 * Returns the program for a learner's file that is not TypeScript. Compile errors are also listed in the Problems view.
 * @throws HumanError if compilation fails.
 */
export async function compileExercise(host: Host, file: string, options?: LabRequestOptions): Promise<string> {
  const program = await build(
    host,
    localize('Preparing your code', '正在准备你的代码'),
    async () => {
      const python = extensionOf(file) === '.py' ? await editorPython(vscode.Uri.file(file)) : undefined;
      return { method: 'compile', mine: file, python };
    },
    options,
  ).catch(async (error: unknown) => {
    if (!(error instanceof CompileError)) throw error;
    host.compileErrors.clear();
    await host.compileErrors.add(
      error.problems.map(({ message, ...line }) => ({ line, message: text(message, message) })),
    );
    throw error;
  });
  host.compileErrors.clear();
  return program;
}

/** Builds a client in the learner's language, or a client that uses a third-party library. Other clients need no build. */
export async function prepareClient(
  host: Host,
  lab: LabInfo,
  at: LessonPlace,
  options?: LabRequestOptions,
): Promise<{ mine?: string; program?: string }> {
  const { client } = at;
  const library = libraryIn(lab.id, client);
  if (!library) return preparePort(host, lab, at, options);
  const program = await build(
    host,
    localize('Preparing the library', '正在准备这个库'),
    async () => {
      const python = library.manifest === 'requirements.txt' ? await editorPython() : undefined;
      return { method: 'build', library: client, python };
    },
    options,
  );
  return { program };
}

/**
 * If the tools for the learner's language fail, the lesson continues in TypeScript, and the panel says why.
 * @throws HumanError 'cancelled'
 */
async function preparePort(
  host: Host,
  lab: LabInfo,
  at: LessonPlace,
  options?: LabRequestOptions,
): Promise<{ program?: string }> {
  const language = languageAt(lab, at, codeLanguage());
  if (language === 'typescript') return {};
  const { name } = exerciseLanguages[language];
  try {
    const title = localize(`Preparing the ${name} code`, `正在准备 ${name} 代码`);
    const program = await build(
      host,
      title,
      async () => {
        const python = language === 'python' ? await editorPython() : undefined;
        return { method: 'build', lab: lab.id, client: at.client, language, python };
      },
      options,
    );
    return { program };
  } catch (error) {
    const report = reportOf(error);
    if (!toolchainErrors.has(report.code)) throw error;
    host.log.error(`${report.code}: ${report.text.en}`);
    setToolchainFailure(joinSentences([report.text, report.next]));
    await showCode(host, lab, at);
    return {};
  }
}

async function build(
  { starter, process }: Host,
  title: string,
  request: () => Promise<LabRequest>,
  options?: LabRequestOptions,
): Promise<string> {
  await starter.configure();
  const send = async (using: LabRequestOptions): Promise<string> =>
    String(await process.request(await request(), using));
  return options?.progress
    ? send(options)
    : withProgress(title, vscode.ProgressLocation.Notification, send, options?.signal);
}
