/** Reads process information from /proc on Linux. */
import { readdirSync, readFileSync } from 'node:fs';

/**
 * Returns the IDs of all processes, or of one process's threads.
 * @throws Error if that process has exited.
 */
export function listIds(threadsOf?: number): number[] {
  const names = readdirSync(threadsOf === undefined ? '/proc' : `/proc/${threadsOf}/task`);
  return names.map(Number).filter(Number.isInteger);
}

/**
 * Returns the trimmed text of a system file, or '' if it cannot be read, for example because the process has exited.
 */
export function readSystemFile(path: string): string {
  try {
    return readFileSync(path, 'utf8').trim();
  } catch {
    return '';
  }
}

/** Reads fields 3, 4, 5 and 22 of /proc/<entry>/stat. A missing process has the state 'X' (dead). */
export function readStat(entry: number | string): {
  state: string;
  parent: number;
  group: number;
  startTicks: string | undefined;
} {
  const stat = readSystemFile(`/proc/${entry}/stat`);
  // Skip the process name before splitting the line, because the name may contain spaces.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return { state: fields[0] || 'X', parent: Number(fields[1]), group: Number(fields[2]), startTicks: fields[19] };
}
