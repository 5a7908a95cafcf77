/** Suggests platform-specific commands for installing missing programs. */
import { existsSync, readlinkSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { type Text, text } from '../../text/text.ts';

type Manager = 'apt' | 'dnf' | 'pacman' | 'apk' | 'brew' | 'winget';

/** The sources from which a program can be installed. */
export interface InstallSource {
  /** The package name for each package manager. */
  readonly packages: Readonly<Partial<Record<Manager, string>>>;
  /** The download page with the latest version for all platforms. */
  readonly home: string;
  /** The environment variable that points to a manual installation. */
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

/** Packages that provide a container engine. */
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
 * Podman has no daemon, so its Docker-compatible API socket must be enabled.
 * Source: https://docs.podman.io/en/latest/markdown/podman-system-service.1.html
 */
const startPodman = `systemctl ${process.getuid?.() === 0 ? '' : '--user '}enable --now podman.socket`;

const sudo = process.getuid?.() === 0 ? '' : 'sudo ';

/** Returns whether a program is on the PATH. */
function installed(program: string): boolean {
  return (process.env.PATH ?? '').split(delimiter).some((folder) => folder && existsSync(join(folder, program)));
}

/** Returns the command that starts the installed container engine, or undefined if none is installed. */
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
 * Explains how to fix a permission error from the container engine. The 'podman-docker' package makes the Docker socket
 * a symlink to the root user's Podman socket. Joining a group does not grant access to that socket, so users must start
 * their own Podman service.
 * Source: https://github.com/podman-container-tools/podman/issues/10770 and /18480
 * @param socket the socket's path
 */
export function accessHint(socket: string): Text {
  if (linkTarget(socket).endsWith('podman.sock'))
    return text(`Start Podman for your user: ${startPodman}`, `请为当前用户启动 Podman：${startPodman}`);
  return text(
    'Run sudo usermod -aG docker $USER, then log in again.',
    '请执行 sudo usermod -aG docker $USER，然后重新登录。',
  );
}

function linkTarget(link: string): string {
  try {
    return readlinkSync(link);
  } catch {
    return link;
  }
}

/** Returns the install command, or undefined if there is no package for this platform. */
export function installCommand(source: InstallSource): string | undefined {
  const packageManager = manager();
  const name = packageManager && source.packages[packageManager];
  if (!name) return undefined;
  return {
    apt: `${sudo}apt-get install -y ${name}`,
    dnf: `${sudo}dnf install -y ${name}${source === dockerPackages ? ` && ${startPodman}` : ''}`,
    pacman: `${sudo}pacman -S --noconfirm ${name}`,
    apk: `${sudo}apk add ${name}`,
    brew: `brew install ${name}${source === dockerPackages ? ' && colima start' : ''}`,
    winget: `winget install ${name}`,
  }[packageManager];
}

/**
 * Tells the user how to start or install an unavailable program. Links to the download page if there is no suitable
 * command.
 */
export function installHint(source: InstallSource): Text {
  const start = source === dockerPackages ? startCommand() : undefined;
  if (start) return text(`Start it: ${start}`, `启动命令：${start}`);
  const command = installCommand(source);
  if (command) return text(`Install it: ${command}`, `安装命令：${command}`);
  const variable = source.variable === undefined ? '' : ` (${source.variable})`;
  return text(
    `Install it from ${source.home}${variable}, or choose another runtime in the settings.`,
    `请从 ${source.home} 安装${variable}，或在设置中换一种运行方式。`,
  );
}
