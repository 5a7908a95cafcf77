import { realpath, writeFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import {
  expandGlob,
  firstExecutable,
  inHomebrew,
  notInstalled,
  onPath,
} from '../../common/platform/executables/find-executable.ts';
import type { InstallSource } from '../../common/platform/executables/install-hints.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import type { ServerExecutable } from '../core/executable.ts';

export const rabbitMqUser = 'sandbox';

/**
 * Returns the configuration files of a server that runs as a local process or in a container, by name. The second file
 * can name settings that older versions do not know. Newer versions reject common declarations without them.
 */
export function rabbitMqFiles(listener: string, password: string, more: object = {}): Record<string, string> {
  const settings = {
    'listeners.tcp.default': listener,
    default_user: rabbitMqUser,
    default_pass: password,
    'log.console': true,
    'log.console.level': 'warning',
    'log.console.use_colors': 'off',
    'log.file': false,
    ...more,
  };
  return {
    'rabbitmq.conf': Object.entries(settings)
      .map(([name, value]) => `${name} = ${value}\n`)
      .join(''),
    'advanced.config':
      '[{rabbit, [{permit_deprecated_features, #{transient_nonexcl_queues => true, global_qos => true, queue_master_locator => true}}]}].\n',
  };
}

const origin: InstallSource = {
  packages: { apt: 'rabbitmq-server', dnf: 'rabbitmq-server', pacman: 'rabbitmq', brew: 'rabbitmq' },
  home: 'https://www.rabbitmq.com/docs/download',
};

/** The script that Linux packages put on the PATH only starts the system's own node. */
const systemWrapper = /^\/(usr\/)?s?bin\//;

async function executable(): Promise<string> {
  if (process.platform === 'win32')
    throw new HumanError(
      'no-server-binary',
      text('On Windows, RabbitMQ can run only in a container.', '在 Windows 上，RabbitMQ 只能在容器中运行。'),
      text(
        'Start Docker Desktop, and use the containers runtime.',
        '请启动 Docker Desktop，并使用 containers 运行方式。',
      ),
    );
  const found = await firstExecutable([
    ...onPath('rabbitmq-server').filter((path) => !systemWrapper.test(path)),
    '/usr/lib/rabbitmq/bin/rabbitmq-server',
    ...inHomebrew('opt/rabbitmq/sbin/rabbitmq-server'),
  ]);
  if (!found) throw notInstalled('RabbitMQ', origin);
  return found;
}

const node = 'sandbox@localhost';
/**
 * A node that already has a name does not set up Erlang distribution. RabbitMQ still asks for the distribution port, so
 * it gets a number that nothing listens on.
 */
const erlangArguments = `-sname ${node} -erl_epmd_port 25672 +S 2:2`;
/** The syslog client holds a UDP port while the node boots, before any configuration file is read. */
const syslogOnLoopback = '-syslog protocol {rfc3164,udp,[{ip,{127,0,0,1}}]}';

export const rabbitMqExecutable: ServerExecutable = {
  origin,

  async find() {
    const path = await executable();
    const version = async (): Promise<string> => {
      const [application = ''] = await expandGlob(join(await realpath(path), '../../plugins/rabbit-*'));
      return /rabbit-([\d.]+\d)[^/]*$/.exec(application)?.[1] ?? '';
    };
    return { path, version };
  },

  async prepare(folder, port, password) {
    const files = { ...rabbitMqFiles(`127.0.0.1:${port}`, password), enabled_plugins: '[].\n' };
    for (const [name, content] of Object.entries(files)) await writeFile(join(folder, name), content, { mode: 0o600 });
    // Inherited variables and the system's files could point the node at the data of the user's own server.
    const inherited = Object.keys(process.env).filter((name) => name.startsWith('RABBITMQ_'));
    const command = await executable();
    const environment = {
      ...Object.fromEntries(inherited.map((name) => [name, ''])),
      HOME: folder,
      // A release needs the Erlang that was installed with it, even if the system has an older one.
      PATH: [dirname(command), process.env.PATH].join(delimiter),
      RABBITMQ_NODENAME: node,
      RABBITMQ_CONF_ENV_FILE: join(folder, 'rabbitmq-env.conf'),
      RABBITMQ_CONFIG_FILE: join(folder, 'rabbitmq.conf'),
      RABBITMQ_CONFIG_FILES: join(folder, 'conf.d'),
      RABBITMQ_ADVANCED_CONFIG_FILE: join(folder, 'advanced.config'),
      RABBITMQ_ENABLED_PLUGINS_FILE: join(folder, 'enabled_plugins'),
      RABBITMQ_MNESIA_BASE: join(folder, 'data'),
      RABBITMQ_LOG_BASE: join(folder, 'log'),
      RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: `${erlangArguments} ${syslogOnLoopback}`,
      // Every minute, RabbitMQ runs another Erlang VM to start the port mapper (epmd), which would listen on all
      // interfaces and outlive it. Unlike the arguments above, these flags also reach that VM.
      ERL_AFLAGS: '-dist_listen false -start_epmd false',
      ERL_CRASH_DUMP_SECONDS: '0',
    };
    const endpoint = { host: '127.0.0.1', port, user: rabbitMqUser, password };
    return { command, args: [], environment, endpoint };
  },
};
