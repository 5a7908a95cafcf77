import { existsSync } from 'node:fs';
import {
  type Answers,
  allTopics,
  type Question,
  withAnswers,
} from '../../break-my-service/setup/init/project/choices.ts';
import { isCurl, readCurl } from '../../break-my-service/setup/init/requests/curl.ts';
import {
  environmentNames,
  type HttpEntry,
  type HttpFile,
  readHttpFile,
} from '../../break-my-service/setup/init/requests/http-file.ts';
import { importHttpRequest } from '../../break-my-service/setup/init/requests/http-request.ts';
import { type ImportedRequest, requireShort } from '../../break-my-service/setup/init/requests/request.ts';
import { addScenario, describeAddition } from '../../break-my-service/setup/init/requests/scenario.ts';
import { hasOpenQuote, splitShellCommand } from '../../break-my-service/setup/init/requests/shell-words.ts';
import { scaffoldApp } from '../../break-my-service/setup/init/scaffold.ts';
import { defaultAppFile } from '../../break-my-service/setup/service-file/schema.ts';
import { decodeSource } from '../../common/platform/files/text-encoding.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { Arguments } from '../arguments/command-definitions.ts';
import { language, usageError } from '../arguments/language-and-usage-error.ts';
import { suggestion } from '../arguments/suggestions.ts';
import { printResult, warn } from '../output/output.ts';
import { canPrompt, prompt } from '../prompt.ts';

type Values = Arguments<'init'>['values'];

/** `dlab init` */
export async function init({ values }: Arguments<'init'>): Promise<number> {
  const { curl, http, service, app } = values;
  const root = process.cwd();
  const imported = curl
    ? readCurl(curl === '-' ? await readInput() : curl)
    : http && (await fromHttpFile(http, values));
  if (service !== undefined && existsSync(defaultAppFile))
    warn(
      text(
        `--service was ignored, because ${defaultAppFile} exists. For another service, run dlab init in its folder, or first rename the file to <name>.app.json.`,
        `${defaultAppFile} 已存在，因此忽略了 --service。如需测试另一个服务，请在它的文件夹中运行 dlab init，或先把该文件重命名为 <名称>.app.json。`,
      ),
    );
  for (const topic of allTopics.filter((one) => one !== 'service' && one in values && existsSync(defaultAppFile)))
    warn(
      text(
        `--${topic} was ignored, because ${defaultAppFile} exists.`,
        `${defaultAppFile} 已存在，因此忽略了 --${topic}。`,
      ),
    );
  const shown = app ?? defaultAppFile;
  const command = `dlab break --app ${shown.includes(' ') ? `"${shown}"` : shown}`;
  if (imported) {
    const result = await answered(values, (answers) => addScenario({ root, file: app, answers }, imported, language));
    const { projectNotes, requestNotes, ...json } = result;
    const run = json.created ? command : `${command} --scenario "${json.scenario}"`;
    const next = text(`Review the file, then run: ${run}`, `请检查该文件，然后运行：${run}`);
    return report(json, describeAddition(result, shown), [...projectNotes, ...requestNotes], next);
  }
  const { file, created, notes } = await answered(values, (answers) => scaffoldApp(root, language, answers));
  const outcome = created
    ? text(`Created ${shown}.`, `已创建 ${shown}。`)
    : text(`${shown} already exists and was not changed.`, `${shown} 已存在，未做改动。`);
  const next = text(
    `Review the file. Then use the service once, to get its scenarios: dlab record --app ${shown}`,
    `请检查该文件，然后把服务使用一遍，以生成场景：dlab record --app ${shown}`,
  );
  return report({ file, created }, outcome, notes, next);
}

/** Without a terminal, the error of an open question lists the options that answer it. */
async function answered<T>(values: Values, attempt: (answers: Answers) => Promise<T>): Promise<T> {
  const { service, database, sql } = values;
  const given = { service, database, sql };
  const result = await (canPrompt(values) ? withAnswers(attempt, ask, given) : attempt(given));
  if (result) return result;
  throw usageError(
    text('Nothing was chosen, so no file was written.', '没有做出选择，因此没有写入文件。'),
    text('Run the command again, and enter a number from the list.', '请重新运行命令，并输入列表中的编号。'),
  );
}

async function ask({ title, options }: Question): Promise<string | undefined> {
  warn(title);
  const rows = options.map(({ id, description }, i) => `${i + 1}. ${id}${description && `  (${description})`}`);
  for (const row of rows) warn(text(row, row));
  const typed = (await prompt(text('Number:', '编号：'))).trim();
  return (options.find(({ id }) => id === typed) ?? options[Number(typed) - 1])?.answer;
}

function report(json: object, outcome: Text, remarks: readonly Text[], next: Text): number {
  const notes = remarks.map((note) => note[language]);
  printResult({ ...json, notes }, [outcome[language], ...notes.map((note) => `  - ${note}`), next[language]]);
  return 0;
}

async function readInput(): Promise<string> {
  if (process.stdin.isTTY)
    return prompt(text('Paste a curl command and press Enter:', '请粘贴 curl 命令，然后按 Enter：'), {
      isComplete: (typed) =>
        !/(?:^|[\\^`])\s*$/.test(typed) && !(isCurl(typed) && hasOpenQuote(splitShellCommand(typed))),
    });
  let bytes = Buffer.alloc(0);
  for await (const chunk of process.stdin) {
    bytes = Buffer.concat([bytes, chunk]);
    requireShort(bytes);
  }
  return decodeSource(bytes);
}

async function fromHttpFile(path: string, values: Values): Promise<ImportedRequest> {
  const file = await readHttpFile(process.cwd(), path);
  const [{ env }, names] = [values, environmentNames(file)];
  if (env !== undefined && !names.includes(env))
    throw usageError(
      text(`Unknown environment '${env}'.`, `未知的环境 '${env}'。`),
      names.length > 0
        ? suggestion(env, names)
        : text(
            'Define it in http-client.env.json, or omit --env.',
            '请在 http-client.env.json 中定义它，或去掉 --env。',
          ),
    );
  return importHttpRequest(file, await chooseRequest(file, values), env);
}

async function chooseRequest({ requests }: HttpFile, values: Values): Promise<HttpEntry> {
  const rows = requests.map(({ name, label }, i) => `${i + 1}. ${label}${name && `  (${name})`}`);
  let wanted = values.request ?? (requests.length === 1 ? '1' : '');
  if (!wanted && canPrompt(values)) {
    for (const row of rows) warn(text(row, row));
    wanted = (await prompt(text('Number of the request to test:', '要测试的请求编号：'))).trim();
  }
  const named = requests.filter(({ name, label }) => wanted && [name, label].includes(wanted));
  const chosen = named.length === 1 ? named[0] : requests[Number(wanted) - 1];
  if (chosen) return chosen;
  const list = rows.join('\n');
  throw usageError(
    wanted
      ? text(`'${wanted}' does not identify one request.`, `无法根据 '${wanted}' 确定唯一的请求。`)
      : text(`The file has ${requests.length} requests.`, `文件中有 ${requests.length} 个请求。`),
    text(`Choose one with --request <number>:\n${list}`, `请用 --request <编号> 选择一个：\n${list}`),
  );
}
