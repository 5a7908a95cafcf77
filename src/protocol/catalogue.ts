/** What is known of the labs without running one: read by trees, palettes, the panel and the command line. */
import * as v from 'valibot';
import { meanings } from './lab-data-annotations.ts';
import type { Text } from './text.ts';
import { text } from './text.ts';
import { bilingual } from './text-schema.ts';

export const track = v.picklist(['locks', 'transactions', 'services']);
export type Track = v.InferOutput<typeof track>;

/** In the order in which they are offered. */
export const trackTitles: Readonly<Record<Track, Text>> = {
  locks: text('Locks', '锁'),
  transactions: text('Transactions', '事务'),
  services: text('Services', '服务'),
};

export const sceneInfo = v.object({
  id: v.string(),
  title: bilingual,
  /** What happens and what to look at; Markdown with `code` and **bold** only. */
  text: bilingual,
  processes: v.array(v.string()),
  /** The lanes that its text asks to look at: a process, a server, or those rows of one that have a word in their key ('orders:prepared'). */
  look: v.optional(v.array(v.string())),
  /** It shows what no client's code can mend: no part of the exercise. */
  beyond: v.optional(v.boolean()),
});
export type SceneInfo = v.InferOutput<typeof sceneInfo>;

/** What the learner writes. Files are relative to the folder of labs, '/'-separated. */
export const exercise = v.object({
  /** As it is given. */
  file: v.string(),
  /** Ours. */
  solution: v.string(),
  /** What is to be done, in a sentence or two. */
  text: bilingual,
  /** Markdown, each telling more than the one before. */
  hints: v.array(bilingual),
});

/** What is asked about the lab's subject in an interview. All texts are Markdown. */
export const card = v.object({
  question: bilingual,
  /** What one says in half a minute. */
  answer: bilingual,
  /** What is asked then, each with a scene that shows the answer. */
  next: v.array(
    v.object({ question: bilingual, answer: bilingual, lab: v.string(), scene: v.string(), client: v.string() }),
  ),
});
export type InterviewCard = v.InferOutput<typeof card>;

/** The client whose code is the learner's. */
export const mine = 'mine';

export const labInfo = v.object({
  id: v.string(),
  /** Absolute path of its folder, for a lab of the workspace; its files are absolute paths, too. */
  folder: v.optional(v.string()),
  track,
  title: bilingual,
  summary: bilingual,
  /** What the client 'reference' does, by which it holds. */
  why: v.optional(bilingual),
  /** About how long it takes to read its guide and to play its scenes. */
  minutes: v.optional(v.number()),
  /** `version`: the oldest that will do; absent: any. */
  services: v.array(v.object({ id: v.string(), kind: v.string(), version: v.optional(v.string()) })),
  scenes: v.array(sceneInfo),
  /** The code a client can run; `file` is relative to the folder of labs, '/'-separated. */
  clients: v.array(v.object({ id: v.string(), title: bilingual, file: v.string() })),
  exercise,
  /** Absent: nobody has written one. */
  card: v.optional(card),
  meanings: v.optional(meanings),
  /** Break My Code can search what a client does in it. */
  searched: v.optional(v.boolean()),
});
export type LabInfo = v.InferOutput<typeof labInfo>;

export const catalogue = v.array(labInfo);

/** Labs by track, in the order of the tracks; a track without labs is left out. */
export function byTrack(labs: readonly LabInfo[]): { track: Track; labs: LabInfo[] }[] {
  return (Object.keys(trackTitles) as Track[])
    .map((track) => ({ track, labs: labs.filter((lab) => lab.track === track) }))
    .filter((group) => group.labs.length > 0);
}
