/** Decides among services, databases or SQL dumps. Evidence narrows the candidates, and the user settles the rest. */
import { HumanError } from '../../../../common/text/errors.ts';
import { type Text, text } from '../../../../common/text/text.ts';
import { choiceNote } from './notes.ts';
import type { Selection } from './selection.ts';
import { argument } from './service.ts';

const topics = {
  service: text('service', '服务'),
  database: text('database', '数据库'),
  sql: text('SQL dump', 'SQL 转储'),
} as const;

/** Each topic is also the name of an option of `dlab init`. */
export type Topic = keyof typeof topics;
export const allTopics = Object.keys(topics) as Topic[];
/** The values of those options. A value can include answers for called services, as in `a.sql,stock=b.sql`. */
export type Answers = { readonly [topic in Topic]?: string | undefined };

export interface Candidate {
  readonly id: string;
  readonly description?: string;
}

export interface Question {
  readonly topic: Topic;
  readonly title: Text;
  /** `answer` is the value of the option that selects the candidate. */
  readonly options: readonly (Candidate & { readonly answer: string })[];
}

class OpenQuestion extends HumanError {
  readonly question: Question;

  constructor(question: Question, subject: Text) {
    const list = question.options.map(({ answer }) => `  --${question.topic} ${argument(answer)}`).join('\n');
    super(
      'choice-needed',
      text(
        `More than one ${subject.en} fits, so no file was written.`,
        `${subject['zh-cn']}有多个候选，因此没有写入文件。`,
      ),
      text(`Run the command again with one of these options:\n${list}`, `请加上以下选项之一，重新运行命令：\n${list}`),
    );
    this.question = question;
  }
}

/** Returns the parts of an option's value by called service. The main service's name is ''. */
export function partsOf(value = ''): Map<string, string> {
  const parts = value.split(/,(?=[\w-]+=)/).filter(Boolean);
  return new Map(parts.map((part) => /^([\w-]+)=(.*)$/s.exec(part)?.slice(1, 3) ?? ['', part]) as [string, string][]);
}

export interface Decision {
  readonly topic: Topic;
  readonly answers: Answers;
  /** The entry of `services` that the decision concerns. */
  readonly callee?: string | undefined;
}

export const answerTo = ({ topic, answers, callee = '' }: Decision): string | undefined =>
  partsOf(answers[topic]).get(callee);

export function unknownAnswer(topic: Topic, answer: string, ids: readonly string[]): HumanError {
  const { en, 'zh-cn': zh } = topics[topic];
  return new HumanError(
    `unknown-${topic}`,
    text(
      `No ${en} that fits was found for --${topic} "${answer}".`,
      `没有找到与 --${topic} “${answer}”对应的可用项（${zh}）。`,
    ),
    ids.length > 0
      ? text(`Choose one of these: ${ids.join(', ')}.`, `请从以下各项中选择：${ids.join('、')}。`)
      : text(`Omit --${topic} to create a file that you can complete.`, `请去掉 --${topic}，先创建文件再手动补全。`),
  );
}

/**
 * Returns the candidate that the user named or the evidence leaves. In the second case, a note names the others.
 * @param find looks up the user's answer
 * @throws HumanError 'choice-needed' if several candidates fit, or 'unknown-<topic>'
 */
export function decide<T extends Candidate>(
  decision: Decision,
  { all, fitting, evidence }: Selection<T>,
  find: (answer: string) => T | undefined,
): { chosen: T | undefined; notes: Text[] } {
  const { topic, answers, callee } = decision;
  const ids = all.map(({ id }) => id);
  const answer = answerTo(decision);
  if (answer !== undefined) {
    const chosen = find(answer);
    if (!chosen) throw unknownAnswer(topic, answer, ids);
    return { chosen, notes: [] };
  }
  const written = (id: string): string => (callee ? `${callee}=${id}` : id);
  const [chosen, alternative] = fitting;
  if (!alternative) {
    const others = ids.filter((id) => id !== chosen?.id).map(written);
    return { chosen, notes: chosen && evidence ? choiceNote(chosen.id, evidence, `--${topic}`, others) : [] };
  }
  const { en, 'zh-cn': zh } = topics[topic];
  const subject = callee ? text(`${en} for ${callee}`, `${callee} 的 ${zh}`) : topics[topic];
  const options = fitting.map(({ id, description = '' }) => {
    const parts = callee ? [answers[topic], written(id)] : [id, answers[topic]];
    return { id, description, answer: parts.filter(Boolean).join(',') };
  });
  const title = text(`Choose the ${subject.en}`, `请选择：${subject['zh-cn']}`);
  throw new OpenQuestion({ topic, title, options }, subject);
}

/**
 * Repeats an attempt to create a service file until each of its questions has an answer.
 * @param ask returns the `answer` of an option, or undefined if the user cancels
 * @returns undefined if the user cancels, in which case nothing was written
 */
export async function withAnswers<T>(
  attempt: (answers: Answers) => Promise<T>,
  ask: (question: Question) => Promise<string | undefined>,
  answers: Answers = {},
): Promise<T | undefined> {
  try {
    return await attempt(answers);
  } catch (error) {
    if (!(error instanceof OpenQuestion)) throw error;
    const answer = await ask(error.question);
    return answer === undefined ? undefined : withAnswers(attempt, ask, { ...answers, [error.question.topic]: answer });
  }
}
