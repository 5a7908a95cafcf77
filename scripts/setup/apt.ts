/** Packages of Debian and Ubuntu. */
import { existsSync } from 'node:fs';
import { isDebianLike, osRelease } from './os-release.ts';
import { type Detail, withoutSteps } from './progress.ts';
import { run, succeeds } from './run-command.ts';

/**
 * Installs packages and starts nothing. Packages of servers start them at once and at each boot, on their usual ports
 * and without a password; we start our own when a lab needs them. So while apt runs, policy-rc.d, Debian's own way to say
 * it, forbids the start (unless the machine has such a policy already), and what the packages enabled is disabled.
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

/** How this person may install packages; undefined: not at all. */
export async function mayInstall(): Promise<'root' | 'sudo' | undefined> {
  const release = osRelease();
  if (!release || !isDebianLike(release)) return undefined;
  if (process.getuid?.() === 0) return 'root';
  if (await succeeds('sudo', ['-n', 'true'])) return 'sudo';
  const canAsk = process.stdin.isTTY && existsSync('/usr/bin/sudo');
  return canAsk ? 'sudo' : undefined;
}

/** Runs a command as root, by sudo where we are not. `sudo` may already have asked for the password. */
export async function asRoot(command: readonly string[], options: Parameters<typeof run>[2] = {}): Promise<string> {
  const [program = '', ...args] = process.getuid?.() === 0 ? command : ['sudo', '-n', ...command];
  return run(program, args, options);
}

/** Lets sudo ask for the password, once. */
export async function unlockSudo(): Promise<void> {
  if (process.getuid?.() !== 0 && !(await succeeds('sudo', ['-n', 'true']))) {
    await withoutSteps(() => run('sudo', ['-v'], { terminal: true }));
  }
}

/** Those of the packages that are not installed. */
export async function missing(packages: readonly string[]): Promise<string[]> {
  const selections = await run('dpkg', ['--get-selections']);
  const installed = new Set(Array.from(selections.matchAll(/^([^:\s]+)\S*\s+(?:install|hold)$/gm), ([, name]) => name));
  return packages.filter((name) => !installed.has(name));
}

/**
 * Installs packages without starting their servers; names that this release does not have are left out.
 * @throws CommandFailed with apt's last lines
 */
export async function install(packages: readonly string[], detail: Detail): Promise<void> {
  await asRoot(['env', 'DEBIAN_FRONTEND=noninteractive', 'sh', '-c', installer, 'sh', ...packages], {
    line: detail,
    limit: 20 * 60_000,
  });
}
