/** The Home view's rows for code reviews and incidents. */
import { resultOf, reviewsOf } from '../../common/course/code-reviews.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import type { Learning } from '../../common/protocol/lesson-progress.ts';
import { type Text, text } from '../../common/text/text.ts';
import { type Incident, incidentLanguages } from '../../course/incidents/incident.ts';
import { progressIn } from '../../course/incidents/progress.ts';
import { appCommands, commands } from '../manifest-ids.ts';
import { joined } from './course-progress.ts';
import { type Icon, outcomeIcon } from './labels-and-icons.ts';
import type { Row } from './row.ts';

function score(labs: readonly LabInfo[], learning: Learning): Text {
  const results = reviewsOf(labs).map((item) => resultOf(item, learning));
  const right = `${results.filter((result) => result === 'right').length}/${results.length}`;
  const missed = results.filter((result) => result === 'missed').length;
  return joined([text(`${right} right`, `答对 ${right}`), missed > 0 && text(`${missed} missed`, `答错 ${missed}`)]);
}

export function reviewsRow(labs: readonly LabInfo[], learning: Learning): Row {
  const labRow = (lab: LabInfo): Row => ({
    id: `reviews/${lab.id}`,
    label: lab.title,
    description: score([lab], learning),
    icon: { id: 'git-pull-request' },
    command: commands.reviewCode,
    target: { lab: lab.id },
  });
  return {
    id: 'reviews',
    label: text('Code reviews', '代码评审'),
    description: score(labs, learning),
    tooltip: text(
      'Decide whether unfamiliar code is safe. A round mixes the topics that you have studied.',
      '判断陌生的代码是否安全。每一轮都会混合你学过的主题。',
    ),
    command: commands.reviewCode,
    children: () => labs.filter(({ reviews }) => reviews).map(labRow),
  };
}

export function incidentLine(incident: Incident, learning: Learning): { icon: Icon; description?: Text } {
  if (learning.incidents?.[incident.id]?.solved)
    return { icon: outcomeIcon('holds'), description: text('solved', '已解决') };
  return incidentLanguages.some((language) => progressIn(learning, { incident, language }).step)
    ? { icon: { id: 'circle-filled' }, description: text('in progress', '进行中') }
    : { icon: outcomeIcon(undefined) };
}

export function incidentRow(parent: string, incident: Incident, learning: Learning): Row {
  return {
    ...incidentLine(incident, learning),
    id: `${parent}/${incident.id}`,
    label: incident.title,
    tooltip: incident.ticket[0] ?? incident.title,
    command: appCommands.startIncident,
    target: { incident: incident.id },
  };
}

export function incidentsRow(incidents: readonly Incident[], learning: Learning): Row {
  const solved = `${incidents.filter(({ id }) => learning.incidents?.[id]?.solved).length}/${incidents.length}`;
  return {
    id: 'incidents',
    label: text('Incidents', '事故'),
    description: text(`${solved} solved`, `已解决 ${solved}`),
    tooltip: text('Find and fix the bug behind a customer’s ticket.', '根据客户的工单找出并修复缺陷。'),
    children: () => incidents.map((incident) => incidentRow('incidents', incident, learning)),
  };
}
