/**
 * Suggests a next step when a client's code throws an error. Errors are matched by their text, because they can come
 * from drivers in any language.
 */

import { type Text, text } from '../../common/text/text.ts';
import { pythonInstallAdvice } from './python-advice.ts';

const connectionErrors: readonly RegExp[] = [
  /\b(?:ECONN(?:RESET|REFUSED|ABORTED)|EPIPE|ETIMEDOUT|E(?:HOST|NET)UNREACH)\b|(?:: |^|unexpected )EOF$/,
  /(?:connection|\bconn|socket)[ _]?(?:is |was |has been )?(?:already )?(?:closed|lost|loss|reset|refused|aborted|terminated|broke|ended|error|exception|failed|timed out)/i,
  /(?:closed|lost|terminating|bad|invalid) (?:the |network )?connection|connection is in closed state/i,
  /broken pipe|socket hang up|fetch failed|i\/o timeout|(?:could not|unable to|failed to) connect|error \d+ connecting to/i,
  /Stream isn't writeable|MaxRetriesPerRequestError|max retries per request|Unexpected end of stream|I\/O error occurred while sending/,
  /\b(?:Connect|SocketTimeout|ClosedChannel)Exception\b|Communications link failure|no reply within \d+ ms/,
];

export function isConnectionError(error: string): boolean {
  return connectionErrors.some((pattern) => pattern.test(error));
}

export const memoryAdvice: Text = text(
  'Look for a list, map or buffer that grows without limit.',
  '请检查是否有列表、映射或缓冲区在无限增长。',
);
export const outputAdvice: Text = text('Print less, especially inside loops.', '请减少输出，尤其是循环里的打印。');

/** The first match wins. */
const rules: readonly (readonly [patterns: readonly RegExp[], advice: Text])[] = [
  [[/^The program used more than \d+ MB|MemoryError\b|out of memory/], memoryAdvice],
  [[/^The program wrote more than/], outputAdvice],
  [
    [/^The program responded with /],
    text(
      'Respond to each request with one line of JSON that contains its id. See "Other languages" in the manual (docs/reference/programs.md).',
      '请用一行 JSON 响应每个请求，并带上该请求的 id。详见手册中的“其他语言”（docs/reference/programs.zh-cn.md）。',
    ),
  ],
  [
    [/\bNOSCRIPT\b|NoScript(?:Error|Exception)|No matching script/],
    text(
      'The script is not in the server’s cache, which a restart empties. On NOSCRIPT, load the script again or send it with EVAL.',
      '服务器的脚本缓存里没有这个脚本（重启会清空缓存）。收到 NOSCRIPT 时，请重新加载脚本，或改用 EVAL 发送。',
    ),
  ],
  [
    [/\bEADDRINUSE\b|address already in use|\bBindException\b/i],
    text(
      'The port is already in use. Several copies of your code run at once, so do not listen on a fixed port.',
      '端口已被占用。你的代码会同时运行多份，请不要监听固定端口。',
    ),
  ],
  [
    [/could not serialize access|deadlock (?:detected|found)|canceling statement due to/i],
    text(
      'The database aborted the statement and its transaction. Roll back, then retry the whole transaction.',
      '数据库中止了这条语句及其所在的事务。请先回滚，再重试整个事务。',
    ),
  ],
  [
    [/can't write against a read only|command not allowed when used memory|is loading the dataset/],
    text(
      'The server is temporarily refusing commands and did not execute this one. Retry it after a delay.',
      '服务器暂时拒绝命令，这条命令没有执行。请稍后重试。',
    ),
  ],
  [
    connectionErrors,
    text(
      'A command fails when its connection breaks. Handle that error: the server may still have executed the command.',
      '连接断开时命令会失败。请处理这个错误：服务器仍有可能已经执行了该命令。',
    ),
  ],
  [
    [/session[ _]?(?:has )?(?:been )?expired/i],
    text(
      'An expired session loses its ephemeral nodes. Handle that error and treat the lock as lost.',
      '会话过期后，它的临时节点会被删除。请处理这个错误，并视为锁已丢失。',
    ),
  ],
  [
    [/^The program exited/],
    text(
      'Check the program output for the cause. It must keep running until its standard input closes.',
      '请根据程序的输出查找原因。程序必须一直运行到标准输入关闭为止。',
    ),
  ],
  [
    [/\b(?:ReplyError|ResponseError|JedisDataException)\b|syntax error at/],
    text(
      'The server rejected a command. Check the command and its arguments, or handle the error.',
      '服务器拒绝了一条命令。请检查该命令及其参数，或处理这个错误。',
    ),
  ],
];

export function adviceFor(error: string): Text {
  const missing = /No module named '([\w.]+)'/.exec(error)?.[1];
  if (missing !== undefined) return pythonInstallAdvice(missing, process.platform);
  return (
    rules.find(([patterns]) => patterns.some((pattern) => pattern.test(error)))?.[1] ??
    text('Fix the cause of this error or handle it, then run again.', '请修复或处理这个错误，然后重新运行。')
  );
}

/** @param operation The operation that timed out, or undefined if the main thread was seen to be blocked. */
export function hangAdvice(operation: string | undefined): Text {
  if (operation === undefined) {
    return text(
      'Look for a loop without an await, or for a synchronous call that blocks.',
      '请检查有没有不含 await 的循环，或会阻塞的同步调用。',
    );
  }
  if (operation === 'import') {
    return text(
      'The code did not finish loading. Check what it waits for at startup.',
      '代码没有加载完。请检查它在启动时等待什么。',
    );
  }
  return text(
    'The operation was still waiting or retrying when its time limit expired.',
    '到达时间上限时，该操作仍在等待或重试。',
  );
}

/** @param reason Why the process ended, such as 'exit code 1' or 'SIGKILL'. */
export function exitAdvice(reason: string): Text {
  return /\bSIG[A-Z]+/.test(reason)
    ? text(
        'A signal that the lab did not send ended the process. Check its output for the cause.',
        '进程被一个并非实验发出的信号终止。请根据它的输出查找原因。',
      )
    : text('A client must not call process.exit().', '客户端不应调用 process.exit()。');
}

export function loadAdvice(error: string): Text {
  const [, what, name] = /Cannot find (package|module) '([^']+)'/.exec(error) ?? [];
  if (what === 'package') {
    return text(`Install it in your project: npm install ${name}`, `请在你的项目里安装它：npm install ${name}`);
  }
  if (what === 'module') {
    return text(
      "Check the path. An import must include the file extension, as in './helper.ts'.",
      "请检查路径。import 要写上文件的扩展名，比如 './helper.ts'。",
    );
  }
  return text('Fix the error, save the file and run again.', '改好后保存，再运行一次。');
}
