import { HumanError } from '../protocol/errors.ts';
import { libraries } from '../protocol/libraries.ts';
import { type Language, languageOf, type Text, text } from '../protocol/text.ts';
import { takeLocale } from './locale.ts';

const { locale, rest } = takeLocale(process.argv.slice(2));

/** The words of the call, without `--locale`, which any command takes. */
export const words: readonly string[] = rest;

/** The language of the call: that of `--locale`, else that of the terminal. */
export const language: Language = languageOf(
  locale || process.env['LC_ALL'] || process.env['LC_MESSAGES'] || process.env['LANG'],
);

const librariesByLab = [...Map.groupBy(libraries, ({ labs }) => labs.join(', '))]
  .map(([labs, alike]) => `  ${labs.padEnd(20)}${alike.map(({ id }) => id).join(', ')}`)
  .join('\n');

export const usage: Text = text(
  `dlab: distributed locks and transactions on real servers

  dlab list                      the labs and their scenes
  dlab run <lab>                 runs scenes and judges them
       --scene <scene>           one scene (default: all)
       --client naive|reference|<file>|<library>
                                 whose code runs: .ts, a program in any language, or the
                                 lock of a library (default: both of ours in turn)
       --command '<program> …'   instead of --client: what starts your program (also for break)
       --runtime auto|containers|processes|external
       --settings <file>         the settings of the extension as JSON, or VS Code's settings.json
       --html <file>             one run as a page that opens anywhere, without a network
       --places                  if the scenes hold, goes on as break does, until every place is tried
       --json                    one JSON line a scene, and that of break for --places
  dlab break <lab> --client <file.ts>
                                 searches for faults that break the code, and plays the fewest back
       --seconds <n>             how long to search (default: 60)
       --seed <n>                the same seed tries the same faults in the same order
       --runtime, --settings     as above
       --json                    one JSON line
  dlab exercise <lab>            puts the lab's exercise into this folder
       --language go|java|python begins it in that language; docs/programs.md tells of others
  dlab verify [<lab>]            proves what a lab says of itself (default: all labs)
       --seconds <n>             how long at the most each code is searched (default: 60; 0: scenes only)
       --runtime, --settings     as above
       --json                    one JSON line a claim
  dlab check <history file>      judges a history again
  dlab questions [<lab>]         what is asked of this in an interview, and what to answer
       --json                    one JSON line a lab
  dlab up [<server>…]            starts a sandbox and shows its locks and transactions; stopping discards its data
                                 servers: redis, zookeeper, postgres (these three by default), mariadb
       -- <command>              runs a program with REDIS_URL, DATABASE_URL, ZOOKEEPER_HOSTS and more set
       --lock-key <pattern>      treats matching keys as locks, as in 'job:*' (repeatable)
       --ignore-key <pattern>    never treats matching keys as locks (repeatable)
       --html <file>             saves the timeline as a page on exit
       --include-values          includes the application's values in that page
       --runtime, --settings     as above
       --json                    prints a JSON line at the start, after changes and at the end
  dlab inspect <url>…            shows the locks and transactions of existing servers, read-only
                                 URLs: redis://, rediss://, postgresql://, mariadb://, zookeeper://
       --once                    prints one report and exits
       --lock-key, --ignore-key, --html, --include-values, --settings, --json
                                 as for up
  dlab doctor                    what is here, what is missing, what mends it
       --settings <file>

Libraries, by the lab that they are played in:
${librariesByLab}
Each command takes --locale en or --locale zh-cn; the default is the language of the terminal.

Labs are ours and those in .distributed-lab/ of the current folder or the nearest above it.
Exit code: 0 when every verdict is as the lab says (break: when nothing broke the code), 1 when not, 2 for wrong use.
up and inspect exit with 0 even after warnings, and with 1 if they cannot start. up -- <command> exits with the command's code.
`,
  `dlab：在真实服务器上做分布式锁与事务实验

  dlab list                      列出实验及其场景
  dlab run <实验>                运行场景并给出结论
       --scene <场景>            只运行一个场景（默认全部）
       --client naive|reference|<文件>|<库>
                                 运行谁的代码：.ts、任何语言的程序，或某个库的锁（默认先后运行我们的两份）
       --command '<程序> …'      代替 --client：启动你的程序的命令（break 也能用）
       --runtime auto|containers|processes|external
       --settings <文件>         JSON 格式的扩展设置，也可以是 VS Code 的 settings.json
       --html <文件>             把一次运行写成网页，断网也能打开
       --places                  场景都守住后，像 break 那样接着搜索，直到每一处都试过
       --json                    每个场景输出一行 JSON；--places 再加一行，和 break 的一样
  dlab break <实验> --client <文件.ts>
                                 搜索能攻破这份代码的故障，并重放其中最少的一组
       --seconds <秒>            搜索多久（默认 60）
       --seed <数>               种子相同，尝试的故障及其顺序就相同
       --runtime, --settings     同上
       --json                    输出一行 JSON
  dlab exercise <实验>           把实验的练习放进当前文件夹
       --language go|java|python 用这种语言开始练习；其他语言见 docs/programs.md
  dlab verify [<实验>]           证明实验对自己的每条断言（默认全部实验）
       --seconds <秒>            每份代码最多搜索多久（默认 60；0 表示只跑场景）
       --runtime, --settings     同上
       --json                    每条断言输出一行 JSON
  dlab check <历史文件>          重新判定一份历史
  dlab questions [<实验>]        面试会怎么问，该怎么回答
       --json                    每个实验输出一行 JSON
  dlab up [<服务器>…]            启动沙箱，显示其中的锁和事务；停止后数据会被丢弃
                                 服务器：redis、zookeeper、postgres（默认启动这三个）、mariadb
       -- <命令>                 运行程序，并为它设置 REDIS_URL、DATABASE_URL、ZOOKEEPER_HOSTS 等变量
       --lock-key <模式>         将匹配的键视为锁，例如 'job:*'（可重复）
       --ignore-key <模式>       不将匹配的键视为锁（可重复）
       --html <文件>             退出时把时间线保存为网页
       --include-values          在网页中包含应用的数据值
       --runtime, --settings     同上
       --json                    在启动、状态变化和结束时各输出一行 JSON
  dlab inspect <URL>…            以只读方式显示现有服务器上的锁和事务
                                 URL：redis://、rediss://、postgresql://、mariadb://、zookeeper://
       --once                    输出一次报告后退出
       --lock-key, --ignore-key, --html, --include-values, --settings, --json
                                 与 up 相同
  dlab doctor                    环境诊断：有什么、缺什么、怎么补
       --settings <文件>

各实验里可用的库：
${librariesByLab}
每个命令都可以加 --locale en 或 --locale zh-cn；默认用终端的语言。

实验包括自带的，以及当前目录或最近的上级目录里 .distributed-lab/ 下的。
退出码：结论都与实验所述一致（break：没有攻破）为 0，否则为 1，用法有误为 2。
up 和 inspect 即使有警告也返回 0，无法启动时返回 1。up -- <命令> 返回该命令的退出码。
`,
);

/** What is thrown when the words of the call are off; the usage goes with it. */
export function wrongUse(why: Text): HumanError {
  return new HumanError('wrong-use', why, usage);
}
