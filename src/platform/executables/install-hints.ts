/** The command that installs what is missing, for this platform. */
import { existsSync, readlinkSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import type { Text } from '../../protocol/text.ts';
import { text } from '../../protocol/text.ts';

type Manager = 'apt' | 'dnf' | 'pacman' | 'apk' | 'brew' | 'winget';

/** Where a program is to be had. */
export interface InstallSource {
  /** The package that has it, by what installs packages. */
  readonly packages: Readonly<Partial<Record<Manager, string>>>;
  /** Where the newest is, for every platform. */
  readonly home: string;
  /** What tells where it is, where no package has put it. */
  readonly variable?: string;
}

export const javaPackages: InstallSource = {
  packages: {
    apt: 'default-jre-headless',
    dnf: 'java-latest-openjdk-headless',
    pacman: 'jre-openjdk-headless',
    apk: 'openjdk21-jre-headless',
    brew: 'openjdk',
    winget: 'Microsoft.OpenJDK.21',
  },
  home: 'https://adoptium.net/',
};

/** Of containers. */
export const dockerPackages: InstallSource = {
  packages: {
    apt: 'docker.io',
    dnf: 'podman-docker',
    pacman: 'docker',
    apk: 'docker',
    brew: 'colima docker',
    winget: 'Docker.DockerDesktop',
  },
  home: 'https://docs.docker.com/get-started/get-docker/',
};

function manager(): Manager | undefined {
  if (process.platform === 'win32') return 'winget';
  if (process.platform === 'darwin') return 'brew';
  const found = (['apt-get', 'dnf', 'pacman', 'apk'] as const).find(
    (name) => existsSync(`/usr/bin/${name}`) || existsSync(`/sbin/${name}`),
  );
  return found === 'apt-get' ? 'apt' : found;
}

/**
 * Podman has no daemon: something has to listen where Docker's would.
 * Source: https://docs.podman.io/en/latest/markdown/podman-system-service.1.html
 */
const startPodman = `systemctl ${process.getuid?.() === 0 ? '' : '--user '}enable --now podman.socket`;

const sudo = process.getuid?.() === 0 ? '' : 'sudo ';

/** Whether a program is on the PATH. */
function installed(program: string): boolean {
  return (process.env.PATH ?? '').split(delimiter).some((folder) => folder && existsSync(join(folder, program)));
}

/** What starts a container engine that is installed but does not run; undefined where none is installed. */
export function startCommand(): string | undefined {
  if (process.platform === 'darwin') {
    if (existsSync('/Applications/Docker.app')) return 'open -a Docker';
    return installed('colima') ? 'colima start' : undefined;
  }
  if (process.platform === 'win32') return installed('docker.exe') ? 'docker desktop start' : undefined;
  if (!installed('dockerd')) return installed('podman') ? startPodman : undefined;
  return existsSync('/run/systemd/system') ? `${sudo}systemctl start docker` : `${sudo}service docker start`;
}

/**
 * What lets us use an engine that refuses us. The package 'podman-docker' leads Docker's socket to root's Podman, which no group
 * opens: everybody has a Podman of their own.
 * Source: https://github.com/podman-container-tools/podman/issues/10770 and /18480
 * @param socket its path
 */
export function accessHint(socket: string): Text {
  if (leadsTo(socket).endsWith('podman.sock'))
    return text(`Start your own: ${startPodman}`, `请启动你自己的 Podman：${startPodman}`);
  return text(
    'sudo usermod -aG docker $USER, then log in again.',
    '请执行 sudo usermod -aG docker $USER，然后重新登录。',
  );
}

function leadsTo(link: string): string {
  try {
    return readlinkSync(link);
  } catch {
    return link;
  }
}

/** The command, or undefined where no package of this platform has it. */
export function installCommand(what: InstallSource): string | undefined {
  const by = manager();
  const name = by && what.packages[by];
  if (!name) return undefined;
  return {
    apt: `${sudo}apt-get install -y ${name}`,
    dnf: `${sudo}dnf install -y ${name}${what === dockerPackages ? ` && ${startPodman}` : ''}`,
    pacman: `${sudo}pacman -S --noconfirm ${name}`,
    apk: `${sudo}apk add ${name}`,
    brew: `brew install ${name}${what === dockerPackages ? ' && colima start' : ''}`,
    winget: `winget install ${name}`,
  }[by];
}

/** What to do to have it: the command, or where to get it. */
export function installHint(what: InstallSource): Text {
  const start = what === dockerPackages ? startCommand() : undefined;
  if (start) return text(`Start it: ${start}`, `启动命令：${start}`);
  const command = installCommand(what);
  if (command) return text(`Install it: ${command}`, `安装命令：${command}`);
  const variable = what.variable === undefined ? '' : ` (${what.variable})`;
  return text(
    `Install it from ${what.home}${variable}, or choose another runtime in the settings.`,
    `请从 ${what.home} 安装${variable}，或在设置中换一种运行方式。`,
  );
}
