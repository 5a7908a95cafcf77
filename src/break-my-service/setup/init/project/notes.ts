/** The notes of a new service file. They name settings and files, and never quote a value that could be a secret. */
import { type Text, text } from '../../../../common/text/text.ts';

const maxItems = 5;

/** In each template, % stands for the subjects. */
const templates = {
  malformed: text(
    'There is a syntax error at %. Correct it, delete the service file and run dlab init again.',
    '% 有语法错误。请修正后删除服务文件，再重新运行 dlab init。',
  ),
  unread: text(
    '% could not be read: it is inaccessible, too large or too deeply nested, or has unsupported XML entities. Check "start", "servers" and "prepare".',
    '无法读取 %：文件无法访问、过大、嵌套过深，或含有不支持的 XML 实体。请检查 "start"、"servers" 和 "prepare"。',
  ),
  routed: text(
    'The gateway routes the request to %, so the scenario sends it there directly, with the routed path. Add any header that the gateway would set.',
    '网关会把该请求路由到 %，因此场景使用路由后的路径直接向它发送请求。如果网关会设置请求头，请自行添加。',
  ),
  unrouted: text(
    'The request was sent to the gateway %, which is not started, and no route to the tested service was found. Check the path in "send".',
    '该请求原本发往网关 %，但测试不会启动网关，也没有找到通往被测服务的路由。请检查 "send" 中的路径。',
  ),
  registry: text(
    'Service discovery through % is disabled. A service is found by name only if "start" has its address.',
    '已禁用通过 % 进行的服务发现。只有 "start" 中写有地址的服务才能按名称找到。',
  ),
  unwired: text(
    'These Feign clients have no address in the sandbox: %. If a scenario uses one, add an entry to "services" and pass its address in "start".',
    '以下 Feign 客户端在沙箱中没有地址：%。如果场景会用到，请在 "services" 中添加条目，并在 "start" 中传入其地址。',
  ),
  sharding: text(
    'This file does not work yet, because ShardingSphere reads its database addresses from %. Make that file read JDBC_DATABASE_URL, JDBC_DATABASE_USERNAME and JDBC_DATABASE_PASSWORD. Then set SPRING_DATASOURCE_URL in "env" to your jdbc:shardingsphere: URL.',
    '本文件暂时无法使用，因为 ShardingSphere 从 % 读取数据库地址。请让该文件读取 JDBC_DATABASE_URL、JDBC_DATABASE_USERNAME 和 JDBC_DATABASE_PASSWORD，然后在 "env" 中把 SPRING_DATASOURCE_URL 设为你的 jdbc:shardingsphere: URL。',
  ),
  start: text(
    'The start command could not be determined. Set "start" to a command that listens on %.',
    '无法确定启动命令。请把 "start" 设为监听 % 的命令。',
  ),
  worker: text(
    'These processes could not be turned into workers: %. If a scenario needs one, add its command to "workers", without a shell or container paths, and its build step to "prepare". One that serves HTTP belongs in "services".',
    '以下进程无法转换为 worker：%。如果场景需要，请把它的命令加入 "workers"（不要使用 shell 或容器内的路径），并把构建步骤加入 "prepare"。提供 HTTP 服务的进程应写在 "services" 中。',
  ),
  port: text(
    'No variable for the HTTP port was found. Two instances run at once, so the service must listen on the port in %.',
    '没有找到 HTTP 端口对应的变量。两个实例会同时运行，因此服务必须监听 % 指定的端口。',
  ),
  tool: text(
    '% was not found on the PATH. Install it before you run a search.',
    '在 PATH 中没有找到 %。请在搜索之前安装。',
  ),
  package: text(
    'The project lists no database driver. Install % in its environment.',
    '项目没有声明数据库驱动。请在它的环境中安装 %。',
  ),
  jdk: text(
    'The project targets JDK %, which was not found. If it fails to build or start, set JAVA_HOME in "env" and the path of java in "start".',
    '项目面向 JDK %，但没有找到该版本。如果构建或启动失败，请在 "env" 中设置 JAVA_HOME，并在 "start" 中写明 java 的路径。',
  ),
  localJdk: text(
    '"start" and JAVA_HOME name JDK % on this computer, because the default JDK does not suit the project.',
    '默认的 JDK 不适合该项目，因此 "start" 和 JAVA_HOME 指向本机的 JDK %。',
  ),
  oldDriver: text(
    'Connector/J % is too old for MySQL 8.4, so MariaDB is used.',
    'Connector/J % 版本过低，无法连接 MySQL 8.4，因此改用 MariaDB。',
  ),
  database: text(
    'No MySQL, MariaDB or Postgres driver was found. Check %, because the sandbox has no other SQL database.',
    '没有找到 MySQL、MariaDB 或 Postgres 驱动。沙箱不提供其他 SQL 数据库，请检查 %。',
  ),
  replaced: text(
    'The % data source is replaced by a direct connection to the sandbox, so its own behavior is not tested.',
    '% 数据源已替换为直连沙箱，因此不会测试它自身的行为。',
  ),
  merged: text('The databases % are replaced by a single database.', '数据库 % 已替换为同一个数据库。'),
  address: text(
    'No variable for the address of % was found. Make the service read one, and set it in "env".',
    '没有找到 % 地址对应的变量。请让服务从变量读取地址，并在 "env" 中设置。',
  ),
  migration: text(
    'Once the service reads the address of its database from a variable, add a "run" step for % to "prepare".',
    '服务改为从变量读取数据库地址后，请在 "prepare" 中添加运行 % 的 "run" 步骤。',
  ),
  fixedPort: text(
    'The project does not seem to read %. The sandbox uses random ports, so the service must take the port from a variable or a URL.',
    '项目似乎没有读取 %。沙箱使用随机端口，因此服务必须从变量或 URL 中获取端口。',
  ),
  password: text(
    'No password setting was found beside %. Make the service read REDIS_PASSWORD, or add "redisPassword": false.',
    '没有找到与 % 配套的密码设置。请让服务读取 REDIS_PASSWORD，或添加 "redisPassword": false。',
  ),
  account: text(
    'No account setting was found beside %. Make the service read RABBITMQ_USER and RABBITMQ_PASSWORD.',
    '没有找到与 % 配套的账号设置。请让服务读取 RABBITMQ_USER 和 RABBITMQ_PASSWORD。',
  ),
  cluster: text(
    'The sandbox has a single Redis server. Use a configuration without %.',
    '沙箱只有一台 Redis 服务器。请改用不含 % 的配置。',
  ),
  fixed: text(
    'A server address is written in %. If the service uses it, make it read a variable, because the sandbox blocks that address.',
    '% 中写有固定的服务器地址。如果服务会用到它，请改为从变量读取，因为沙箱会拦截该地址。',
  ),
  unsupported: text(
    'The sandbox does not provide %. If the service needs it, run it as a helper in "services", or allow its address in "outside".',
    '沙箱不提供 %。如果服务需要它，请在 "services" 中把它作为辅助程序运行，或在 "outside" 中允许其地址。',
  ),
  unset: text(
    'If the service requires them, set these variables in "env": %.',
    '如果服务需要，请在 "env" 中设置这些变量：%。',
  ),
  schema: text(
    'No SQL dump or migration was found. Unless the service creates its tables, add a step to %.',
    '没有找到 SQL 转储或迁移。除非服务会自行建表，否则请在 % 中添加相应步骤。',
  ),
  unloaded: text(
    'These scripts are not run: %. Add any that you need to "prepare", or to "before" if the service creates the tables.',
    '以下脚本不会运行：%。如有需要，请加入 "prepare"；如果表由服务创建，请加入 "before"。',
  ),
} as const;

const evidence = {
  request: text("the request's path and port", '请求的路径和端口'),
  gateway: text("the gateway's routes", '网关的路由'),
  dependencies: text('its dependencies', '它的依赖'),
  name: text('its name or folder', '它的名称或所在文件夹'),
  settings: text("the project's settings", '项目的配置'),
  compose: text('the Compose file', 'Compose 文件'),
  tables: text('the tables that the service uses', '服务用到的表'),
  content: text('its content and version', '它的内容和版本'),
} as const;

export type Evidence = keyof typeof evidence;

type Subjects = readonly (string | false | undefined)[];

// A line break in a file name would end the comment that holds the note.
const oneLine = (subject: string): string => subject.replace(/\s/g, ' ');

function filled({ en, 'zh-cn': zh }: Text, subjects: Subjects): Text[] {
  const all = [...new Set(subjects)].flatMap((one) => (one ? oneLine(one) : []));
  const shown = all.length > maxItems ? [...all.slice(0, maxItems), '…'] : all;
  const fill = (template: string, separator: string): string =>
    template.replace(/%(?=[^%]*$)/, () => shown.join(separator));
  return all.length === 0 ? [] : [text(fill(en, ', '), fill(zh, '、'))];
}

/** Returns one note about the subjects, or none if there are no subjects. */
export const note = (kind: keyof typeof templates, ...subjects: Subjects): Text[] => filled(templates[kind], subjects);

/** Says what was chosen and how to choose one of `others`. There is no note if there are none. */
export function choiceNote(chosen: string, reason: Evidence, option: string, others: readonly string[]): Text[] {
  const { en, 'zh-cn': zh } = evidence[reason];
  const template = text(
    `${oneLine(chosen)} was chosen because of ${en}. To change that, delete the service file and run dlab init with ${option} and one of these: %.`,
    `根据${zh}，已选择 ${oneLine(chosen)}。如需更改，请删除服务文件，再运行 dlab init，并用 ${option} 指定以下之一：%。`,
  );
  return filled(template, others);
}
