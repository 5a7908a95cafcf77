/** Reads and changes the progress in an incident. Each language has its own, but a solution in either one counts. */
import type { IncidentProgress, Learning } from '../../common/protocol/lesson-progress.ts';
import type { Project } from './project.ts';

type Attempt = Omit<Project, 'folder'>;

const keyOf = ({ incident, language }: Attempt): string => `${incident.id}#${language}`;

export function progressIn({ incidents = {} }: Learning, attempt: Attempt): IncidentProgress {
  // An entry without a language belongs to the project in which its rule was accepted.
  const shared = incidents[attempt.incident.id] ?? {};
  const isOwn = !shared.failure || shared.failure.language === attempt.language;
  return incidents[keyOf(attempt)] ?? (isOwn ? shared : {});
}

export function withProgress(all: Learning, attempt: Attempt, { solved, ...progress }: IncidentProgress): Learning {
  const { id } = attempt.incident;
  const mark = solved && { [id]: { ...all.incidents?.[id], solved } };
  return { ...all, incidents: { ...all.incidents, ...mark, [keyOf(attempt)]: progress } };
}
