/** Chooses an incident and its language, and creates or restarts its project. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as vscode from 'vscode';
import { type IncidentStep, incidentSteps } from '../../common/protocol/lesson-progress.ts';
import { text } from '../../common/text/text.ts';
import { type Incident, incidentLanguages, readIncidents } from '../../course/incidents/incident.ts';
import { progressIn, withProgress } from '../../course/incidents/progress.ts';
import { createProject, existingProjects, type Project, projectIn, setAside } from '../../course/incidents/project.ts';
import { pick } from '../actions/quick-picks.ts';
import { chooseSampleFolder } from '../app/new-files.ts';
import { preferredLanguage } from '../editor/code-language.ts';
import { saveAllFiles } from '../editor/save-documents.ts';
import { localFolders } from '../settings/current-settings.ts';
import { requireTrust } from '../settings/workspace-trust.ts';
import { displayLanguage } from '../ui/display-language.ts';
import { localize, withoutLinks } from '../ui/notifications.ts';
import { incidentLine } from '../views/practice-rows.ts';
import { iconOf } from '../views/theme-icon.ts';
import { type IncidentContext, IncidentPage } from './incident-page.ts';
import { frameworks } from './incident-text.ts';

export class Incidents {
  readonly #context: IncidentContext;
  #page: IncidentPage | undefined;

  constructor(parts: Pick<IncidentContext, 'host' | 'runner' | 'sandbox'>) {
    this.#context = { ...parts, restart: (project) => this.#restart(project), chooseAnother: () => this.start() };
  }

  /** @param argument a command's argument, which may ask for the first incident, or name one with its folder and step */
  async start(argument?: unknown): Promise<void> {
    const { incident: id, isFirst, folder, step } = Object(argument) as Record<string, unknown>;
    const all = this.#all();
    const incident = (isFirst ? all[0] : all.find((one) => one.id === id)) ?? (await this.#pick(all));
    const project = incident && (await chooseProject(incident, folder));
    const known = incidentSteps.find((one) => one === step);
    if (project) await this.#open(project, known);
  }

  async close(): Promise<void> {
    await this.#page?.close();
  }

  #all(): readonly Incident[] {
    return readIncidents(join(this.#context.host.dist, 'incidents'), displayLanguage());
  }

  async #pick(all: readonly Incident[]): Promise<Incident | undefined> {
    const learning = await this.#context.host.learning.read();
    const items = all.map((incident) => {
      const { icon, description } = incidentLine(incident, learning);
      const label = localize(incident.title);
      return { label, description: description ? localize(description) : '', iconPath: iconOf(icon), value: incident };
    });
    return pick(items, localize(text('Choose an incident', '选择一起事故')));
  }

  async #open(project: Project, step?: IncidentStep): Promise<void> {
    const isNew = await createProject(project, displayLanguage());
    // Progress follows the learner to other workspaces, but their fix does not.
    if (isNew && progressIn(await this.#context.host.learning.read(), project).step === 'postmortem')
      await this.#startOver(project);
    const isCore = project.incident.id === this.#all()[0]?.id;
    if (this.#page?.project.folder !== project.folder) this.#page = new IncidentPage(this.#context, project, isCore);
    await this.#page.open(step);
  }

  #startOver(project: Project): Promise<void> {
    this.#page = undefined;
    return this.#context.host.learning.change((all) => withProgress(all, project, {}));
  }

  async #restart(project: Project): Promise<void> {
    const keep = localize(text('Keep My Code', '保留我的代码'));
    const restore = localize(text('Restore the Original Code', '恢复原始代码'));
    const detail = text(
      'The steps and hints start over. If you restore the original code, your version is moved to the .distributed-lab folder.',
      '步骤和提示将重新开始。如果恢复原始代码，你的版本会被移到 .distributed-lab 文件夹中。',
    );
    // A project that is the workspace folder itself cannot be moved.
    const buttons = localFolders().includes(project.folder) ? [keep] : [keep, restore];
    const question = localize(text('Restart this incident?', '要重新开始这起事故吗？'));
    const chosen = await vscode.window.showWarningMessage(
      question,
      { modal: true, detail: localize(detail) },
      ...buttons,
    );
    if (!chosen) return;
    await this.#page?.close();
    if (chosen === restore) {
      await saveAllFiles();
      const moved = vscode.workspace.asRelativePath(await setAside(dirname(project.folder), project));
      void vscode.window.showInformationMessage(
        withoutLinks(localize(text(`Your version is in ${moved}.`, `你的版本位于 ${moved}。`))),
      );
    }
    await this.#startOver(project);
    await this.#open(project);
  }
}

/** Asks for the language, unless the learner's own language and an existing project leave no doubt. */
async function chooseProject(incident: Incident, last: unknown): Promise<Project | undefined> {
  const existing = localFolders().flatMap((folder) => existingProjects(folder, incident));
  const preferred = preferredLanguage();
  const wanted = incidentLanguages.find((one) => one === (preferred === 'typescript' ? 'javascript' : preferred));
  const named = existing.find(({ folder }) => folder === last);
  const [first, second] = named ? [named] : existing.filter(({ language }) => language === (wanted ?? language));
  if (first && !second) {
    requireTrust();
    return first;
  }
  const workspace = await chooseSampleFolder();
  if (!workspace) return undefined;
  if (wanted && existing.length === 0) return projectIn(workspace, incident, wanted);
  const items = incidentLanguages.map((language) => {
    const value = projectIn(workspace, incident, language);
    const description = existsSync(value.folder) ? localize(text('already started', '已开始')) : '';
    return { label: frameworks[language].name, description, detail: localize(frameworks[language].needs), value };
  });
  return pick(items, localize(text('Choose the project’s language', '选择项目的语言')));
}
