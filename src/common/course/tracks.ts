/** The tracks into which the course groups its labs. */
import type { LabInfo, Track } from '../protocol/catalogue.ts';
import { type Text, text } from '../text/text.ts';

/** Track titles, in display order. */
export const trackTitles: Readonly<Record<Track, Text>> = {
  locks: text('Locks', '锁'),
  transactions: text('Transactions', '事务'),
  services: text('System design', '系统设计'),
};

/** Groups labs by track, in display order. Omits empty tracks. */
export function byTrack(labs: readonly LabInfo[]): { track: Track; labs: LabInfo[] }[] {
  return (Object.keys(trackTitles) as Track[])
    .map((track) => ({ track, labs: labs.filter((lab) => lab.track === track) }))
    .filter((group) => group.labs.length > 0);
}
