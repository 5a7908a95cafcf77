/** Rejects a result that rests on a call that a built-in test double could not answer or count, or only guessed. */

import { formatList } from '../../../common/text/formatting.ts';
import { type Text, text } from '../../../common/text/text.ts';
import { abbreviateText } from '../../../inspector/abbreviate.ts';
import { AppFileError } from '../../setup/service-file/app-file-error.ts';
import type { App } from '../../setup/service-file/read.ts';
import type { Deployment } from '../deployment.ts';
import type { Callee } from './call.ts';
import { callStatement } from './statements.ts';
import { TestDouble } from './test-double.ts';

interface Doubles {
  readonly app: App;
  readonly callees: ReadonlyMap<string, Callee>;
}

/** A service can remember a reply, so the guesses of the whole session count. */
function usedGuesses({ callees }: Doubles, showsReplies = false): Text | undefined {
  const label = (name: string, route: string, reply: string): string =>
    `${route} (${showsReplies ? `${name}: ${abbreviateText(reply, 300)}` : name})`;
  const labels = [...callees].flatMap(([name, double]) =>
    double instanceof TestDouble ? Array.from(double.guessed, (guess) => label(name, ...guess)) : [],
  );
  return labels.length > 0 ? formatList(labels) : undefined;
}

/** Explains why a search that has used a guessed reply is no pass. */
export function guessesToReview(doubles: Doubles): Text | undefined {
  const [list, { file }] = [usedGuesses(doubles), doubles.app];
  return (
    list &&
    text(
      `A test double guessed the reply to ${list.en}. Correct it under "services" in ${file}, and accept it in the editor or with --accept. If the requests work without that host, list it in "unneeded" instead.`,
      `测试替身猜测了 ${list['zh-cn']} 的响应。请在 ${file} 的 "services" 中修正它，再在编辑器中或用 --accept 接受。如果请求并不依赖该主机，请改为把它列入 "unneeded"。`,
    )
  );
}

export function guessesAsCause(doubles: Doubles): Text | undefined {
  const [list, { file }] = [usedGuesses(doubles, true), doubles.app];
  return (
    list &&
    text(
      `A test double guessed the reply to ${list.en}, which may be the cause. Correct it under "services" in ${file}, or list its host in "unneeded".`,
      `测试替身猜测了 ${list['zh-cn']} 的响应，这可能就是原因。请在 ${file} 的 "services" 中修正它，或把它的主机列入 "unneeded"。`,
    )
  );
}

/**
 * Call it even after another error, which such a call may have caused.
 * @throws AppFileError
 */
export function requireAnswered({ sandbox: { app, callees, credentials }, processes }: Deployment): void {
  for (const [name, double] of callees) {
    if (!(double instanceof TestDouble)) continue;
    const at = ['services', name, 'routes'];
    const shapes = double.unrouted.splice(0).map((call) => callStatement(call, (path) => credentials.text(path)).shape);
    if (shapes.length > 0) {
      const list = formatList([...new Set(shapes)]);
      throw new AppFileError(
        app,
        at,
        text(
          `the test double ${name} was called with ${list.en}, but has no such route`,
          `测试替身 ${name} 收到了 ${list['zh-cn']}，但没有对应的路由`,
        ),
        text(
          `Add a route such as "${shapes[0]}": { "json": {} }, with the response that the service expects.`,
          `请添加 "${shapes[0]}": { "json": {} } 这样的路由，并填入服务所需的响应。`,
        ),
      );
    }
    if (!processes.some(({ gateway }) => gateway.undecoded.includes(name))) continue;
    throw new AppFileError(
      app,
      at,
      text(
        `the test double ${name} received traffic that it does not support, such as HTTPS, gRPC or an event stream`,
        `测试替身 ${name} 收到了它不支持的流量，例如 HTTPS、gRPC 或事件流`,
      ),
      text(
        'Make the client use plain HTTP/1.1, or run your own test double with "start" or "url".',
        '请让客户端使用明文 HTTP/1.1，或通过 "start" 或 "url" 使用自己的测试替身。',
      ),
    );
  }
}
