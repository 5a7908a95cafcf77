/** The messages that the loaders of both databases use. */
import { type Text, text } from '../../common/text/text.ts';
import { ScriptError } from './session.ts';

export const skipped = (reason: string): Text => text(`skipped (${reason})`, `已跳过（${reason}）`);

export const created = (name: string): Text =>
  text(`created ${name}, which the file expects to exist`, `已创建该文件依赖的 ${name}`);

export const readAsGbk: Text = text('the file is not UTF-8, so it is read as GBK', '文件不是 UTF-8 编码，按 GBK 读取');

export function unsupportedCommand(name: string): ScriptError {
  return new ScriptError('command', text(`the client command ${name} is not supported`, `不支持客户端命令 ${name}`));
}
