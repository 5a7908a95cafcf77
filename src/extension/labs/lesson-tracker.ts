/** Credits finished runs to the lesson, and keeps the panel informed of the learner's position in it. */
import * as vscode from 'vscode';
import { answerOf, lessonSteps, nextLab } from '../../common/course/lesson-steps.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import type { Verdict } from '../../common/protocol/history.ts';
import type { Host } from '../actions/host.ts';
import { codeLanguage, onCodeLanguageChange, preferredLanguage, toolchainFailure } from '../editor/code-language.ts';
import { showingErrors } from '../ui/notifications.ts';

export function trackLessons(host: Host): vscode.Disposable {
  const { session, panel, learning, log } = host;
  const publish = (): void => void showingErrors(log, () => publishLesson(host));
  let shownLab: string | undefined;
  let creditedRun: string | undefined;
  const onSessionChange = (): void => {
    const { state, header, verdict } = session;
    if (state.lab?.id !== shownLab) publish();
    shownLab = state.lab?.id;
    if (!verdict || header?.run === creditedRun) return;
    creditedRun = header?.run;
    void creditRun(host, verdict);
  };
  return vscode.Disposable.from(
    { dispose: session.onChange(onSessionChange) },
    { dispose: learning.onChange(publish) },
    panel.onMessage(({ type }) => type === 'ready' && publish()),
    onCodeLanguageChange(publish),
  );
}

async function creditRun({ session, learning }: Host, verdict: Verdict): Promise<void> {
  const { lab } = session.state;
  if (!lab || lab.id !== session.header?.lab || !verdict.expected) return;
  const { scene, client } = session.header;
  const step = lessonSteps(lab).find((one) => one.scene === scene && one.client === client);
  const lesson = lab.scenes.find(({ id }) => id === scene)?.lesson;
  if (!step || !lesson) return;
  const answer = step.kind === 'scene' ? answerOf(lesson, verdict) : undefined;
  await learning.changeLab(lab.id, ({ done = [], predictions }) => ({
    done: [...new Set([...done, step.id])],
    ...(answer !== undefined && { predictions: { ...predictions, [scene]: { ...predictions?.[scene], answer } } }),
  }));
}

async function publishLesson({ session, panel, learning, catalogue }: Host): Promise<void> {
  if (!panel.page.listening) return;
  const [labs, saved] = await Promise.all([catalogue(), learning.read()]);
  const { lab } = session.state;
  if (!lab?.lesson) return;
  const linkTo = ({ id, title }: LabInfo): Pick<LabInfo, 'id' | 'title'> => ({ id, title });
  const next = nextLab(labs, lab.id, saved.corePath);
  panel.send({
    type: 'learning',
    lab: lab.id,
    progress: saved.labs[lab.id] ?? {},
    preferred: preferredLanguage(),
    failure: toolchainFailure(),
    language: codeLanguage(),
    requires: labs.filter(({ id }) => lab.lesson?.requires.includes(id)).map(linkTo),
    next: next && linkTo(next),
    endsPath: saved.corePath === true && lab.id === labs.findLast(({ lesson }) => lesson?.core)?.id,
  });
}
