/** Notices when a sandbox server exits, so that nothing else is blamed for the errors that follow. */
import { serverName } from '../../common/servers/server-kinds.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { adminOf } from '../../servers/registry.ts';
import type { ServerNode } from '../../servers/runtimes/runtime.ts';

/** How long a server that does not respond may take to exit, in milliseconds. */
const exitLimit = 3000;

const exited = (name: string, reason: string): HumanError =>
  new HumanError(
    'service-down',
    text(
      `${name} exited unexpectedly (${reason}), so there is no verdict.`,
      `${name} 意外退出（${reason}），因此没有结论。`,
    ),
    text(
      'Check the free memory and disk space, and try again. The server’s final output is in the log, which dlab prints with --verbose.',
      '请检查可用内存和磁盘空间，然后重试。服务器最后的输出见日志，dlab 加上 --verbose 即可显示。',
    ),
  );

export class ServerWatch {
  readonly #nodes: ServerNode[] = [];
  readonly #down = new AbortController();
  /** Aborted with an error for the user when a server exits. */
  readonly signal: AbortSignal = this.#down.signal;

  add(node: ServerNode): void {
    this.#nodes.push(node);
    node.onDown((reason) => this.#down.abort(exited(serverName(node.kind), reason)));
  }

  /** A lost connection can be reported before the exit that caused it, so each server must first respond. */
  async requireRunning(): Promise<void> {
    const limit = AbortSignal.any([this.signal, AbortSignal.timeout(exitLimit)]);
    await Promise.allSettled(this.#nodes.map(({ kind, endpoint }) => adminOf(kind).ready(endpoint, limit)));
    this.signal.throwIfAborted();
  }
}
