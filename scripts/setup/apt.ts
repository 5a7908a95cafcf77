/** Installs Debian and Ubuntu packages. */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { isDebianLike } from './os-release.ts';
import { type Detail, withoutSteps } from './progress.ts';
import { run, succeeds } from './run-command.ts';

/**
 * A shell script that installs packages without starting their services. Normally, these services start on installation
 * and on every boot, and listen on their default ports without a password. The labs do not need them, because each lab
 * starts its own servers. To block startup, the script creates a temporary policy-rc.d file if none exists. Afterward,
 * the script disables any systemd units that the packages enabled.
 */
const installer = `
set -e
policy=/usr/sbin/policy-rc.d
if [ ! -e $policy ]; then
  trap 'rm -f $policy' EXIT
  trap 'exit 130' HUP INT TERM
  printf '#!/bin/sh\\nexit 101\\n' > $policy
  chmod 755 $policy
fi
apt-get update || true
known=$(apt-cache --no-all-versions show "$@" 2> /dev/null | sed -n 's/^Package: //p')
units() { systemctl list-unit-files --state=enabled --no-legend 2>/dev/null | cut -d' ' -f1 | sort; }
before=$(units)
apt-get install -y --no-install-recommends -o DPkg::Lock::Timeout=120 $known
for unit in $(units); do
  case " $(echo $before) " in
    *" $unit "*) ;;
    *) systemctl disable "$unit" || true ;;
  esac
done
`;

/**
 * Returns whether to install packages as root or through sudo. Returns undefined if the current user cannot install
 * packages.
 */
export async function mayInstall(): Promise<'root' | 'sudo' | undefined> {
  if (!isDebianLike(await readFile('/etc/os-release', 'utf8').catch(() => ''))) return undefined;
  if (process.getuid?.() === 0) return 'root';
  if (await succeeds('sudo', ['-n', 'true'])) return 'sudo';
  const canAsk = process.stdin.isTTY && existsSync('/usr/bin/sudo');
  return canAsk ? 'sudo' : undefined;
}

/** Runs a command as root, using sudo if necessary. Never prompts for a password, so call {@link unlockSudo} first. */
export async function asRoot(command: readonly string[], options: Parameters<typeof run>[2] = {}): Promise<string> {
  const [program = '', ...args] = process.getuid?.() === 0 ? command : ['sudo', '-n', ...command];
  return run(program, args, options);
}

/** Prompts for the sudo password if it is needed. */
export async function unlockSudo(): Promise<void> {
  if (process.getuid?.() !== 0 && !(await succeeds('sudo', ['-n', 'true']))) {
    await withoutSteps(() => run('sudo', ['-v'], { terminal: true }));
  }
}

/** Returns the packages that are not installed. */
export async function missing(packages: readonly string[]): Promise<string[]> {
  const selections = await run('dpkg', ['--get-selections']);
  const installed = new Set(Array.from(selections.matchAll(/^([^:\s]+)\S*\s+(?:install|hold)$/gm), ([, name]) => name));
  return packages.filter((name) => !installed.has(name));
}

/**
 * Installs packages without starting their servers. Skips packages that this OS release does not provide.
 * @throws CommandFailed if apt fails.
 */
export async function install(packages: readonly string[], detail: Detail): Promise<void> {
  await asRoot(['env', 'DEBIAN_FRONTEND=noninteractive', 'sh', '-c', installer, 'sh', ...packages], {
    line: detail,
    limit: 20 * 60_000,
  });
}
