/** Runs an incident's searches, and loads their histories for the panel. */
import { basename, dirname } from 'node:path';
import { appLabInfo } from '../../common/course/service-lab-info.ts';
import { readHistory } from '../../common/history/read.ts';
import type { JobResult } from '../../common/protocol/app/process-messages.ts';
import type { History } from '../../common/protocol/history.ts';
import type { View } from '../../common/protocol/panel-state.ts';
import { mapFiles } from '../../common/redaction/source-paths.ts';
import { cancelledError, errorOf } from '../../common/text/errors.ts';
import { joinSentences, type Text, text } from '../../common/text/text.ts';
import { searchesOf } from '../../common/verdicts/service-searches.ts';
import { commentsIn } from '../../course/exercises/comment-language.ts';
import type { Search } from '../../course/incidents/checks.ts';
import { asSearch } from '../../course/incidents/known-failure.ts';
import { givenFiles, type Project } from '../../course/incidents/project.ts';
import type { Host } from '../actions/host.ts';
import type { AppRunner } from '../app/runner.ts';
import { inEditorPaths } from '../editor/editor-paths.ts';
import type { LabRequestOptions } from '../processes/lab-process.ts';

export type ShownRun = Pick<View, 'lab' | 'scene' | 'run'> & { readonly file: string };

/**
 * @param phase if given, it replaces the search's progress, whose scenario names and commands would give the cause away
 */
export function searchWith(runner: AppRunner, { signal, progress }: LabRequestOptions, phase?: Text): Search {
  return async (file, scenarios, known) => {
    const jobs: JobResult[] = [];
    const failure = new AbortController();
    const searches = scenarios.map((scenario) => ({ kind: 'search', scenario }) as const);
    const session = runner.run(
      { root: dirname(file), file: basename(file) },
      known ? [{ kind: 'case', case: known }, ...searches] : searches,
      {
        signal: AbortSignal.any([failure.signal, ...(signal ? [signal] : [])]),
        progress(message, fraction) {
          const percent = fraction ? `${Math.floor(fraction * 100)}%` : undefined;
          progress?.(phase ? joinSentences([phase, percent && text(percent, percent)]) : message, fraction);
        },
        finished(job) {
          if (job.kind === 'replay' && job.result.verdict.outcome !== 'violated') return;
          if (!failure.signal.aborted) jobs.push(job);
          if (job.kind !== 'search' || job.result.search.found) failure.abort(cancelledError());
        },
      },
    );
    await session.catch((error: unknown) => failure.signal.aborted || Promise.reject(error));
    for (const job of jobs) if (job.kind === 'error') throw errorOf(job.error);
    if (known && jobs[0]?.kind === 'replay') return [await asSearch(known, jobs[0].result)];
    return searchesOf(scenarios, jobs);
  };
}

function shown(file: string, { header, events }: History): ShownRun {
  return { file, lab: appLabInfo(header), scene: header.scene, run: { header, events: [...events] } };
}

export async function runOfFix({ folder }: Project, file: string): Promise<ShownRun> {
  return shown(file, await inEditorPaths((await readHistory(file)).history, [folder]));
}

/** The original code ran in a temporary folder, so its lines open in read-only documents. */
export async function runOfOriginal(
  { viewer }: Host,
  project: Omit<Project, 'folder'>,
  file: string,
): Promise<ShownRun> {
  const { history } = await readHistory(file);
  const files = [...givenFiles(project)];
  viewer.addSharedFiles(
    files.map(([path, source]) => {
      const code = commentsIn(source, 'en', path);
      return { file: basename(path), code: text(code, code) };
    }),
  );
  const rename = (cited: string): string =>
    files.some(([path]) => cited.endsWith(`/${path}`)) ? basename(cited) : cited;
  return shown(file, { ...history, events: history.events.map((event) => mapFiles(event, rename)) });
}
