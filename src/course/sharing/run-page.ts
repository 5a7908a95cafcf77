/** Exports a run as a single HTML file that opens offline, without Distributed Lab installed. */

import { isAbsolute, relative } from 'node:path';
import { builtInClient, clientFile, languageOfRun } from '../../common/course/client-choices.ts';
import { withSceneOf } from '../../common/course/generated-scenes.ts';
import { historyElement, jsonInPage } from '../../common/history/html-embedding.ts';
import type { ServiceReport } from '../../common/protocol/app/service-report.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import { mine } from '../../common/protocol/client-ids.ts';
import type { History } from '../../common/protocol/history.ts';
import { sharedIds } from '../../common/protocol/shared-run.ts';
import type { StepState } from '../../common/protocol/step/step-state.ts';
import type { Language } from '../../common/text/text.ts';
import { headlineOf } from '../../common/verdicts/headline.ts';
import { offlinePage, writePage } from './offline-page.ts';
import { type MaskableWords, redactRun, type WholeRun } from './redact-run.ts';
import { citedLines, excerptOf, readFiles, type SourceLocations } from './source-files.ts';

/** The opening tag of the element that contains the `SharedRun`. */
const runOpeningTag = `<script type="application/json" id="${sharedIds.run}">`;

export interface ShareOptions extends SourceLocations {
  readonly lab: LabInfo;
  /** The position, if the run is from step mode. */
  readonly step?: StepState | undefined;
  /** The report on the service that the run belongs to. */
  readonly report?: ServiceReport | undefined;
  /** The learner's file, if the run used it. */
  readonly mine?: string | undefined;
  /** The folder that contains the page's script and style sheet. */
  readonly assets: string;
  /** Language of the page title. */
  readonly language: Language;
  /**
   * Given the passwords that look like ordinary words, returns the subset to mask. By default, every password is
   * masked.
   */
  readonly maskable?: MaskableWords;
}

/**
 * Writes a run to an HTML page.
 * @param page the output path. Any existing file is replaced.
 * @throws HumanError 'page-unwritable' if the file cannot be written
 */
export async function sharePage(history: History, page: string, sharing: ShareOptions): Promise<void> {
  await writePage(page, await pageOf(await withFiles(history, sharing), sharing));
}

/** Bundles a run with its lab description and source files, and removes local folder paths. */
async function withFiles(history: History, sharing: ShareOptions): Promise<WholeRun> {
  const { scene, client } = history.header;
  const { step, report } = sharing;
  const { folder, card, exercise, challenges, ...lab } = withSceneOf(sharing.lab, history.header);
  const main = client === mine ? sharing.mine : clientFile(sharing.lab, client, languageOfRun(sharing.lab, history));
  const lines = citedLines(history, step);
  const cited = [...new Set(lines.map(({ file }) => file))];
  // List the client's main source file first, in the history's spelling, which differs on Windows.
  const first = main === undefined ? [] : [cited.find((file) => relative(main, file) === '') ?? main];
  const named = [...new Set([...first, ...cited])];
  // The subject of a lab's page is its client, and the built-in files are public.
  const files = (await readFiles(named, history.header, sharing)).map((one) =>
    [...first, sharing.mine].includes(one.file) || !isAbsolute(one.file) ? one : excerptOf(one, lines),
  );
  const scenes = lab.scenes.filter(({ id }) => id === scene).map(({ lesson, ...rest }) => rest);
  const clients = [...new Set(lab.clients.concat(builtInClient(sharing.lab, client) ?? []))];
  const whole: WholeRun = {
    history,
    shared: {
      lab: { ...lab, scenes, clients, exercise: { ...exercise, task: undefined, hints: [], languages: [] } },
      files,
      step,
      report,
    },
  };
  const own = folder === undefined ? named : [...named, folder];
  return redactRun(whole, own, sharing.maskable);
}

function pageOf({ history, shared }: WholeRun, { assets, language }: ShareOptions): Promise<string> {
  const verdict = history.events.findLast((event) => event.type === 'verdict');
  const headline = verdict ? headlineOf(verdict) : shared.step?.challenge.title;
  const { title } = shared.lab;
  return offlinePage({
    assets,
    bundle: 'shared',
    language,
    title: headline ? `${headline[language]} · ${title[language]}` : title[language],
    fallback: headline ?? title,
    data: `${runOpeningTag}${jsonInPage(shared)}</script>\n${historyElement(history)}`,
  });
}
