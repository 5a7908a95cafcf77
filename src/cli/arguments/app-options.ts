/** The options of `dlab break --app`. */
import { text } from '../../common/protocol/text.ts';
import type { Options } from './shared-options.ts';

const requires = ['app'];

export const appOptions = {
  app: {
    value: '<file>',
    help: text(
      'Test the HTTP service that this service file describes, instead of a lab. Without --seconds, the search runs past the time limit if necessary to test every injection point.',
      '测试此服务文件所描述的 HTTP 服务，而不是某个实验。未指定 --seconds 时，搜索会在必要时超出时间上限，直到测完所有注入点。',
    ),
  },
  scenario: {
    value: '<name>',
    requires,
    help: text('Scenario to test (default: all scenarios).', '要测试的场景（默认为全部场景）。'),
  },
  replay: {
    requires,
    help: text(
      "Replay the service file's regression tests instead of searching.",
      '不进行搜索，而是重放该服务文件的回归测试。',
    ),
  },
  test: {
    value: '<file>',
    requires,
    conflicts: 'scenario',
    help: text(
      'Replay one regression test, even if it was saved for another service file.',
      '重放一个回归测试，该测试也可以是为其他服务文件保存的。',
    ),
  },
  html: {
    value: '<file>',
    requires,
    help: text(
      'Save the first failure, or a passing run if there is none, as a self-contained HTML page.',
      '把第一个错误保存为可离线打开的 HTML 网页；没有错误时保存一次通过的运行。',
    ),
  },
  verbose: { requires, help: text("Print the service's output to stderr.", '把服务的输出打印到 stderr。') },
} as const satisfies Options;
