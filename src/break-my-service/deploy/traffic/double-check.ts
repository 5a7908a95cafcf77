/** Rejects a result that rests on a call that a built-in test double could not answer or count. */

import { formatList } from '../../../common/text/formatting.ts';
import { text } from '../../../common/text/text.ts';
import { AppFileError } from '../../setup/service-file/app-file-error.ts';
import type { Deployment } from '../deployment.ts';
import { callStatement } from './statements.ts';
import { TestDouble } from './test-double.ts';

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
