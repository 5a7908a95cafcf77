/** Defines the CLI commands. Argument parsing, help text and suggestions are all based on these definitions. */
import { exerciseLanguageIds } from '../../common/protocol/exercise-languages.ts';
import { searchSeconds } from '../../common/protocol/search-result.ts';
import { type Text, text } from '../../common/text/text.ts';
import { appOptions, initOptions, recordOptions } from './app-options.ts';
import {
  clientOptions,
  type globalOptions,
  inspectorOptions,
  junit,
  type Options,
  searchOptions,
  serverOptions,
  type ValuesOf,
} from './shared-options.ts';
import { stepOptions } from './step-options.ts';

export interface Command {
  readonly summary: Text;
  readonly details?: Text;
  readonly argument?: { readonly name: string; readonly optional?: true; readonly repeatable?: true };
  /** An option that takes the place of the argument and the required options. */
  readonly alternative?: string;
  /** Whether the arguments after `--` are a program to run. */
  readonly takesProgram?: true;
  readonly options: Options;
  /** At least one of these options must be given. */
  readonly requires?: readonly string[];
  /** Example arguments, without the command name. */
  readonly examples: readonly string[];
}

export const verifySeed = 1;

export const commands = {
  list: {
    summary: text('List the labs and their scenes.', '列出实验及其场景。'),
    details: text(
      'Includes workspace labs from .distributed-lab/ in the current folder, or in the nearest parent folder that contains labs.',
      '也会列出当前目录或最近的上级目录中 .distributed-lab/ 下的工作区实验。',
    ),
    options: {},
    examples: ['', '--json'],
  },
  exercise: {
    summary: text("Create a lab's exercise file.", '创建实验的练习文件。'),
    details: text(
      'Writes the starter code to .distributed-lab/ in the current folder and prints the task. Java, Python and Go exercises are projects with their own folder. An existing exercise file is never overwritten.',
      '把初始代码写入当前文件夹的 .distributed-lab/，并输出练习要求。Java、Python 和 Go 的练习是带独立文件夹的项目。不会覆盖已有的练习文件。',
    ),
    argument: { name: 'lab' },
    options: {
      language: {
        value: '<language>',
        choices: exerciseLanguageIds,
        help: text(
          'Programming language, which --client mine then uses (default: the language of the existing exercise, otherwise typescript).',
          '练习使用的编程语言，之后 --client mine 会使用该语言（默认沿用已有练习的语言，否则为 typescript）。',
        ),
      },
    },
    examples: ['redis-lock', 'redis-lock --language java'],
  },
  incident: {
    summary: text('List the incidents, or create or check one.', '列出事故，或创建、检查一起事故。'),
    details: text(
      'An incident is a small service with a bug, and a ticket that describes only the symptoms. With an ID, writes the project to <id>-<language> in the current folder, unless it exists, and prints the ticket.',
      '一起事故包含一个带缺陷的小型服务，以及一张只描述症状的工单。指定 ID 时，把项目写入当前文件夹下的 <id>-<language>（已存在则不改动），并输出工单。',
    ),
    argument: { name: 'id', optional: true },
    options: {
      language: {
        value: '<language>',
        choices: ['java', 'javascript'],
        help: text(
          'Spring Boot or Express (default: the language of the existing project).',
          '使用 Spring Boot 还是 Express（默认沿用已有项目的语言）。',
        ),
      },
      check: {
        conflicts: 'traffic',
        help: text(
          'Search the project for failures. Exits with code 0 if the incident is solved, and 1 if it is not. A failure names the faulty lines.',
          '搜索项目中的错误。事故已解决时退出码为 0，否则为 1。发现错误时会指出有问题的代码行。',
        ),
      },
      traffic: {
        help: text(
          'Start two instances and send them requests. Run it in a sandbox terminal or through dlab up.',
          '启动两个实例并向其发送请求。请在沙箱终端中或通过 dlab up 运行。',
        ),
      },
      seed: { ...searchOptions.seed, requires: ['check'] },
      ...serverOptions,
    },
    examples: ['', 'extra-guest-pass --language java', 'extra-guest-pass --language java --check'],
  },
  run: {
    summary: text("Run a lab's scenes and check the results.", '运行实验的场景并检查结果。'),
    details: text(
      'Runs every built-in client unless you specify --client or --command. Exits with code 1 if any verdict is unexpected or the fault search finds a failure. The naive client is expected to fail some scenes.',
      '未指定 --client 或 --command 时运行所有内置客户端。结论与预期不符或故障搜索发现错误时，退出码为 1。naive 客户端在部分场景中出错属于预期结果。',
    ),
    argument: { name: 'lab' },
    options: {
      scene: {
        value: '<scene>',
        help: text(
          'ID of the scene to run (default: all scenes, except the lesson’s extra scenes for your own code).',
          '要运行的场景 ID（默认运行全部场景；运行你的代码时不含课程的附加场景）。',
        ),
      },
      ...clientOptions,
      places: {
        requires: ['client', 'command'],
        help: text(
          'Also run a fault search, unless a scene fails unexpectedly.',
          '只要没有场景意外失败，就接着运行故障搜索。',
        ),
      },
      seconds: { ...searchOptions.seconds, requires: ['places'] },
      seed: { ...searchOptions.seed, requires: ['places'] },
      strict: { ...searchOptions.strict, requires: ['places'] },
      html: {
        value: '<file>',
        help: text(
          'Save the run as a self-contained HTML page. Select exactly one scene and one client.',
          '把本次运行保存为可离线打开的 HTML 网页。只能选择一个场景和一个客户端。',
        ),
      },
      junit,
      ...serverOptions,
    },
    examples: [
      'redis-lock --client mine',
      'redis-lock --scene wrong-release --client naive --html run.html',
      'redis-lock --client lock.py --places --junit report.xml',
    ],
  },
  break: {
    summary: text('Search for faults that break your code or your service.', '搜索能攻破代码或服务的故障。'),
    details: text(
      'Injects faults between the commands your code sends, runs generated workloads, explores interleavings of concurrent clients, and then tries random fault schedules. Accepts code in any supported language. If the code fails, reports the smallest failing set of faults found and exits with code 1. An undecided search, such as one that --seconds cuts short, also exits with code 1.',
      '在代码发出的命令之间注入故障，运行生成的工作负载，探索并发客户端的交错顺序，再尝试随机故障组合。代码可以使用任何受支持的语言。代码被攻破时，报告找到的最小故障组合，退出码为 1。结果未定时（例如搜索被 --seconds 提前结束），退出码同样为 1。',
    ),
    argument: { name: 'lab' },
    alternative: 'app',
    options: { ...clientOptions, ...appOptions, ...searchOptions, junit, ...serverOptions },
    requires: ['client', 'command'],
    examples: [
      'redis-lock --client mine',
      'redis-lock --client lock.py --seed 7',
      '--app .distributed-lab/app.json',
      '--app .distributed-lab/app.json --replay --junit report.xml',
    ],
  },
  record: {
    summary: text(
      'Record how your service is used, and search it for races.',
      '录制服务的一次使用过程，并搜索其中的竞争。',
    ),
    details: text(
      'Starts the service in the sandbox and prints its address. Use it from a browser or any client, then press Enter. With a command after --, dlab runs it with the address in DLAB_URL, and the recording ends with it. The recorded requests become scenarios in the service file. dlab then searches all scenarios, races first, and prints one report. Exits with code 0 only if every endpoint has passed.',
      '在沙箱中启动服务并输出其地址。请用浏览器或任意客户端使用它，然后按 Enter。在 -- 之后指定命令时，dlab 把地址放入 DLAB_URL 并运行该命令，命令结束时录制随之结束。录制到的请求会成为服务文件中的场景。随后 dlab 搜索全部场景（先测竞争），并输出一份报告。只有所有接口都通过时，退出码才为 0。',
    ),
    takesProgram: true,
    options: { ...recordOptions, ...searchOptions, junit, ...serverOptions },
    requires: ['app'],
    examples: ['--app .distributed-lab/app.json', '--app .distributed-lab/app.json -- npm run api-test'],
  },
  step: {
    summary: text('List challenges, or play a schedule move by move.', '列出挑战，或逐步执行一个调度。'),
    details: text(
      'Without a file or --challenge, lists the challenges. The file is a saved schedule, a page shared from step mode, or the history of a failure that dlab break found. Prints the verdict, or the possible moves if the schedule is unfinished. Exits with code 1 if a move is impossible, the schedule is unfinished, or the verdict is unexpected.',
      '未指定文件或 --challenge 时列出挑战。文件可以是保存的调度、在单步模式中分享的网页，或 dlab break 找到的错误的历史。输出结论；调度尚未走完时输出可走的步骤。某一步无法执行、调度尚未走完或结论与预期不符时，退出码为 1。',
    ),
    argument: { name: 'target', optional: true },
    options: { ...stepOptions, ...clientOptions, junit, ...serverOptions },
    examples: [
      '',
      'redis-lock --challenge two-holders --moves "run A>redis, crash A"',
      'lock.schedule.json --client mine --adapt',
      'history.jsonl --client mine --save lock.schedule.json',
    ],
  },
  init: {
    summary: text('Create a service file for Break My Service.', '为“攻破我的服务”创建服务文件。'),
    details: text(
      'Writes app.json to .distributed-lab/ in the current folder, with the commands, servers and SQL files that it finds in the project. If several services, databases or dumps fit, it asks. Without a terminal, it lists the options that select one and writes nothing. If the file exists, --curl and --http add a scenario to it.',
      '把 app.json 写入当前文件夹的 .distributed-lab/，其中包含从项目中找到的命令、服务器和 SQL 文件。有多个服务、数据库或转储符合条件时会询问；没有终端时则列出用于选择的选项，不写入文件。文件已存在时，--curl 和 --http 会向其中添加场景。',
    ),
    options: initOptions,
    examples: ['', '--curl', '--curl curl localhost:8080/orders -d item=1', '--http api.http --request 2'],
  },
  check: {
    summary: text('Recheck a saved history or shared page.', '重新检查已保存的历史或分享的网页。'),
    details: text(
      'Reruns the checkers on a .jsonl history or a run saved as HTML, without starting any servers. Exits with code 1 if the verdict is unexpected.',
      '重新检查 .jsonl 历史文件或保存为 HTML 的运行记录，无需启动服务器。结论与预期不符时退出码为 1。',
    ),
    argument: { name: 'file' },
    options: { junit },
    examples: ['run.html', 'history.jsonl --junit report.xml'],
  },
  verify: {
    summary: text('Verify that a lab produces its expected results.', '验证实验的结果是否符合预期。'),
    details: text(
      'Checks that the English and Chinese guides have the same structure, the starter code fails, the solution passes, each client and sample solution gets its expected verdict, and a reset restores the servers. Also runs the fault search if the lab supports it. Verifies all labs unless you specify one. Exits with code 1 if any check fails.',
      '检查中英文指南结构一致、初始代码无法通过、参考答案能够通过、各客户端和示例答案的结论符合预期，以及重置能还原服务器。实验支持故障搜索时也会运行搜索。未指定实验时验证全部实验。任何一项检查失败时退出码为 1。',
    ),
    argument: { name: 'lab', optional: true },
    options: {
      ...searchOptions,
      seconds: {
        ...searchOptions.seconds,
        range: [0, searchSeconds.max],
        help: text(
          `Time limit for each search, in seconds (default: ${searchSeconds.usual}, or search.seconds from --settings). Use 0 to skip the searches.`,
          `每次搜索的时间上限（默认 ${searchSeconds.usual} 秒，或 --settings 中的 search.seconds）。0 表示跳过搜索。`,
        ),
      },
      seed: {
        ...searchOptions.seed,
        help: text(
          `Random seed for each search (default: ${verifySeed}).`,
          `每次搜索的随机种子（默认 ${verifySeed}）。`,
        ),
      },
      junit,
      ...serverOptions,
    },
    examples: ['redis-lock --seconds 0', 'my-lab --junit report.xml'],
  },
  up: {
    summary: text('Start a sandbox and show its locks and transactions.', '启动沙箱，显示其中的锁和事务。'),
    details: text(
      'The available servers are redis, zookeeper, postgres, mysql, mariadb and rabbitmq. The first three start by default. Without a command, dlab prints the connection variables and runs until you press Ctrl+C. With a command after --, dlab runs it with REDIS_URL, DATABASE_URL, ZOOKEEPER_HOSTS and related variables set, then stops the sandbox and returns the exit code of the command. Stopping the sandbox discards its data.',
      '可用的服务器有 redis、zookeeper、postgres、mysql、mariadb 和 rabbitmq，默认启动前三个。未指定命令时，dlab 输出连接所需的环境变量，并一直运行到按下 Ctrl+C。在 -- 之后指定命令时，dlab 设置 REDIS_URL、DATABASE_URL、ZOOKEEPER_HOSTS 等环境变量并运行该命令，随后停止沙箱，返回该命令的退出码。停止沙箱会丢弃其中的数据。',
    ),
    argument: { name: 'server', optional: true, repeatable: true },
    takesProgram: true,
    options: inspectorOptions,
    examples: ['', 'redis postgres -- node app.js'],
  },
  inspect: {
    summary: text('Show the locks and transactions on existing servers.', '显示现有服务器上的锁和事务。'),
    details: text(
      'Monitors the servers in read-only mode until you press Ctrl+C. Accepts redis://, rediss://, postgres://, postgresql://, mysql://, mariadb://, zookeeper:// and zk:// URLs, as well as JDBC URLs. Warnings do not affect the exit code.',
      '以只读模式监视服务器，按 Ctrl+C 停止。支持 redis://、rediss://、postgres://、postgresql://、mysql://、mariadb://、zookeeper:// 和 zk:// 形式的 URL，以及 JDBC URL。警告不影响退出码。',
    ),
    argument: { name: 'url', repeatable: true },
    options: {
      once: { help: text('Print one report and exit.', '输出一次报告后退出。') },
      'follow-primaries': {
        help: text(
          'Inspect the primaries of a Redis Cluster or Sentinel. Sends your credentials to the nodes that it lists.',
          '检查 Redis Cluster 或 Sentinel 的各主节点。你的凭据会发送到它列出的节点。',
        ),
      },
      ...inspectorOptions,
      runtime: { ...serverOptions.runtime, help: text('Has no effect on this command.', '对此命令没有影响。') },
    },
    examples: ['redis://localhost:6379 --once'],
  },
  questions: {
    summary: text('Print interview questions and answers as Markdown.', '以 Markdown 格式输出面试题和答案。'),
    details: text('Includes all labs unless you specify one.', '未指定实验时输出全部实验的面试题。'),
    argument: { name: 'lab', optional: true },
    options: {},
    examples: ['', 'redis-lock --locale zh-cn'],
  },
  doctor: {
    summary: text('Check this machine and suggest fixes.', '运行环境诊断并给出修复建议。'),
    details: text(
      'Reports which runtimes and servers are available. Exits with code 1 if labs cannot run on this machine.',
      '列出可用的运行方式和服务器。本机无法运行实验时退出码为 1。',
    ),
    options: {
      ...serverOptions,
      'build-zookeeper': {
        help: text('First download and compile the native ZooKeeper driver.', '先下载并编译 ZooKeeper 原生驱动。'),
      },
    },
    examples: ['', '--runtime containers', '--build-zookeeper'],
  },
} as const satisfies Record<string, Command>;

export type CommandName = keyof typeof commands;
export const commandNames = Object.keys(commands) as CommandName[];

/** The validated arguments of a command. */
export interface Arguments<Name extends CommandName> {
  readonly values: ValuesOf<(typeof commands)[Name]['options'] & typeof globalOptions>;
  readonly positionals: readonly string[];
  /** The program to run and its arguments, as given after `--`. */
  readonly program: readonly string[] | undefined;
}
