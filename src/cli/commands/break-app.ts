import { resolve } from 'node:path';
import { acceptProposals, describeAcceptance } from '../../break-my-service/setup/service-file/accept.ts';
import { editJsonFile } from '../../break-my-service/setup/service-file/edit.ts';
import { type App, readApp } from '../../break-my-service/setup/service-file/read.ts';
import {
  listTests,
  portablePath,
  readTest,
  testsFolder,
} from '../../break-my-service/setup/service-file/saved-tests.ts';
import { withWrittenName } from '../../break-my-service/setup/service-file/scenario-names.ts';
import type { AppTest } from '../../common/protocol/app/cases.ts';
import { counted, text } from '../../common/text/text.ts';
import type { Arguments } from '../arguments/command-definitions.ts';
import { language, usageError } from '../arguments/language-and-usage-error.ts';
import { suggestion } from '../arguments/suggestions.ts';
import { testName } from '../output/app-result.ts';
import type { Report } from '../output/collect-results.ts';
import { indented, printResult, warn } from '../output/output.ts';
import { type Job, testService } from '../service/test-service.ts';

type Values = Arguments<'break'>['values'];

/** `dlab break --app <file>` */
export async function breakApp(file: string, values: Values, report: Report): Promise<void> {
  const isInShard = shardOf(values.shard);
  const app = await readApp(process.cwd(), file);
  const scenarios = chooseScenarios(app, values.scenario);
  if (values.accept) return accept(app, values);
  const tests = await chooseTests(app, values);
  if (values['mark-known']) return markKnown([...(tests?.keys() ?? [])]);
  const all: Job[] = tests
    ? [...tests].map(([path, test]) => ({ name: testName(test.scenario, path), replay: { path, test } }))
    : scenarios.map((name) => ({ name }));
  const jobs = all.filter((_, i) => isInShard(i));
  if (jobs.length > 0) return testService(app, jobs, values, report);
  warn(
    text(
      `Shard ${values.shard} is empty, because the other shards have all ${all.length} tests.`,
      `分片 ${values.shard} 为空，全部 ${all.length} 个测试都在其他分片中。`,
    ),
  );
}

/** Neighbors go to different shards, because similar scenarios take a similar time. */
function shardOf(shard = '1/1'): (index: number) => boolean {
  const [, part = 0, count = 0] = /^(\d{1,4})\/(\d{1,4})$/.exec(shard)?.map(Number) ?? [];
  if (part >= 1 && part <= count) return (index) => index % count === part - 1;
  throw usageError(
    text(`Invalid value '${shard}' for --shard.`, `--shard 的值 '${shard}' 无效。`),
    text(
      'Give a part and the number of parts, from 1/4 to 4/4 for four jobs.',
      '请给出序号和总份数，例如四个任务分别使用 1/4 到 4/4。',
    ),
  );
}

async function markKnown(tests: readonly string[]): Promise<void> {
  for (const path of tests) await editJsonFile(path, [{ path: ['knownFailure'], value: true, before: 'description' }]);
  const summary = text(
    `Marked ${counted(tests.length, 'regression test')} as known to fail.`,
    `已把 ${tests.length} 个回归测试标记为已知失败。`,
  );
  printResult({ marked: tests }, [summary[language], ...indented(...tests.map((verbatim) => ({ verbatim })))]);
}

async function accept(app: App, { scenario, test }: Values): Promise<void> {
  if (test !== undefined)
    throw usageError(text('Specify --test or --accept, not both.', '--test 和 --accept 不能同时使用。'));
  const { names, replies, edits } = acceptProposals(app, { scenario });
  if (edits.length > 0) await editJsonFile(app.path, edits);
  const accepted = [...replies, ...names];
  const summary = describeAcceptance(names.length, replies.length)[language];
  printResult({ file: app.path, accepted }, [summary, ...indented(...accepted)]);
}

function chooseScenarios({ config, file }: App, chosen: string | undefined): string[] {
  const names = Object.keys(config.scenarios);
  if (names.length === 0)
    throw usageError(
      text(`${file} has no scenarios.`, `${file} 中没有场景。`),
      text(
        `Record some with dlab record --app ${file}, or add one with dlab init --curl.`,
        `请用 dlab record --app ${file} 录制场景，或用 dlab init --curl 添加一个。`,
      ),
    );
  if (chosen === undefined) return names;
  if (names.includes(chosen)) return [chosen];
  throw usageError(text(`Unknown scenario '${chosen}'.`, `未知的场景 '${chosen}'。`), suggestion(chosen, names));
}

/** Returns the tests to replay by their paths, or undefined if the command is a search. */
async function chooseTests(
  { home, file, path: own, config }: App,
  { replay, test, scenario, 'mark-known': marks }: Values,
): Promise<Map<string, AppTest> | undefined> {
  if (test !== undefined)
    return new Map([[resolve(test), withWrittenName(await readTest(process.cwd(), test), config)]]);
  if (!replay && !marks) return undefined;
  const tests = new Map<string, AppTest>();
  // Tests that were saved before the file had a `root` are in the current folder.
  for (const folder of new Set([home, process.cwd()]))
    for (const path of await listTests(folder)) {
      const saved = withWrittenName(await readTest(folder, path), config);
      if (saved.app === portablePath(folder, own) && (scenario ?? saved.scenario) === saved.scenario)
        tests.set(path, saved);
    }
  if (tests.size > 0) return tests;
  throw usageError(
    text(
      `${testsFolder} has no matching regression test for ${file}.`,
      `${testsFolder} 中没有与 ${file} 匹配的回归测试。`,
    ),
    text(
      'Run the command without --replay to search for failures. Each failure is saved as a test.',
      '请去掉 --replay 运行以搜索错误。找到的每个错误都会保存为测试。',
    ),
  );
}
