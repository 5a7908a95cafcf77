/** The options of `dlab break --app` and `dlab init`. */
import { text } from '../../common/text/text.ts';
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
  accept: {
    requires,
    conflicts: 'replay',
    help: text(
      'Accept the proposed invariants and guessed replies in the service file instead of searching. A violation is then a failure.',
      '不进行搜索，而是接受服务文件中建议的不变量和猜测的响应。此后违反这些不变量就算失败。',
    ),
  },
  shard: {
    value: '<i/n>',
    requires,
    conflicts: 'accept',
    help: text(
      'Run only part i of n of the scenarios or regression tests, for one job of a CI matrix.',
      '把场景或回归测试分成 n 份，只运行第 i 份，供 CI 矩阵中的一个任务使用。',
    ),
  },
  'dry-run': {
    requires,
    conflicts: 'replay',
    help: text(
      'Send each scenario once, one request at a time, and print the responses. No fault is injected.',
      '把每个场景的请求逐个发送一遍，并输出响应。不注入故障。',
    ),
  },
  'mark-known': {
    requires,
    conflicts: 'replay',
    help: text(
      'Mark the regression tests as known failures instead of searching. They then fail the command only when they start to pass.',
      '不进行搜索，而是把回归测试标记为已知失败。此后它们只有在开始通过时才会使命令失败。',
    ),
  },
  lazy: {
    requires,
    help: text(
      'Confirm that an unfenced service connects to its servers on first use, and record that in the service file.',
      '确认没有围栏的服务在首次使用时才连接服务器，并把这一点记入服务文件。',
    ),
  },
  html: {
    value: '<file>',
    requires,
    help: text(
      'Save the first failure, or else a passing run, as a self-contained HTML page. For recorded scenarios, the page has the whole report.',
      '把第一个错误（没有错误时为一次通过的运行）保存为可离线打开的 HTML 网页。对于录制的场景，网页包含完整报告。',
    ),
  },
  verbose: { requires, help: text("Print the service's output to stderr.", '把服务的输出打印到 stderr。') },
} as const satisfies Options;

export const recordOptions = {
  app: {
    value: '<file>',
    help: text('The service file to record into. It needs no scenarios.', '要录入场景的服务文件，其中可以没有场景。'),
  },
  'no-search': {
    help: text('Write the scenarios, but do not test them.', '只写入场景，不进行测试。'),
  },
  lazy: appOptions.lazy,
  html: appOptions.html,
  verbose: appOptions.verbose,
} as const satisfies Options;

export const initOptions = {
  curl: {
    value: '[<command>]',
    conflicts: 'http',
    help: text(
      'Add a scenario that sends the request of this curl command twice (default: read the command from stdin). The command is never run.',
      '添加一个场景，把这条 curl 命令中的请求发送两次（默认从 stdin 读取命令）。不会运行这条命令。',
    ),
  },
  http: {
    value: '<file>',
    help: text(
      'Add a scenario that sends a request in this .http file twice.',
      '添加一个场景，把此 .http 文件中的一个请求发送两次。',
    ),
  },
  request: {
    value: '<name>',
    requires: ['http'],
    help: text('Name or number of the request in the .http file.', '.http 文件中请求的名称或编号。'),
  },
  env: {
    value: '<name>',
    requires: ['http'],
    help: text(
      'Environment for the variables in the .http file (default: the only one, local or dev).',
      '.http 文件中的变量所用的环境（默认为唯一的环境、local 或 dev）。',
    ),
  },
  service: {
    value: '<folder>',
    conflicts: 'app',
    help: text(
      'Folder or module of the service, if the project has several.',
      '项目中有多个服务时，指定服务所在的文件夹或模块。',
    ),
  },
  database: {
    value: '<name>',
    conflicts: 'app',
    help: text(
      'Database to use if the service supports several: postgres, mysql or mariadb.',
      '服务支持多种数据库时，指定要使用的一种：postgres、mysql 或 mariadb。',
    ),
  },
  sql: {
    value: '<path>',
    conflicts: 'app',
    help: text(
      'SQL dump or folder of migrations to load, if the project has several.',
      '项目中有多个 SQL 转储或迁移文件夹时，指定要加载的一个。',
    ),
  },
  app: {
    value: '<file>',
    requires: ['curl', 'http'],
    help: text('Existing service file to add the scenario to.', '要向其中添加场景的现有服务文件。'),
  },
} as const satisfies Options;
