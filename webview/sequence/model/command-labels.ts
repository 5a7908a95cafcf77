/** Decides which commands to brokers, registries and Redis get a row, and labels them. */
import { hasTrait } from '../../../src/common/commands/traits.ts';
import { isPreparation } from '../../../src/common/run-model/command-classification.ts';
import { addressOf, argumentsOf, entryIdsIn, fieldOf, parseRow } from '../../../src/common/run-model/json-rows.ts';
import type { RunOperation } from '../../../src/common/run-model/model-types.ts';
import { setsWatch } from '../../../src/common/run-model/operations.ts';
import { type Text, text } from '../../../src/common/text/text.ts';
import { commandName } from '../../model/format.ts';
import { isBackground, requestLabel, versionText } from './call-rows.ts';
import { keyName, znodeName } from './change-text.ts';
import { weights } from './draft-row.ts';
import { listOf, phrase, responseText, scalarText, valuesOf } from './phrases.ts';
import { requestIdIn } from './request-ids.ts';
import type { RunIndex } from './run-index.ts';

export interface CommandLabel {
  readonly label: Text;
  readonly reply?: Text | undefined;
  /** If undefined, the command gets a row only if it changed data, failed, was blocked or is cited by the verdict. */
  readonly weight?: number | undefined;
  /** Whether a failure is routine, and therefore no reason to show the command. */
  readonly ignoresErrors?: boolean;
  /** Whether the command receives a message, and is therefore drawn from the server to the process. */
  readonly isDelivery?: boolean;
  readonly requestId?: string;
}

export function commandLabel(run: RunIndex, command: RunOperation): CommandLabel {
  const [server, verb = ''] = command.name.split('.');
  if (server === 'rocketmq') return brokerLabel(run, command, verb);
  if (server !== 'redis') return registryLabel(run, command, verb);
  return verb.startsWith('x') ? streamLabel(run, command, verb) : redisLabel(run, command, verb);
}

function messageList(messages: readonly Text[]): Text {
  return messages.length > 3 || (messages.length > 1 && listOf(messages).en.length > 44)
    ? text(`${messages.length} messages`, `${messages.length} 条消息`)
    : listOf(messages);
}

function delivery({ deliveries }: RunIndex, messages: readonly Text[], { process, op }: RunOperation): CommandLabel {
  const described = messages.map((message, i) => {
    const [key, occurrence] = [`${process} ${valuesOf(message)}`, `${op} ${i}`];
    if (!deliveries.has(key)) deliveries.set(key, occurrence);
    const isRepeat = message.en !== '' && deliveries.get(key) !== occurrence;
    return phrase(message, isRepeat && text('again', '（重复）'));
  });
  return { label: phrase(text('deliver', '投递'), messageList(described)), weight: weights.message, isDelivery: true };
}

function brokerLabel(run: RunIndex, command: RunOperation, verb: string): CommandLabel {
  const key = scalarText(fieldOf(command.args, 'key') || fieldOf(command.reply, 'key'));
  const weight = weights.message;
  switch (verb) {
    case 'receive':
      return key ? delivery(run, [phrase(key)], command) : { label: text('wait for a message', '等待消息') };
    case 'check':
      return key
        ? { label: phrase(text('status check', '回查'), key), weight, isDelivery: true }
        : { label: text('wait for a status check', '等待回查') };
    case 'prepare':
      return { label: phrase(text('half message', '半消息'), key), weight };
    case 'commit':
      return { label: phrase(text('commit message', '提交消息'), key), weight };
    case 'rollback':
      return { label: phrase(text('roll back message', '回滚消息'), key), weight };
    case 'ack':
      return { label: phrase(text('acknowledge', '确认'), key), weight: weights.request };
    default:
      return { label: phrase(verb, key), weight };
  }
}

function streamLabel(run: RunIndex, command: RunOperation, verb: string): CommandLabel {
  const args = argumentsOf(command);
  const label = phrase(commandName(command.name));
  const messageText = (payload: unknown): Text => phrase(requestIdIn(payload), versionText(payload));
  const messagesIn = (value: unknown): Text[] => entryIdsIn(value).map((id) => messageText(run.requests.payloadOf(id)));
  if (args.some((argument) => run.isHalfMessage(argument))) return { label, ignoresErrors: true };
  if (verb === 'xadd') {
    const payload = args.map((one) => (typeof one === 'string' ? parseRow(one) : undefined)).find(Boolean);
    // A stream other than the first has entries about the messages, such as confirmations.
    const { key } = run.model.named(command.name).find((one) => !run.isHalfMessage(one.key)) ?? command;
    const action =
      key === command.key ? text('publish', '发布') : text(`add to ${command.key}:`, `写入 ${command.key}：`);
    return {
      label: phrase(action, payload ? messageText(payload) : run.requests.of(command.op)),
      weight: weights.message,
    };
  }
  if (verb === 'xack')
    return { label: phrase(text('acknowledge', '确认'), messageList(messagesIn(args))), weight: weights.request };
  if (!/read|claim/.test(verb)) return { label, ignoresErrors: true };
  // The first element of an XAUTOCLAIM reply is a cursor.
  const messages = messagesIn(verb === 'xautoclaim' && Array.isArray(command.reply) ? command.reply[1] : command.reply);
  return messages.length > 0 ? delivery(run, messages, command) : { label, reply: text('no messages', '没有消息') };
}

/** Returns the commands that a Lua script names, such as GET and DEL. */
export function commandsInScript(script: unknown): string[] {
  const calls = String(script).matchAll(/redis\.p?call\(\s*['"](\w+)/g);
  return [...new Set(Array.from(calls, ([, called = '']) => called.toUpperCase()))];
}

/** Returns whether a script deletes a key and is given the token that its process stored there with SET NX. */
function isRelease({ model }: RunIndex, script: RunOperation): boolean {
  const [source, , key, ...values] = argumentsOf(script);
  // A script that is called by its hash is known only by its effect.
  const deletes =
    /^GET,(DEL|UNLINK)$/.test(commandsInScript(source).join()) ||
    model.changesBy(script).some(({ state }) => state.key === key && state.value === null);
  const acquires = (set: RunOperation): boolean => {
    const [target, token, ...options] = argumentsOf(set);
    return target === key && values.includes(token) && options.some((one) => /^nx$/i.test(String(one)));
  };
  return deletes && model.named('redis.set').some((set) => set.process === script.process && acquires(set));
}

/** Names a random token by its prefix, as in 'lease:<UUID>'. */
function tokenText(value: unknown): Text | undefined {
  const [, kind] = /^([a-z]{2,12}):[\da-f-]{16,}$/.exec(String(value)) ?? [];
  return kind ? text(`${kind} token`, `${kind} 令牌`) : undefined;
}

function redisReply(run: RunIndex, command: RunOperation): Text | undefined {
  const { reply } = command;
  const args = argumentsOf(command);
  if (reply === null) return args.includes('NX') ? text('already exists', '已存在') : phrase('nil');
  // Only an observed key is known to be unchanged.
  const isRefused =
    reply === 0 && commandsInScript(args[0]).join() === 'GET,SET' && run.model.statesOf(String(args[2])).length > 0;
  if (isRefused && run.model.changesBy(command).length === 0) return text('0, nothing stored', '0，未写入');
  return reply === 'OK' ? undefined : (tokenText(reply) ?? responseText(reply));
}

function redisLabel(run: RunIndex, command: RunOperation, verb: string): CommandLabel {
  const { name, reply, op } = command;
  const args = argumentsOf(command);
  const isScript = hasTrait(name, 'script');
  const key = args[isScript ? 2 : 0];
  if (run.isHalfMessage(key)) {
    const decision = args.includes('commit')
      ? text('commit message', '提交消息')
      : args.includes('rollback')
        ? text('roll back message', '回滚消息')
        : text('update half message', '更新半消息');
    return { label: phrase(decision, run.requests.of(op)) };
  }
  const isConditional = args.includes('NX');
  const isRoutine = isPreparation(name) || isBackground(run.model.parentOf(command)) || verb === 'hgetall';
  if (isScript && isRelease(run, command)) {
    return {
      label: phrase(text('release', '释放'), keyName(key)),
      reply: reply === 0 ? text('not held', '未持有') : undefined,
      weight: isRoutine ? undefined : weights.bookkeeping,
    };
  }
  const stored = verb === 'set' && (isConditional ? tokenText(args[1]) : scalarText(args[1]));
  return {
    label: phrase(commandName(name), keyName(key), stored, isConditional && 'NX'),
    reply: redisReply(run, command),
    weight: isRoutine ? undefined : reply === 'OK' ? weights.message : weights.bookkeeping,
    ignoresErrors: command.error?.includes('NOSCRIPT') === true,
  };
}

function registryLabel(run: RunIndex, command: RunOperation, verb: string): CommandLabel {
  const { name, reply } = command;
  const [target, value] = argumentsOf(command);
  const [path = '', query] = typeof target === 'string' ? target.split('?') : [];
  const subject = scalarText(znodeName(path));
  const request = run.model.parentOf(command);
  const weight = weights.message;
  if (setsWatch(command) && verb !== 'children')
    return {
      label: phrase(text('watch', '监听'), subject),
      reply: reply === null || reply === false ? text('does not exist', '不存在') : undefined,
      weight,
    };
  if (verb === 'children' && Array.isArray(reply))
    return {
      label: phrase(text('list', '列出'), subject),
      reply: responseText(reply.map(String).map(znodeName).sort()),
      weight: weights.result,
    };
  if (verb === 'renew') return { label: text('heartbeat', '心跳'), weight: weights.detail };
  if (verb === 'cancel') return { label: text('deregister', '注销'), weight };
  if (verb === 'create' && !value) return { label: phrase(verb, subject), ignoresErrors: true };
  if (verb === 'get') {
    // A bare '(stale)' would read as a statement about the response.
    const option = /^(stale|consistent)$/.test(query ?? '')
      ? text(`(${query} mode)`, `（${query} 模式）`)
      : scalarText(query) && `(${query})`;
    const label = phrase(text('read', '读取'), subject, option);
    return { label, reply: responseText(Array.isArray(reply) ? reply.map(addressOf) : reply), weight };
  }
  if (request && verb !== 'sync' && fieldOf(request.args, 'address'))
    return { label: requestLabel(run, request), weight };
  return { label: phrase(verb || name, verb === 'register' ? scalarText(value) : subject), weight: weights.result };
}
