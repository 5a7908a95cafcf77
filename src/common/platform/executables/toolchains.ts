/** Explains how to install the tools that build learners' programs. */
import { type Text, text } from '../../text/text.ts';
import { type InstallSource, installCommand } from './install-hints.ts';

/** Keyed by the name of the command. */
const toolchains: Readonly<Record<string, InstallSource>> = {
  javac: {
    packages: {
      apt: 'default-jdk-headless',
      dnf: 'java-latest-openjdk-devel',
      pacman: 'jdk-openjdk',
      apk: 'openjdk21-jdk',
      brew: 'openjdk',
      winget: 'Microsoft.OpenJDK.21',
    },
    home: 'https://adoptium.net/',
  },
  mvn: {
    packages: { apt: 'maven', dnf: 'maven', pacman: 'maven', apk: 'maven', brew: 'maven' },
    home: 'https://maven.apache.org/install.html',
  },
  python: {
    packages: {
      apt: 'python3 python3-venv',
      dnf: 'python3',
      pacman: 'python',
      apk: 'python3',
      brew: 'python',
      winget: 'Python.Python.3.13',
    },
    home: 'https://www.python.org/downloads',
  },
  go: {
    packages: { apt: 'golang-go', dnf: 'golang', pacman: 'go', apk: 'go', brew: 'go', winget: 'GoLang.Go' },
    home: 'https://go.dev/dl',
  },
  npm: { packages: {}, home: 'https://nodejs.org' },
};

/** Returns the command that installs a tool on this platform, or the tool's download page. */
export function toolchainHint(tool: string): Text {
  const source = toolchains[tool];
  if (!source) return text('Install it and try again.', '请先安装，然后重试。');
  const command = installCommand(source);
  return command
    ? text(`Install it: ${command}`, `安装命令：${command}`)
    : text(`Install it: ${source.home}`, `请先安装：${source.home}`);
}
