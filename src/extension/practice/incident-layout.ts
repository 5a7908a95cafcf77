/** Lays out the page for the current step of an incident. */
import { type IncidentProgress, type IncidentStep, incidentSteps } from '../../common/protocol/lesson-progress.ts';
import type { PracticePage } from '../../common/protocol/practice.ts';
import { joinTexts, type Text, text } from '../../common/text/text.ts';
import { modelQuery, type Rule } from '../../course/incidents/incident.ts';
import type { Project } from '../../course/incidents/project.ts';
import { frameworks, instructions, stepTitles } from './incident-text.ts';
import type { Action, Offer, Part } from './practice-page.ts';

interface State {
  readonly project: Project;
  readonly step: IncidentStep;
  readonly progress: IncidentProgress;
  readonly feedback: Part | undefined;
  readonly showsRun: boolean;
  readonly hasSentTraffic: boolean;
  /** Whether the core path continues with a recording. */
  readonly leadsToRecording: boolean;
}

interface Actions {
  enter(step: IncidentStep): unknown;
  sendTraffic(): unknown;
  showHints(counts: IncidentProgress['hints']): unknown;
  checkQuery(): unknown;
  checkRule(rule: Rule): unknown;
  mark(): unknown;
  reveal(): unknown;
  checkFix(): unknown;
  reproduce(): unknown;
  showFiles(): unknown;
  restart(): unknown;
  openLab(): unknown;
  chooseAnother(): unknown;
  recordSample(): unknown;
}

type Content = Pick<PracticePage, 'next' | 'others' | 'parts'>;

export function isOpen(step: IncidentStep, progress: IncidentProgress): boolean {
  return incidentSteps.indexOf(step) <= incidentSteps.indexOf(progress.step ?? 'observe');
}

export function layOutIncident(state: State, offer: Offer, act: Actions): Omit<PracticePage, 'client'> {
  const { progress, feedback, showsRun } = state;
  const steps = incidentSteps.map((step, i) => {
    const isDone = isOpen(incidentSteps[i + 1] ?? step, progress);
    const reached = isOpen(step, progress) ? (isDone ? 'done' : 'open') : 'locked';
    const action = offer(step, stepTitles[step], () => reached !== 'locked' && act.enter(step));
    return { ...action, state: reached, isCurrent: step === state.step } as const;
  });
  const { parts, ...actions } = content(state, offer, act);
  const links = [
    offer('files', text('Show the project’s files', '显示项目文件'), act.showFiles),
    offer('restart', text('Restart this incident…', '重新开始这起事故…'), act.restart),
  ];
  return {
    kind: text('Incident', '事故'),
    title: state.project.incident.title,
    steps,
    ...actions,
    parts: [...(feedback ? [feedback] : []), ...parts, { links }, ...originalRunPart(state, offer, act)],
    showsRun,
  };
}

function content(state: State, offer: Offer, act: Actions): Content {
  const { incident, language } = state.project;
  const heading = stepTitles[state.step];
  const traffic = offer('traffic', text('Send traffic', '发送流量'), act.sendTraffic);
  switch (state.step) {
    case 'observe': {
      const proceed = offer('proceed', text('Next: state the rule', '下一步：写出规则'), () => act.enter('rule'));
      const task = joinTexts([instructions.observe, frameworks[language].needs], ' ', '');
      const ticket = { heading: text('Ticket', '工单'), text: joinTexts(incident.ticket, '\n\n') };
      const [next, other] = state.hasSentTraffic ? [proceed, traffic] : [traffic, proceed];
      return { next, others: [other], parts: [ticket, { heading, text: task }] };
    }
    case 'rule':
      return ruleContent(state, offer, act);
    case 'cause': {
      const { others, parts } = hints(state, offer, act, incident.hints);
      const next = offer('mark', text('Mark the faulty line…', '标出有问题的代码行…'), act.mark);
      const help = others[0] ?? offer('reveal', text('Show the line', '直接显示该行'), act.reveal);
      return { next, others: [help, traffic], parts: [{ heading, text: instructions.cause }, ...parts] };
    }
    case 'fix': {
      const { others, parts } = hints(state, offer, act, [incident.fixHint], incident.postmortem.fix);
      const next = offer('check', text('Check my fix', '检查我的修复'), act.checkFix);
      const task = state.showsRun ? [] : [{ heading, text: instructions.fix }];
      return { next, others: [...others, traffic], parts: [...task, ...parts] };
    }
    case 'postmortem': {
      const another = offer('another', text('Choose another incident', '选择另一起事故'), act.chooseAnother);
      const lab = offer('lab', text('Open the related lab', '打开相关实验'), act.openLab);
      const record = text('Next: record a sample service', '下一步：录制示例服务');
      return {
        next: state.leadsToRecording ? offer('record', record, act.recordSample) : another,
        others: state.leadsToRecording ? [another, lab] : [lab],
        parts: [
          { heading: text('What happened', '事故经过'), text: incident.postmortem.cause },
          { heading: text('Why the fix works', '修复为何有效'), text: incident.postmortem.fix },
          { heading: text('Alternatives', '其他方案'), text: incident.postmortem.alternatives },
        ],
      };
    }
  }
}

function ruleContent(state: State, offer: Offer, act: Actions): Content {
  const { incident } = state.project;
  const { situation, hints: own, options } = incident.rule;
  const query = `\`\`\`sql\n${modelQuery(incident)}\n\`\`\``;
  const { others, parts } = hints(state, offer, act, own, options ? undefined : text(query, query));
  const task = {
    heading: stepTitles.rule,
    text: joinTexts([options ? instructions.chooseRule : instructions.writeRule, situation], '\n\n'),
    options: options?.map((option, i) => offer(`rule ${i}`, option.text, () => act.checkRule(option))),
  };
  const back = (): Action => ({
    ...offer('back', text('Read the ticket again', '重读工单'), () => act.enter('observe')),
    skips: true,
  });
  const next = options ? back() : offer('rule check', text('Check my rule', '检查我的规则'), act.checkQuery);
  return { next, others, parts: [task, ...parts] };
}

function originalRunPart({ step, showsRun }: State, offer: Offer, act: Actions): Part[] {
  if (step !== 'postmortem') return [];
  const heading = text('A failing run of the original code', '原始代码的一次失败运行');
  if (showsRun) return [{ heading }];
  return [{ heading, links: [offer('reproduce', text('Reproduce the failure', '重现这次错误'), act.reproduce)] }];
}

/** Returns the revealed hints of the current step, and the button for the next one or, after the last, for the answer. */
function hints(
  { step, progress }: State,
  offer: Offer,
  act: Actions,
  own: readonly Text[],
  answer?: Text,
): Omit<Content, 'next'> {
  const all = answer ? [...own, answer] : own;
  const count = progress.hints?.[step] ?? 0;
  const label = (n: number): Text =>
    n > own.length ? text('The answer', '答案') : text(`Hint ${n} of ${own.length}`, `提示 ${n}/${own.length}`);
  const reveal = (): unknown => act.showHints({ ...progress.hints, [step]: count + 1 });
  return {
    others: count < all.length ? [offer(`hint ${count}`, label(count + 1), reveal)] : [],
    parts: all.slice(0, count).map((hint, i) => ({ tone: 'note', heading: label(i + 1), text: hint })),
  };
}
