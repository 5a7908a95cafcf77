/** Stops a scenario whose service does not accept what a test double answered in an outside host's place. */
import { setTimeout as delay } from 'node:timers/promises';
import type { SourceLine } from '../../common/protocol/history.ts';
import { joinSentences, type Text, text } from '../../common/text/text.ts';
import { abbreviateText } from '../../inspector/abbreviate.ts';
import { shownPath } from '../deploy/isolation/blocked-log.ts';
import { explainedErrors } from '../deploy/sandbox.ts';
import { describeResponse } from '../deploy/traffic/response.ts';
import type { Delivery } from '../run/execution.ts';
import type { CaseRun } from '../run/run-case.ts';
import { AppFileError } from '../setup/service-file/app-file-error.ts';
import { bySpecificity, mailRoute, matchRoute } from '../setup/service-file/route-patterns.ts';
import { failingLine } from './failing-line.ts';
import { saveProposals } from './proposals/save.ts';
import { responsesIn } from './serial-responses.ts';

/** A process's output can arrive this long after its response. In milliseconds. */
const outputDelay = 100;

interface Answered {
  readonly run: CaseRun;
  readonly delivery: Delivery;
  readonly service: string;
  readonly route: string;
  readonly isGuess: boolean;
}

function answeredIn(run: CaseRun): Answered[] {
  return run.stage.trace.deliveries.flatMap((delivery) => {
    const { call, connection } = delivery.call.command;
    const { name: service = '', host, routes = {} } = run.stage.deployment.config.services[connection.server] ?? {};
    const names = Object.keys(routes).sort(bySpecificity);
    const route = names.find((one) => one !== mailRoute && matchRoute(one, `${call?.method} ${call?.path}`));
    const isAnswered = host && route && (delivery.response?.status ?? 500) < 400;
    return isAnswered ? { run, delivery, service, route, isGuess: routes[route]?.proposed === true } : [];
  });
}

/** Returns what the caller has printed since the run began, and the line that its stack trace blames. */
function reactionTo({ run, delivery: { call } }: Answered): { output: string; line: SourceLine | undefined } {
  const { deployment } = run.stage;
  const caller = deployment.processes.find(({ gateway }) => gateway === call.command.connection.gateway);
  const output = caller?.program.outputSince(run.startedAt) ?? '';
  const files = [call.command.origin?.line ?? [], call.command.origin?.stack ?? []].flat();
  const own = files.flatMap((frame) => ('library' in frame ? [] : frame.file));
  return { output, line: failingLine(output, (caller?.service ?? deployment.config).root, own) };
}

/** @throws AppFileError if, in these serial runs, all the work that called some route failed afterward. */
export async function requireAcceptedReplies(runs: readonly CaseRun[]): Promise<void> {
  const answered = runs.flatMap(answeredIn);
  const hasSucceeded = responsesIn(runs).some(({ status = 500 }) => status < 400);
  const hasFailed = (one: Answered): boolean => {
    const { attempt, command } = one.delivery.call;
    const file = command.origin?.line?.file;
    if (!attempt) return one.isGuess && file !== undefined && reactionTo(one).line?.file === file;
    const { mayRefuse = [] } =
      one.run.stage.deployment.scenario(one.run.planned.scenario).together[attempt.request - 1] ?? {};
    const { status = 500 } = attempt.response ?? {};
    return status >= 400 && !mayRefuse.includes(status) && (one.isGuess || !hasSucceeded);
  };
  const isRejected = ({ service, route }: Answered): boolean =>
    answered.filter((one) => one.service === service && one.route === route).every(hasFailed);
  // Work that makes several calls has accepted all but the last reply.
  const first = answered.find(isRejected)?.delivery.call;
  const rejected = answered.findLast(
    (one) => one.run.stage.trace.steps.includes(first as never) && one.delivery.call.parent === first?.parent,
  );
  if (!rejected) return;
  await delay(outputDelay);
  await saveProposals(rejected.run.stage.deployment.sandbox);
  const error = rejectionError(rejected);
  explainedErrors.add(error);
  throw error;
}

function rejectionError(rejected: Answered): AppFileError {
  const { run, delivery, service, route, isGuess } = rejected;
  const { trace, deployment } = run.stage;
  const { call } = delivery;
  const { output, line: thrown } = reactionTo(rejected);
  const refused = trace.steps.find(
    (one) => one.parent === call.parent && one.issuedAt > call.issuedAt && one.reply?.error,
  );
  const failed = refused?.command.origin?.line ?? thrown;
  const at = ({ file, line }: SourceLine): string => `${shownPath(file)}:${line}`;
  const sent = call.command.origin?.line;
  const where = failed
    ? text(` at ${at(failed)}`, `在 ${at(failed)} `)
    : sent
      ? text(` after the call at ${at(sent)}`, `在 ${at(sent)} 的调用之后`)
      : text('', '');
  const reply = abbreviateText(delivery.response?.body ?? '', 600);
  const result = refused?.reply?.error?.message ?? (call.attempt?.response && describeResponse(call.attempt.response));
  const shown = result ? text(` (${result})`, `（${result}）`) : text('', '');
  const kind = isGuess ? text('guessed reply', '猜测的响应') : text('reply', '响应');
  const host = deployment.config.services[service]?.host;
  const why = text(
    `the service failed${where.en}${shown.en}, on this ${kind.en} to ${route} at ${host}: ${reply}`,
    `服务${where['zh-cn']}失败${shown['zh-cn']}。${host} 的 ${route} 得到的${kind['zh-cn']}是 ${reply}`,
  );
  const isSigned = /signature|\bsign\b|签名|验签/i.test(`${output} ${result}`);
  const advice: Text[] = [
    isSigned
      ? text('The service seems to verify the reply.', '服务似乎会验证响应的签名。')
      : text('Edit the route, so that it answers as the provider does.', '请修改这条路由，使其响应与外部服务一致。'),
    text(
      'A test double cannot sign a reply. If the service needs a signature, turn that check off in "env", or point the service at your own test double with "url".',
      '测试替身无法为响应签名。如果服务需要签名，请在 "env" 中关闭这项检查，或通过 "url" 让服务调用你自己的测试替身。',
    ),
  ];
  const caller = deployment.processes.find(({ gateway }) => gateway === call.command.connection.gateway);
  const next = output && caller ? caller.program.withOutput(joinSentences(advice)) : joinSentences(advice);
  return new AppFileError(deployment.sandbox.app, ['services', service, 'routes', route], why, next);
}
