/** Works out how to prepare one service: its database, its SQL scripts and its build. */
import { posix, relative } from 'node:path';
import type { Text } from '../../../../common/text/text.ts';
import { type Answers, answerTo, decide } from './choices.ts';
import { note } from './notes.ts';
import type { ProjectFiles } from './project-files.ts';
import type { Database, Plan, Service } from './service.ts';
import { type ChosenScripts, chooseScripts } from './sql-files.ts';
import { fixedAddressNotes } from './survey.ts';

export interface Project {
  readonly workspace: ProjectFiles;
  /** The likely services. */
  readonly services: readonly Service[];
  readonly answers: Answers;
  /** The services that are already set up. */
  readonly earlier: readonly Setup[];
}

export interface Setup {
  readonly service: Service;
  /** The folder in which the commands run, relative to the workspace. */
  readonly folder: string;
  readonly plan: Plan;
  readonly scripts: ChosenScripts;
  /** Undefined unless the command uses the sandbox's database. */
  readonly migrate: string | undefined;
  readonly notes: Text[];
}

async function planOf(service: Service, answers: Answers, callee: string | undefined): Promise<Plan> {
  const decision = { topic: 'database', answers, callee } as const;
  const usual = await service.plan();
  const { all, fitting, evidence } = usual.databases;
  const candidate = (id: Database): { id: Database } => ({ id });
  const selection = { all: all.map(candidate), fitting: fitting.map(candidate), evidence };
  const { chosen, notes } = decide(decision, selection, (id) =>
    selection.all.find((one) => one.id === id.toLowerCase()),
  );
  const plan = answerTo(decision) ? await service.plan(chosen?.id) : usual;
  return { ...plan, notes: [...plan.notes, ...notes] };
}

/** Returns the scripts that a service loads, relative to the workspace. */
export const scriptsOf = ({ folder, scripts }: Setup): string[] => scripts.load.map((path) => posix.join(folder, path));

/** A dump is often beside the service's folder, but one in another project, or for another database, is not its own. */
function scriptPaths({ workspace, services, earlier }: Project, service: Service, { databaseName }: Plan): string[] {
  const foreign = services.filter(
    ({ id, files }) => files.root !== service.files.root && !service.id.startsWith(`${id}/`),
  );
  const taken = earlier
    .filter(({ plan, scripts }) => scripts.database && databaseName && databaseName !== plan.databaseName)
    .flatMap(scriptsOf);
  return workspace.paths
    .filter((path) => /\.sql(?:\.gz)?$/.test(path) && !taken.includes(path))
    .filter((path) => !foreign.some(({ id }) => path.startsWith(`${id}/`)));
}

/**
 * @param callee the service's name in `services`, unless it is the main service
 * @throws HumanError if the user must choose a database or a dump
 */
export async function setUp(project: Project, service: Service, callee?: string): Promise<Setup> {
  const { workspace, answers } = project;
  const plan = await planOf(service, answers, callee);
  const folder = posix.normalize(relative(workspace.root, service.files.root).replaceAll('\\', '/'));
  const needsSchema = plan.database && !plan.migrate && plan.atStartup !== 'migrates';
  const paths = needsSchema ? scriptPaths(project, service, plan) : [];
  const scripts = await chooseScripts({ service, plan, folder }, paths, { topic: 'sql', answers, callee });
  // A migration that ignores the sandbox's variables would change the real database.
  const isRedirected = Object.values(plan.env).some((value) => value.includes(`{${plan.database}.`));
  const hasNoTables = needsSchema && !plan.atStartup && scripts.load.length + scripts.skipped.length === 0;
  const notes = [
    ...(plan.blockers ?? []),
    ...fixedAddressNotes(service),
    ...plan.notes,
    ...note('migration', !isRedirected && plan.migrate),
    ...note('schema', hasNoTables && (callee ? `"services.${callee}.prepare"` : '"prepare"')),
    ...scripts.notes,
  ];
  return { service, folder, plan, scripts, notes, migrate: isRedirected ? plan.migrate : undefined };
}

/** @param server the server of the SQL steps, if the file has several */
export function prepareSteps({ plan, scripts, migrate }: Setup, server: Database | undefined): object[] {
  return [
    ...plan.build.map((build) => ({ build })),
    ...scripts.load.map((sql) => ({ sql, server })),
    ...(migrate ? [{ run: migrate }] : []),
  ];
}
