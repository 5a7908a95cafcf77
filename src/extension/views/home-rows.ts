/** The rows of the Home view, as plain data. */

import { type CheckStatus, checkStatus } from '../../common/course/check-status.ts';
import { isSolved } from '../../common/course/exercise-results.ts';
import { cardKey, cardsOf } from '../../common/course/lab-cards.ts';
import { sceneTitle } from '../../common/course/lesson-steps.ts';
import { reviewList } from '../../common/course/review-list.ts';
import { byTrack, trackTitles } from '../../common/course/tracks.ts';
import type { InterviewCard, LabInfo } from '../../common/protocol/catalogue.ts';
import type { InvalidLab } from '../../common/protocol/lab-process-messages.ts';
import type { Learning } from '../../common/protocol/lesson-progress.ts';
import type { PracticePage } from '../../common/protocol/practice.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { Incident } from '../../course/incidents/incident.ts';
import type { WindowSession } from '../labs/window-session.ts';
import { appCommands, commands, inspectorCommands } from '../manifest-ids.ts';
import { type CourseLine, challengeLine, courseLine, joined } from './course-progress.ts';
import { outcomeIcon, sceneLine } from './labels-and-icons.ts';
import { incidentRow, incidentsRow, reviewsRow } from './practice-rows.ts';
import type { Row } from './row.ts';

export interface HomeState {
  readonly labs: readonly LabInfo[];
  /** The labs whose exercise exists in the workspace. */
  readonly started: readonly LabInfo[];
  readonly broken: readonly InvalidLab[];
  readonly incidents: readonly Incident[];
  readonly learning: Learning;
  readonly session: WindowSession;
  /** The practice page that this workspace showed last, unless a lesson has replaced it. */
  readonly practice?: PracticePage['reopening'];
}

export function homeRows(state: HomeState): Row[] {
  return [...firstRow(state), ...state.broken.map(brokenRow), learn(state), practice(state), inspect, testMyService];
}

function firstRow({ labs, learning, practice }: HomeState): Row[] {
  const last = labs.find(({ id }) => id === learning.lastLab);
  const lab = last ?? labs[0];
  if (!lab) return [];
  const lesson = {
    title: lab.title,
    command: commands.startThisLab,
    target: { lab: lab.id, ...(!last && { corePath: true }) },
  };
  const { title, command, target } = practice?.title ? practice : lesson;
  const label = last || practice?.title ? text('Continue', '继续学习') : text('Start here', '从这里开始');
  return [
    {
      id: 'first',
      label,
      description: title,
      icon: { id: 'play-circle', color: 'textLink.foreground' },
      command,
      target,
    },
  ];
}

function learn(state: HomeState): Row {
  const own = state.labs.filter(({ folder }) => folder !== undefined);
  const course = state.labs.filter(({ folder }) => folder === undefined);
  const core = course.filter(({ lesson }) => lesson?.core);
  const group = (id: string, label: Text, labs: readonly LabInfo[], order = labs): Row => {
    const last = id === 'core' ? pathEnd(state) : [];
    const done = [...labs.map((lab) => lineOf(state, lab).complete), ...last.map(({ isDone }) => isDone)];
    const count = `${done.filter(Boolean).length}/${done.length}`;
    const lastRows = last.map(({ row }, i) => ({ ...row, label: numbered(labs.length + i + 1, row.label) }));
    const hours = Math.round(labs.reduce((sum, { minutes = 0 }) => sum + minutes, 0) / 30) / 2;
    return {
      id,
      label,
      description: joined([
        text(`${count} done`, `已学完 ${count}`),
        hours > 0 && text(`about ${hours} h`, `约 ${hours} 小时`),
      ]),
      expanded: true,
      children: () => [...labs.map((lab) => labRow(state, id, lab, order)), ...lastRows],
    };
  };
  return {
    id: 'learn',
    label: text('Learn', '学习'),
    expanded: true,
    children: () => [
      group('core', text('Core path', '核心路线'), core),
      {
        ...group('all', text('All labs', '全部实验'), course),
        expanded: false,
        children: () => byTrack(course).map(({ track, labs }) => group(track, trackTitles[track], labs, course)),
      },
      ...(own.length > 0 ? [group('workspace', text('Workspace labs', '工作区实验'), own)] : []),
    ],
  };
}

/** The steps that follow the labs of the core path. */
function pathEnd({ incidents, learning }: HomeState): { row: Row; isDone: boolean }[] {
  const isDone = learning['hasRecorded'] === true;
  const recording: Row = {
    id: 'core/record',
    label: text('Record a sample service', '录制示例服务'),
    tooltip: text(
      'Click through a small shop, and read the report on its races. Requires Node.js.',
      '在一个小商店里点几下，然后阅读关于其中竞争的报告。需要 Node.js。',
    ),
    icon: outcomeIcon(isDone ? 'holds' : undefined),
    description: isDone ? text('done', '已学完') : undefined,
    command: appCommands.recordService,
    target: { isSample: true },
  };
  const first = incidents.slice(0, 1).map((incident) => ({
    row: {
      ...incidentRow('core', incident, learning),
      label: text(`Incident: ${incident.title.en}`, `事故：${incident.title['zh-cn']}`),
    },
    isDone: learning.incidents?.[incident.id]?.solved === true,
  }));
  return [...first, { row: recording, isDone }];
}

function lineOf({ session, learning }: HomeState, lab: LabInfo): CourseLine {
  return courseLine(lab, session.resultsOf(lab.id), learning.labs[lab.id]);
}

/** Omits a title's explanation in parentheses, which would push the description out of the sidebar. */
function numbered(number: number, title: Text): Text {
  return text(`${number}. ${title.en.replace(/ \(.*\)$/, '')}`, `${number}. ${title['zh-cn']}`);
}

/** @param order the list whose positions number the lab and its prerequisites */
function labRow(state: HomeState, group: string, lab: LabInfo, order: readonly LabInfo[]): Row {
  const { icon, description, spoken } = lineOf(state, lab);
  const required = order.filter(({ id }) => lab.lesson?.requires.includes(id));
  const numbers = required.map((other) => order.indexOf(other) + 1);
  const titles = required.map(({ title }) => title);
  const prerequisites =
    required.length > 0 && text(`Take first: ${joined(titles, ', ').en}`, `先学：${joined(titles, '、')['zh-cn']}`);
  const id = `${group}/${lab.id}`;
  return {
    id,
    label: numbered(order.indexOf(lab) + 1, lab.title),
    description: joined([
      description,
      prerequisites && text(`after ${numbers.join(', ')}`, `先学 ${numbers.join('、')}`),
    ]),
    spoken: joined([lab.title, spoken, prerequisites]),
    tooltip: joined([lab.title, lab.summary, spoken, prerequisites], '\n\n'),
    icon,
    menu: 'lab',
    command: commands.startThisLab,
    target: { lab: lab.id, corePath: group === 'core' },
    children: () => [...sceneRows(state, id, lab), ...challengeRows(state, id, lab)],
  };
}

function sceneRows({ session, learning }: HomeState, parent: string, lab: LabInfo): Row[] {
  const results = session.shownResultsOf(lab.id);
  return lab.scenes.map((scene, i) => {
    const line = sceneLine(lab, scene.id, results);
    const title = sceneTitle(scene, results, learning.labs[lab.id]);
    const label = text(`${i + 1} ${title.en}`, `${i + 1} ${title['zh-cn']}`);
    return {
      ...line,
      id: `${parent}/${scene.id}`,
      label,
      spoken: joined([label, line.spoken], ', '),
      // The guide's text would give away the answer to the scene's question.
      tooltip: scene.lesson?.setup ?? scene.text,
      menu: 'scene',
      target: { lab: lab.id, scene: scene.id },
    };
  });
}

function challengeRows({ learning }: HomeState, parent: string, lab: LabInfo): Row[] {
  return (lab.challenges ?? []).map((challenge) => ({
    ...challengeLine(challenge, learning.labs[lab.id]),
    id: `${parent}/challenges/${challenge.id}`,
    label: challenge.title,
    tooltip: challenge.setup,
    command: commands.stepMode,
    target: { lab: lab.id, challenge: challenge.id },
  }));
}

function practice(state: HomeState): Row {
  const { labs, session, learning } = state;
  const solved = `${labs.filter((lab) => isSolved(lab, session.progressOf(lab.id))).length}/${labs.length}`;
  const due = reviewList(labs, learning).length;
  return {
    id: 'practice',
    label: text('Practice', '练习'),
    expanded: true,
    children: () => [
      {
        id: 'exercises',
        label: text('Exercises', '编程练习'),
        description: text(`${solved} solved`, `已完成 ${solved}`),
        children: () => labs.map((lab) => exerciseRow(state, lab)),
      },
      reviewsRow(labs, learning),
      incidentsRow(state.incidents, learning),
      {
        id: 'questions',
        label: text('Interview practice', '面试练习'),
        description: due > 0 ? text(`${due} to review`, `${due} 项待复习`) : undefined,
        menu: 'questions',
        command: commands.askQuestion,
        children: () => labs.flatMap((lab) => cardsOf(lab).map((card) => questionRow(state, lab, card))),
      },
    ],
  };
}

const inProgress = { icon: { id: 'circle-filled' }, description: text('in progress', '进行中') };
const exerciseStates: Readonly<Record<CheckStatus['state'], Pick<Row, 'icon' | 'description'>>> = {
  checking: { icon: { id: 'sync~spin' }, description: text('checking', '检查中') },
  solved: { icon: outcomeIcon('holds'), description: text('solved', '已完成') },
  failed: { icon: outcomeIcon('violated'), description: text('failed', '失败') },
  incomplete: inProgress,
  unchecked: inProgress,
};

function exerciseRow({ labs, started, session }: HomeState, lab: LabInfo): Row {
  const { state } = checkStatus(lab, session.progressOf(lab.id));
  return {
    id: `exercises/${lab.id}`,
    label: numbered(labs.indexOf(lab) + 1, lab.title),
    ...(state !== 'unchecked' || started.includes(lab) ? exerciseStates[state] : { icon: outcomeIcon(undefined) }),
    tooltip: lab.summary,
    menu: 'exercise',
    command: commands.openExercise,
    target: { lab: lab.id },
  };
}

const cardMarks = {
  known: { icon: outcomeIcon('holds'), description: text('known', '已掌握') },
  review: { icon: { id: 'history' }, description: text('to review', '待复习') },
} as const;

function questionRow({ learning }: HomeState, { id, title }: LabInfo, card: InterviewCard): Row {
  const key = cardKey(id, card);
  const mark = learning.labs[key]?.card;
  return {
    id: `questions/${key}`,
    label: card.question,
    ...(mark ? cardMarks[mark] : { icon: { id: 'question' } }),
    tooltip: joined([card.question, title], '\n\n'),
    command: commands.askQuestion,
    target: { lab: id, ...(card.id && { card: card.id }) },
  };
}

function brokenRow({ id, error, ...location }: InvalidLab): Row {
  return {
    id: `broken/${location.file}`,
    label: text(id, id),
    description: text('cannot be read', '无法读取'),
    spoken: joined([text(id, id), error.text], ', '),
    tooltip: joined([error.text, error.next], '\n'),
    icon: { id: 'warning', color: 'list.warningForeground' },
    location,
  };
}

function action(command: string, icon: string, label: Text, tooltip: Text): Row {
  return { id: command, command, icon: { id: icon }, label, tooltip };
}

const inspect: Row = {
  id: 'inspect',
  label: text('Inspect', '检查'),
  description: text('live locks and transactions', '实时查看锁和事务'),
  children: () => [
    action(
      inspectorCommands.startServices,
      'play',
      text('Start Sandbox', '启动沙箱'),
      text(
        'Start disposable servers for your own program, and watch them in the Inspector.',
        '为你自己的程序启动临时服务器，并在检查器中观察。',
      ),
    ),
    action(
      inspectorCommands.inspectServer,
      'plug',
      text('Inspect a Server…', '检查服务器…'),
      text('Attach the Inspector to an existing server, read-only.', '让检查器以只读方式连接已有的服务器。'),
    ),
    action(
      commands.addSampleProgram,
      'add',
      text('Add the Sample Program', '添加示例程序'),
      text(
        'Copy a small program that uses a lock and a transaction into the workspace.',
        '把一个使用锁和事务的小程序复制到工作区。',
      ),
    ),
  ],
};

const testMyService: Row = {
  id: 'service',
  label: text('Test My Service', '测试我的服务'),
  expanded: true,
  children: () => [
    action(
      appCommands.recordService,
      'record',
      text('Record and Test My Service', '录制并测试我的服务'),
      text('Use your service once, and get a report on its races.', '使用一次你的服务，即可得到关于其中竞争的报告。'),
    ),
    action(
      appCommands.breakMyService,
      'flame',
      text('Break My Service', '攻破我的服务'),
      text(
        'Send concurrent requests to your HTTP service, inject faults and check your invariants.',
        '向你的 HTTP 服务发送并发请求、注入故障，并检查你定义的不变量。',
      ),
    ),
    action(
      appCommands.addSampleService,
      'add',
      text('Add a Sample Service…', '添加示例服务…'),
      text('Copy a small service with known bugs into the workspace.', '把一个带有已知缺陷的小型服务复制到工作区。'),
    ),
  ],
};
